/** How many documents each clause of a query has tested, and for how long. The names are Redis's. */
import type { Clock } from '../../../shared/ports/clock.ts'
import type { Clause } from '../query/clause.ts'
import type { Node, Query } from '../query/tree.ts'

/** As in the reply. It passes between nodes as JSON. */
export type Figures = string | number | readonly Figures[] | { readonly [name: string]: Figures }

const TYPES: Readonly<Record<Exclude<Node['is'], 'weighted'>, string>> = {
  all: 'WILDCARD',
  none: 'EMPTY',
  word: 'TEXT',
  and: 'INTERSECT',
  or: 'UNION',
  not: 'NOT',
  optional: 'OPTIONAL',
  tag: 'TAG',
  range: 'NUMERIC',
  circle: 'GEO',
  shape: 'GEO-SHAPE',
  missing: 'MISSING',
  keys: 'ID-LIST',
  within: 'VECTOR',
}

export class ClauseCounts {
  readonly query: Query
  private readonly clock: Clock
  private readonly counts = new Map<Node, { tests: number; us: number; readonly candidates: number }>()

  constructor(query: Query, clock: Clock) {
    this.clock = clock
    this.query = query
  }

  /** Wraps the test of this one clause, so that queries without a profile count nothing. */
  watch(node: Node, clause: Clause): void {
    const count = { tests: 0, us: 0, candidates: clause.candidates.count }
    const test = clause.test.bind(clause)
    this.counts.set(node, count)
    clause.test = entry => {
      count.tests++
      const startUs = this.clock.monotonicUs()
      const matches = test(entry)
      count.us += this.clock.monotonicUs() - startUs
      return matches
    }
  }

  figures(): Figures {
    const { root, nearest } = this.query
    return nearest === null ? this.of(root) : { Type: 'VECTOR', 'Child iterator': this.of(root) }
  }

  private of(node: Node): Figures {
    if (node.is === 'weighted') return this.of(node.part)
    const { tests = 0, us = 0, candidates = Infinity } = this.counts.get(node) ?? {}
    return {
      Type: TYPES[node.is],
      ...(node.is === 'word' && { Term: node.pattern.text }),
      ...(node.is === 'tag' && { Term: node.patterns.map(({ text }) => text).join('|') }),
      ...(node.is === 'range' && { Term: `${node.interval.min} - ${node.interval.max}` }),
      Time: us / 1000,
      'Number of reading operations': tests,
      ...(candidates < Infinity && { 'Estimated number of matches': Math.round(candidates) }),
      ...('parts' in node && { 'Child iterators': node.parts.map(part => this.of(part)) }),
      ...('part' in node && { 'Child iterator': this.of(node.part) }),
    }
  }
}
