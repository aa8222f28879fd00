/** The clauses that combine others. */
import { SearchError } from '../error.ts'
import type { Entry } from '../storage/entry.ts'
import { type Candidates, Clause, EVERY_DOCUMENT } from './clause.ts'
import { areInOrder, areNear } from './proximity.ts'
import type { AndNode } from './tree.ts'

/** Finding positions that are near each other takes a time of their number times that of the parts. */
const NEAR_MAX = 256

function positionsOf(parts: readonly Clause[]): (readonly number[])[] {
  return parts.map(part => part.positions()).filter(each => each !== null)
}

function merged(lists: (readonly number[])[]): readonly number[] | null {
  return lists.length <= 1 ? (lists[0] ?? null) : [...new Set(lists.flat())].sort((a, b) => a - b)
}

export class And extends Clause {
  readonly candidates: Candidates
  private readonly parts: readonly Clause[]
  /** The parts in the order in which they are likely to fail. */
  private readonly tested: readonly Clause[]
  private readonly slop: number
  private readonly isInOrder: boolean
  /**
   * The positions of its parts, if the last test has needed them. Else each level above would merge them
   * again.
   */
  private lists: (readonly number[])[] | null = null

  constructor(parts: readonly Clause[], { slop, isInOrder }: AndNode) {
    super()
    if (parts.length > NEAR_MAX && (isInOrder || slop !== Number.POSITIVE_INFINITY)) {
      throw new SearchError(
        `ERR A phrase, or a group with a slop or an order, may have at most ${NEAR_MAX} parts`,
      )
    }
    this.parts = parts
    this.tested = parts.toSorted((a, b) => a.candidates.count - b.candidates.count || 0)
    this.candidates = this.tested[0]!.candidates
    this.slop = slop
    this.isInOrder = isInOrder
  }

  test(entry: Entry): boolean {
    this.lists = null
    for (const part of this.tested) if (!part.test(entry)) return false
    if (!this.isInOrder && this.slop === Number.POSITIVE_INFINITY) return true
    this.lists = positionsOf(this.parts)
    return (this.isInOrder ? areInOrder : areNear)(this.lists, this.slop)
  }

  override score(entry: Entry): number {
    let sum = 0
    for (const part of this.parts) sum += part.score(entry)
    return sum
  }

  override positions(): readonly number[] | null {
    const lists = this.lists ?? positionsOf(this.parts)
    this.lists = null
    return merged(lists)
  }
}

export class Or extends Clause {
  readonly candidates: Candidates
  private readonly parts: readonly Clause[]
  private readonly takesBest: boolean
  private matching: Clause[] = []

  /** `takesBest`: its score is that of its best part, not their sum. */
  constructor(parts: readonly Clause[], takesBest: boolean) {
    super()
    const count = parts.reduce((sum, { candidates }) => sum + candidates.count, 0)
    const isOfAll = parts.some(({ candidates }) => candidates.parts === null)
    this.candidates = isOfAll
      ? EVERY_DOCUMENT
      : { count, parts: parts.flatMap(part => part.candidates.parts!) }
    this.parts = parts
    this.takesBest = takesBest
  }

  test(entry: Entry): boolean {
    this.matching = this.parts.filter(part => part.test(entry))
    return this.matching.length > 0
  }

  override score(entry: Entry): number {
    let score = 0
    for (const part of this.matching)
      score = this.takesBest ? Math.max(score, part.score(entry)) : score + part.score(entry)
    return score
  }

  override positions(): readonly number[] | null {
    return merged(positionsOf(this.matching))
  }
}

/** Matches everything, and raises the score of what its part matches. */
export class Optional extends Clause {
  readonly candidates: Candidates = EVERY_DOCUMENT
  private readonly part: Clause
  private matches = false

  constructor(part: Clause) {
    super()
    this.part = part
  }

  test(entry: Entry): boolean {
    this.matches = this.part.test(entry)
    return true
  }

  override score(entry: Entry): number {
    return this.matches ? this.part.score(entry) : 0
  }
}

export class Weighted extends Clause {
  readonly candidates: Candidates
  private readonly part: Clause
  private readonly weight: number

  constructor(part: Clause, weight: number) {
    super()
    this.candidates = part.candidates
    this.part = part
    this.weight = weight
  }

  test(entry: Entry): boolean {
    return this.part.test(entry)
  }

  override score(entry: Entry): number {
    return this.weight * this.part.score(entry)
  }

  override positions(): readonly number[] | null {
    return this.part.positions()
  }
}
