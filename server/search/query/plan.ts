/** Turns a query's tree into clauses over one index: words become terms, and bounds become ranges of rows. */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { areasOf } from '../../values/geo/areas.ts'
import { Position } from '../../values/geo/position.ts'
import { Circle } from '../../values/geo/shape.ts'
import type { Budget } from '../aggregate/budget.ts'
import { SearchError } from '../error.ts'
import type { Index } from '../index/index.ts'
import type { Store } from '../index/store.ts'
import type { Field } from '../schema/definition.ts'
import type { Pace, Steps } from '../steps.ts'
import { type Entry, GAP, numberAt } from '../storage/entry.ts'
import { type Interval, isInside } from '../storage/number-rows.ts'
import { among, EVERY_DOCUMENT, inRanges } from './candidates.ts'
import { type Clause, everything, Filter, nothing } from './clause.ts'
import { ELEMENT_BYTES, Expansion, TERM_WORK } from './expansion.ts'
import { type Explanation, explanationOf } from './explanation.ts'
import { WORDS_PER_UNIT } from './occurrences.ts'
import { intersection, negation, optional, union } from './operators.ts'
import { Scoring } from './scoring.ts'
import { ShapeWork, shapeClause } from './shape-clause.ts'
import type { CircleNode, Node, Query, VectorQuery, WithinNode, WordNode } from './tree.ts'

/** In units of `Pace`. */
const VECTOR_BYTES_PER_UNIT = 256
/** Searching a graph for a range is taken to be as much work as testing this many documents. */
const GRAPH_CANDIDATES = 4096
/** On the heap. */
const CLAUSE_BYTES = 512

export class Plan {
  readonly pace: Pace
  /** The distances that the last test has found, as `Query.distances` names them; NaN for none. */
  readonly distances: number[]
  root!: Clause
  /** The number of its clauses, and whether any is about vectors. */
  clauses = 0
  measuresVectors = false
  readonly index: Index
  private readonly store: Store
  readonly query: Query
  private readonly expansion: Expansion
  readonly scoring: Scoring
  private readonly budget: Budget
  private held = 0
  /** The index's clock when the plan was begun. */
  readonly since: number
  /** The numbers of the fields in which it seeks words or tags. */
  private readonly sought = new Set<number>()
  private readonly shapeWork = new ShapeWork()

  private constructor(index: Index, query: Query, budget: Budget, pace: Pace) {
    this.pace = pace
    this.index = index
    this.store = index.store
    this.query = query
    this.budget = budget
    this.since = index.store.clock
    this.distances = query.distances.map(() => Number.NaN)
    this.expansion = new Expansion(this)
    this.scoring = new Scoring(query.options, index)
  }

  static *of(index: Index, query: Query, budget: Budget, pace: Pace): Steps<Plan> {
    const plan = new Plan(index, query, budget, pace)
    plan.root = yield* plan.clauseOf(query.root)
    // Before KNN, `*` only says that there is no filter.
    if (query.nearest !== null && plan.root.kind === 'all') plan.root.frequency = 0
    return plan
  }

  /** Counts memory in the query's budget, until the plan or the budget is disposed of. */
  hold(bytes: number): void {
    this.held += bytes
    this.budget.take(bytes)
  }

  [Symbol.dispose](): void {
    this.budget.take(-this.held)
  }

  /** Whether a document matches that the plan `knows`. */
  test(entry: Entry): boolean {
    this.pace.spend(this.clauses)
    if (this.distances.length > 0) this.distances.fill(Number.NaN)
    return this.root.test(entry)
  }

  /** After a `test` that was true, like the next two. */
  score(entry: Entry): number {
    this.pace.spend(this.scoring.payload.length / WORDS_PER_UNIT)
    return this.scoring.ofDocument(this.root, entry)
  }

  explain(entry: Entry): Explanation {
    return explanationOf(this.scoring, this.root, entry)
  }

  /** The words of the document that have made it match, or raised its score. */
  wordsIn(entry: Entry): Set<string> {
    const clauses = new Set<Clause>([this.root.scored()])
    for (const clause of clauses) for (const part of clause.matching()) clauses.add(part.scored())
    return this.expansion.wordsIn(entry, term => clauses.has(term.list ?? term))
  }

  vectorOf({ field, vector }: VectorQuery): Uint8Array {
    const bytes = latin1Bytes(vector)
    if (this.store.vectorsOf(field).accepts(bytes)) return bytes
    throw new SearchError('The query vector has elements that are not finite, or too large')
  }

  /**
   * A term that is newer than the plan is in none of its clauses, although one may stand for it. It may also
   * have got the number of a term that has ended.
   */
  knows(entry: Entry): boolean {
    if (entry.written <= this.since) return true
    for (const number of this.sought) {
      const [start, end] = [entry.start(number), entry.end(number)]
      this.pace.spend((end - start) / WORDS_PER_UNIT)
      for (let at = start; at < end; at++)
        if (entry.words[at] !== GAP && this.store.terms.birthOf(entry.words[at]!) > this.since) return false
    }
    return true
  }

  /** Of several weights for one clause, the outermost holds. */
  private *clauseOf(node: Node, given?: number): Steps<Clause> {
    this.clauses++
    this.hold(CLAUSE_BYTES)
    if (this.pace.isDue(TERM_WORK)) yield* this.index.pause()
    const clause = yield* this.made(node, given)
    this.query.onClause?.(node, clause)
    return clause
  }

  private *made(node: Node, given?: number): Steps<Clause> {
    const weight = given ?? 1
    switch (node.is) {
      case 'all':
        return everything(weight, 1)
      case 'none':
        return nothing()
      case 'and':
        return intersection(yield* this.clausesOf(node.parts), node).weigh(weight)
      case 'or':
        return union(yield* this.clausesOf(node.parts)).weigh(weight)
      case 'not':
        return negation(yield* this.clauseOf(node.part)).weigh(weight)
      case 'optional':
        return optional(yield* this.clauseOf(node.part)).weigh(weight)
      case 'weighted':
        return yield* this.clauseOf(node.part, given ?? node.weight)
      case 'word':
        return yield* this.word(node, weight)
      case 'tag':
        this.sought.add(node.field.number)
        return yield* this.expansion.tags(
          node.field,
          node.patterns,
          this.query.options.scoresTags ? weight : 0,
        )
      case 'range':
        return this.numbers(node.field, [node.interval], n => isInside(n, node.interval))
      case 'circle':
        return this.circle(node)
      case 'shape':
        return shapeClause(node, this.store, this.pace, this.shapeWork)
      case 'missing':
        return new Filter(EVERY_DOCUMENT, entry => !entry.has(node.field.number))
      case 'keys':
        return yield* this.keys(node.keys)
      case 'within':
        return this.within(node)
    }
  }

  private *clausesOf(nodes: readonly Node[]): Steps<Clause[]> {
    const clauses: Clause[] = []
    for (const node of nodes) clauses.push(yield* this.clauseOf(node))
    return clauses
  }

  /** With NOFIELDS, a word that is sought in some field is found in any. */
  private word(node: WordNode, weight: number): Steps<Clause> {
    const { definition } = this.store
    const isAnywhere = node.fields.length > 0 && definition.hints.includes('NOFIELDS')
    const fields = isAnywhere ? definition.fields.filter(({ type }) => type === 'TEXT') : node.fields
    for (const { number } of fields) this.sought.add(number)
    return this.expansion.word({ ...node, fields }, weight)
  }

  /** The values in `intervals` are candidates. */
  private numbers({ number }: Field, intervals: readonly Interval[], admits: (n: number) => boolean): Clause {
    const rows = this.store.numbersOf(number)
    const test = (entry: Entry): boolean => {
      const [start, end] = [entry.start(number), entry.end(number)]
      this.pace.spend((end - start) / WORDS_PER_UNIT)
      for (let at = start; at < end; at += 2) if (admits(numberAt(entry.words, at))) return true
      return false
    }
    return new Filter(inRanges(intervals.map(interval => rows.range(interval))), test, 1)
  }

  private circle({ field, longitude, latitude, metres }: CircleNode): Clause {
    const circle = new Circle(longitude, latitude, metres)
    const position = new Position()
    const areas = areasOf(circle, false).map(area => ({ ...area, excludesMin: false, excludesMax: true }))
    return this.numbers(field, areas, score => {
      position.decode(score)
      return circle.distanceTo(position.longitude, position.latitude) >= 0
    })
  }

  private within(node: WithinNode): Clause {
    const { field, slot } = node
    const { algorithm, elementType, efRuntime: ef } = field.vector!
    const vectors = this.store.vectorsOf(field)
    const vector = this.vectorOf(node)
    // A distance that was shown must be inside a radius of that text.
    const radius = elementType === 'FLOAT64' ? node.radius : Math.fround(node.radius)
    const { index } = this
    const hold = this.hold.bind(this)
    function* search(): Steps<number[]> {
      const query = { vector, count: Number.POSITIVE_INFINITY, radius, ef, filter: null }
      const neighbors = yield* index.guarded(vectors.search(query))
      hold(ELEMENT_BYTES * neighbors.length)
      return neighbors.map(({ id }) => id)
    }
    const count = algorithm === 'HNSW' ? Math.min(vectors.size, GRAPH_CANDIDATES) : vectors.size
    this.measuresVectors = true
    return new Filter(among(count, [search]), entry => {
      const distance = vectors.distance(entry.id, vector)
      this.pace.spend((vectors.countOf(entry.id) * vector.length) / VECTOR_BYTES_PER_UNIT)
      if (distance <= radius && slot >= 0) this.distances[slot] = distance
      return distance <= radius
    })
  }

  private *keys(keys: readonly string[]): Steps<Clause> {
    const ids: number[] = []
    const wanted = new Set<string>()
    for (const key of keys) {
      const id = this.store.documents.find(key)
      wanted.add(key)
      if (id >= 0) ids.push(id)
      if (this.pace.isDue(TERM_WORK)) yield* this.index.pause()
    }
    return new Filter(among(ids.length, [ids]), entry => wanted.has(entry.key))
  }
}
