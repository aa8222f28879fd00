/** The clauses that combine others. As in Redis, parts that decide nothing are left out, also of scores. */
import { SearchError } from '../error.ts'
import type { Entry } from '../storage/entry.ts'
import { EVERY_DOCUMENT, intersectionOf, unionOf } from './candidates.ts'
import { Clause, everything, Filter, nothing } from './clause.ts'
import { areInOrder, areNear, merged } from './proximity.ts'
import type { AndNode } from './tree.ts'

/** Finding positions that are near each other takes a time of their number times that of the parts. */
const NEAR_MAX = 256

export function positionsOf(parts: readonly Clause[]): (readonly number[])[] {
  const lists = parts.map(part => part.positions())
  return lists.includes(null) ? lists.filter(each => each !== null) : (lists as (readonly number[])[])
}

export function intersection(given: readonly Clause[], node: AndNode): Clause {
  if (given.length > NEAR_MAX && (node.isInOrder || node.slop !== Number.POSITIVE_INFINITY))
    throw new SearchError(
      `ERR A phrase, or a group with a slop or an order, may have at most ${NEAR_MAX} parts`,
    )
  if (given.some(({ kind }) => kind === 'none')) return nothing()
  const parts = given.filter(({ kind }) => kind !== 'all')
  return parts.length > 1 ? new And(parts, node) : (parts[0] ?? given.at(-1)!)
}

export function union(given: readonly Clause[]): Clause {
  const parts = given.filter(({ kind }) => kind !== 'none')
  return parts.length > 1 ? new Or(parts) : (parts[0] ?? nothing())
}

export function negation(part: Clause): Clause {
  if (part.kind === 'none') return everything(1, 0)
  return part.kind === 'all' ? nothing() : new Filter(EVERY_DOCUMENT, entry => !part.test(entry))
}

export function optional(part: Clause): Clause {
  return part.kind === 'none' ? everything(0, 1) : part.kind === 'all' ? part : new Optional(part)
}

/** The less, the more likely it is to fail. */
function chanceOf(part: Clause): number {
  return part.candidates.count / (part.kind === 'and' ? part.matching().length : 1)
}

export class And extends Clause {
  private readonly parts: readonly Clause[]
  /** The parts in the order in which they are likely to fail. */
  private readonly tested: readonly Clause[]
  /** Outside a phrase, one word may stand for two parts in a row. */
  private readonly step: 0 | 1
  private readonly slop: number
  private readonly isInOrder: boolean
  /**
   * The positions of its parts, if the last test has needed them. Else each level above would merge them
   * again.
   */
  private lists: (readonly number[])[] | null = null

  constructor(parts: readonly Clause[], { slop, isInOrder, isPhrase }: AndNode) {
    super('and', intersectionOf(parts.map(part => part.candidates)))
    this.parts = parts
    this.tested = parts.toSorted((a, b) => chanceOf(a) - chanceOf(b) || 0)
    this.step = isPhrase ? 1 : 0
    this.slop = slop
    this.isInOrder = isInOrder
  }

  test(entry: Entry): boolean {
    this.lists = null
    for (const part of this.tested) if (!part.test(entry)) return false
    if (!this.isInOrder && this.slop === Number.POSITIVE_INFINITY) return true
    this.lists = positionsOf(this.parts)
    return this.isInOrder ? areInOrder(this.lists, this.slop, this.step) : areNear(this.lists, this.slop)
  }

  override matching(): readonly Clause[] {
    return this.isInOrder ? this.parts : this.tested
  }

  override positions(): readonly number[] | null {
    const lists = this.lists ?? positionsOf(this.parts)
    this.lists = null
    return merged(lists)
  }
}

class Or extends Clause {
  private readonly parts: readonly Clause[]
  private found: Clause[] = []

  constructor(parts: readonly Clause[]) {
    super('or', unionOf(parts.map(part => part.candidates)))
    this.parts = parts
  }

  test(entry: Entry): boolean {
    this.found = this.parts.filter(part => part.test(entry))
    return this.found.length > 0
  }

  override matching(): readonly Clause[] {
    return this.found
  }

  override positions(): readonly number[] | null {
    return merged(positionsOf(this.found))
  }
}

/** Matches everything, and raises the score of what its part matches. */
class Optional extends Clause {
  private readonly part: Clause
  private readonly absent = everything(0, 1)
  private matches = false

  constructor(part: Clause) {
    super('filter', EVERY_DOCUMENT)
    this.part = part
  }

  test(entry: Entry): boolean {
    this.matches = this.part.test(entry)
    return true
  }

  override weigh(weight: number): this {
    this.part.weigh(weight)
    return this
  }

  override scored(): Clause {
    return this.matches ? this.part.scored() : this.absent
  }

  override positions(): readonly number[] | null {
    return this.matches ? this.part.positions() : null
  }
}
