/**
 * Joins the outcome of a primary's check with the members that the tool has found. Any that the check has not
 * reached counts against a majority, and keeps the result from being `equal`.
 */
import {
  type DifferingKey,
  haveDifferentData,
  type MemberOutcome,
  majorityOf,
  type Outcome,
} from '../../../shared/replication/verification.ts'
import type { Server } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'

export interface Compared {
  readonly address: string
  readonly runId: string
  readonly role: 'primary' | 'replica' | 'standby'
  /** `disputed`: the data differs, and no majority says whose is right. `alone`: no other was compared. */
  readonly state: 'equal' | 'differs' | 'disputed' | 'alone' | 'absent'
  readonly hasSpread?: MemberOutcome['hasSpread']
  readonly reason: string | null
  readonly keys: number | null
  readonly differences: readonly DifferingKey[]
}

export interface Comparison {
  readonly result: 'equal' | 'different' | 'incomplete'
  readonly check: string | null
  readonly offset: number | null
  readonly members: readonly Compared[]
  readonly hasMoreKeys: boolean
}

export const SPREAD =
  'The primary has given a full sync since it was found to differ, so those that agree with it may be its ' +
  'copies. Read these keys on each server, and write the right values on the primary.'

/** @param outcome null if no check could be made */
export function comparisonOf(servers: readonly Server[], outcome: Outcome | null): Comparison {
  const all = joined(servers, outcome?.members ?? [])
  const [majority, isDifferent] = [majorityOf(all), haveDifferentData(all)]
  const stateOf = (group: number | null): Compared['state'] => {
    if (group === null) return 'absent'
    if (!isDifferent) return all.filter(each => each.group === group).length > 1 ? 'equal' : 'alone'
    return majority === null ? 'disputed' : group === majority ? 'equal' : 'differs'
  }
  const members = all.map(
    ({ group, isStandby, ...rest }, at): Compared => ({
      ...rest,
      role: at === 0 ? 'primary' : isStandby ? 'standby' : 'replica',
      state: stateOf(group),
    }),
  )
  const isEqual = members.length > 0 && members.every(({ state }) => state === 'equal')
  return {
    result: isDifferent ? 'different' : isEqual ? 'equal' : 'incomplete',
    check: outcome?.id ?? null,
    offset: outcome?.offset ?? null,
    members,
    hasMoreKeys: outcome?.hasMore ?? false,
  }
}

function joined(servers: readonly Server[], told: readonly MemberOutcome[]): MemberOutcome[] {
  const left = new Set(told)
  const known = servers.map(server => {
    const { where: address } = server
    const found =
      left.values().find(each => each.runId === server.info?.runId) ??
      left.values().find(each => each.address === address)
    if (found !== undefined) left.delete(found)
    if (found !== undefined && found.group !== null) return { ...found, address }
    const otherwise = told.length === 0 ? 'no check was made' : 'it has no link to the primary'
    return absent(address, obstacleOf(server) ?? found?.reason ?? otherwise)
  })
  const all = [...known, ...left]
  const chained = servers
    .slice(1)
    .flatMap(({ info }) => info?.replicas.map(addressText) ?? [])
    .filter(address => !all.some(each => each.address === address))
  return [...all, ...chained.map(address => absent(address, 'it follows a replica'))]
}

function absent(address: string, reason: string): MemberOutcome {
  return { address, runId: '', group: null, reason, keys: null, differences: [] }
}

/** Why a server cannot take part, as far as its INFO shows. */
export function obstacleOf({ answer, info }: Server): string | null {
  if (answer instanceof Mistake) return answer.message.replace(/\.$/, '')
  if (!info!.canVerify) return `${info!.product} cannot compare data`
  if (info!.isInFullSync) return 'it is in a full sync'
  return info!.isLoading ? 'it is loading its data' : null
}
