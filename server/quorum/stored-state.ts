/**
 * Reads the line of a state file. Releases up to 0.7 also founded sync sets without a record of the members,
 * in stages, and their files may show such a founding. A set that was complete goes on as it is.
 */
import { parsed } from '../../shared/replication/schema.ts'
import { BLANK, type MemberState, memberState } from './core/member-state.ts'

interface Stored {
  readonly set?: {
    readonly founding?: boolean
    readonly provisionalIn?: number
    readonly epoch?: number
  } | null
  readonly rival?: unknown
}

/** Null if the line is no state. */
export function readState(line: string): MemberState | null {
  return parsed(line, memberState, (key, value) => (key === '' ? migrated(value as Stored) : value))
}

function migrated({ rival, ...state }: Stored): object {
  if (!state.set) return state
  // In its first stage a set has confirmed nothing, and has bound nobody.
  if (state.set.founding) return { ...state, ...BLANK, set: null }
  const { provisionalIn, ...set } = state.set
  if (rival === undefined && provisionalIn !== set.epoch) return { ...state, set }
  // Not all founders were known to agree, or another set claims the same deployment. So this member keeps its
  // data, but counts only when it has caught up with a leader, or an operator has accepted the loss.
  return { ...state, set, intact: false, unsyncedSince: undefined }
}
