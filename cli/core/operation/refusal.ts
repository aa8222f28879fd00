/** Why a job does not go on. A Fatal ends it at once; any other Mistake may pass, so the job looks again. */

import { type Contact, failureOf, type Member } from '../deployment/model.ts'
import { Mistake } from '../errors/mistake.ts'
import { addressText } from '../io/address.ts'

/** Waiting would not help. */
export class Fatal extends Mistake {}

export class Refusal extends Fatal {
  readonly why: string

  /** @param why a clause, which may end with whole sentences */
  constructor(why: string) {
    const clause = why.replace(/\.$/, '')
    super(`This is refused, because ${clause}.`)
    this.why = clause
  }
}

/** `the server db-1:6379`. */
export function nameOf({ kind, host, port }: Contact): string {
  return `the ${kind} ${addressText({ host, port })}`
}

export function silenceOf(member: Member): string {
  return `${nameOf(member)} does not answer. ${failureOf(member)?.message ?? ''}`
}

/** Why a server neither leads nor follows, in sentences; '' if it does not tell. */
export function troubleOf({ info }: Member): string {
  const ofQuorum = info?.quorum?.trouble ?? ''
  const ofLink = info?.site?.trouble || info?.link?.refusal || info?.link?.error || ''
  const told = [ofQuorum.includes(ofLink) ? '' : ofLink, ofQuorum].filter(Boolean)
  return told.length > 0 ? `It says: ${told.join('. Also, ')}` : ''
}
