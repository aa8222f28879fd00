/**
 * A part of a query, ready to run. It can *test* any document by its entry alone, and it names *candidates*,
 * among which all its matches are. So a query reads the candidates of its most selective clause and tests
 * them: its time grows with those, however many documents the other clauses match.
 */
import type { Entry } from '../storage/entry.ts'
import { among, type Candidates, EVERY_DOCUMENT } from './candidates.ts'

/** What scorers tell apart. `all` matches every document, and `none` no document. */
type Kind = 'term' | 'and' | 'or' | 'all' | 'none' | 'filter'

export abstract class Clause {
  readonly kind: Kind
  readonly candidates: Candidates
  weight = 1
  /** How often the document has a term. For a filter, 1 if it counts in scores at all. */
  frequency = 0

  constructor(kind: Kind, candidates: Candidates) {
    this.kind = kind
    this.candidates = candidates
  }

  weigh(weight: number): this {
    this.weight *= weight
    return this
  }

  /** The further methods tell about the last test, if that was true. */
  abstract test(entry: Entry): boolean

  /** The clause that is scored in its place. */
  scored(): Clause {
    return this
  }

  /** Of `and` and `or`: the parts that its score is made of. */
  matching(): readonly Clause[] {
    return []
  }

  /** Where its words are, in order; null if it is not about words. */
  positions(): readonly number[] | null {
    return null
  }
}

/** A clause that only admits documents. */
export class Filter extends Clause {
  private readonly admits: (entry: Entry) => boolean

  constructor(
    candidates: Candidates,
    admits: (entry: Entry) => boolean,
    frequency = 0,
    kind: Kind = 'filter',
  ) {
    super(kind, candidates)
    this.admits = admits
    this.frequency = frequency
  }

  test(entry: Entry): boolean {
    return this.admits(entry)
  }
}

export function everything(weight: number, frequency: number): Clause {
  return new Filter(EVERY_DOCUMENT, () => true, frequency, 'all').weigh(weight)
}

export function nothing(): Clause {
  return new Filter(among(0, []), () => false, 0, 'none')
}
