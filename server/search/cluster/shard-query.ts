/** A command that reads an index, in two halves: what each shard finds, and how one node makes the reply. */
import type { Args } from '../../../shared/resp/args.ts'
import type { Run } from '../aggregate/stages.ts'
import type { Index } from '../index/index.ts'
import type { Answer, Steps, Task } from '../steps.ts'
import type { Visibility } from '../visibility.ts'
import type { LocalSearch } from './local-search.ts'
import type { Item } from './protocol.ts'

/** Its items are counted in the budget of the run. */
export interface Found {
  readonly total: number
  readonly items: Item[]
}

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
  find(visibility: Visibility, run: Run, count: Count): Steps<Found>
  answer(gather: Gather, caller: Caller): Task<Answer>
}

/** @throws SearchError */
export type ParseQuery = (search: LocalSearch, index: Index, args: Args, dialect: number) => ShardQuery
