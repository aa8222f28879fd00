/** The outcome of a comparison of the members' data, as servers tell it to tools. */
import { quoteArg } from '../config/split-args.ts'

/** In place of a database: the function libraries. */
export const LIBRARIES = -1
/** A name with more bytes has been cut. */
export const NAME_MAX = 128
/** In place of the command at which a replica has diverged: it has been told to repair its data. */
export const BY_REPAIR = 'verify-repair'

export interface DifferingKey {
  readonly db: number
  /** One character for each byte. */
  readonly name: string
  readonly how: 'differs' | 'missing' | 'extra'
}

export interface MemberOutcome {
  /** As the primary knows it; '' for the primary itself. */
  readonly address: string
  /** It belongs to the standby site. */
  readonly isStandby?: boolean | undefined
  /** Of the primary: it has given a full sync since an earlier check found it to differ. */
  readonly hasSpread?: boolean | undefined
  /** '' if it has not said. */
  readonly runId: string
  /** Members with equal data have the same number. Null for one that was not compared. */
  readonly group: number | null
  /** Why it was not. */
  readonly reason: string | null
  readonly keys: number | null
  /** Where it departs from the majority or, without one, from the primary. */
  readonly differences: readonly DifferingKey[]
}

export interface Outcome {
  readonly id: string
  readonly offset: number
  /** The primary is the first. */
  readonly members: readonly MemberOutcome[]
  /** Other keys than those named may differ too. */
  readonly hasMore: boolean
  /** A member was left out for a reason that may be over soon. */
  readonly wasDisturbed: boolean
}

/** The answer to REPLCONF VERIFY-RESULT. */
export type Progress = { readonly waitsFor: string } | { readonly failure: string } | Outcome

type Grouped = readonly Pick<MemberOutcome, 'group' | 'isStandby' | 'hasSpread'>[]

/**
 * The group of more than half of the members, of which those that were not compared count too. A standby's
 * servers have no say: they may all be copies of one that is wrong. For the same reason, a version that has
 * spread by a full sync outvotes nobody.
 */
export function majorityOf(all: Grouped): number | null {
  const members = all.filter(({ isStandby }) => !isStandby)
  const sizeOf = (group: number | null): number => members.filter(each => each.group === group).length
  const first = members.find(({ group }) => 2 * sizeOf(group) > members.length)
  return first?.hasSpread && haveDifferentData(all) ? null : (first?.group ?? null)
}

export function haveDifferentData(members: Grouped): boolean {
  return new Set(members.flatMap(({ group }) => group ?? [])).size > 1
}

/** In printable ASCII, with the quotes that `holdfast cli` reads. */
export function keyText({ db, name }: DifferingKey): string {
  // Tools complete what looks like a command of theirs in a message.
  const inert = quoteArg(name.slice(0, NAME_MAX)).replaceAll('holdfast ', 'holdfast\\x20')
  const quoted = inert + (name.length > NAME_MAX ? '...' : '')
  if (db === LIBRARIES) return `the library ${quoted}`
  return db === 0 ? quoted : `${quoted} in database ${db}`
}
