/**
 * A part of a query, ready to run. It can *test* any document by its entry alone, and it names *candidates*,
 * among which all its matches are. So a query reads the candidates of its most selective clause and tests
 * them: its time grows with those, however many documents the other clauses match.
 */
import type { Steps } from '../steps.ts'
import type { Entry } from '../storage/entry.ts'
import type { Range } from '../storage/rows.ts'

/** Rows, numbers of documents, or steps that find such numbers if they are needed. */
export type Part = Range | readonly number[] | (() => Steps<readonly number[]>)

export interface Candidates {
  /** About how many; a document may be among them more than once. */
  readonly count: number
  /** Null: all documents. */
  readonly parts: readonly Part[] | null
}

export const EVERY_DOCUMENT: Candidates = { count: Number.POSITIVE_INFINITY, parts: null }

export function inRanges(parts: readonly Range[]): Candidates {
  return { count: parts.reduce((sum, { rows, from, to }) => sum + rows.estimate(from, to), 0), parts }
}

export abstract class Clause {
  abstract readonly candidates: Candidates

  abstract test(entry: Entry): boolean

  /** After a `test` that was true: what it adds to the score. */
  score(_entry: Entry): number {
    return 0
  }

  /** After a `test` that was true: where its words are, in order; null if it is not about words. */
  positions(): readonly number[] | null {
    return null
  }
}

/** A clause that only admits documents. */
export class Filter extends Clause {
  readonly candidates: Candidates
  private readonly admits: (entry: Entry) => boolean

  constructor(candidates: Candidates, admits: (entry: Entry) => boolean) {
    super()
    this.candidates = candidates
    this.admits = admits
  }

  test(entry: Entry): boolean {
    return this.admits(entry)
  }
}
