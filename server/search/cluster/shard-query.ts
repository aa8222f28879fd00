/** A command that reads an index, in two halves: what each shard finds, and how one node makes the reply. */
import type { Args } from '../../../shared/resp/args.ts'
import type { Run } from '../aggregate/stages.ts'
import type { Index } from '../index/index.ts'
import type { Profile } from '../profile/profile.ts'
import type { Answer, Steps, Task } from '../steps.ts'
import type { Visibility } from '../visibility.ts'
import type { LocalSearch } from './local-search.ts'
import type { Part } from './protocol.ts'

/** Its items are counted in the budget of the run. */
export type Found = Pick<Part, 'total' | 'items' | 'profiles'>

/**
 * Given while slots move. It must hear of each match, and items must have their keys where these matter. A
 * change of -1 takes a match back.
 */
export type Count = ((key: string, change?: 1 | -1) => void) | null

/** Asks all shards. No key is in two of the items. */
export type Gather = (run: Run) => Task<Found>

export interface Caller {
  readonly user: string
  /** For what the answering node says by itself. */
  readonly visibility: Visibility
}

export interface ShardQuery {
  /** Null: `search-timeout`. */
  readonly timeoutMs: number | null
  readonly hasCursor?: boolean
  /** `find` adds to them, and so does gathering. */
  readonly warnings?: Set<string> | undefined
  find(visibility: Visibility, run: Run, count: Count): Steps<Found>
  answer(gather: Gather, caller: Caller): Task<Answer>
  /** For a server that has all documents, if that has a shorter way than `alone`. */
  locally?(caller: Caller, profile?: Profile): Task<Answer>
}

/** Both halves on this server. */
export function alone(query: ShardQuery, caller: Caller): Task<Answer> {
  return query.answer(run => query.find(caller.visibility, run, null), caller)
}

/** @throws SearchError */
export type ParseQuery = (search: LocalSearch, index: Index, args: Args, dialect: number) => ShardQuery
