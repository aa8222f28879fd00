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
import { Pace, type Steps } from '../steps.ts'
import { type Entry, GAP, numberAt } from '../storage/entry.ts'
import { type Interval, isInside } from '../storage/number-rows.ts'
import { batchesOf } from '../storage/rows.ts'
import { NO_TERM, SOUNDS, STEMS, tagSpace, WORDS } from '../storage/terms.ts'
import { commonPrefix, matcherOf, type Pattern } from '../text/patterns.ts'
import { type Candidates, type Clause, EVERY_DOCUMENT, Filter, inRanges } from './clause.ts'
import { Occurrences, Word } from './occurrences.ts'
import { And, Optional, Or, Weighted } from './operators.ts'
import { Scoring } from './scoring.ts'
import type { CircleNode, Node, Query, VectorQuery, WithinNode, WordNode } from './tree.ts'

/** The terms that the words, tags and patterns of one query may stand for. */
const TERMS_MAX = 200_000
/** Looking up a term or a key, in units of `Pace`. */
const TERM_WORK = 8
/** This many words of an entry are as much work as the rest of it. */
const WORDS_PER_UNIT = 32
const VECTOR_BYTES_PER_UNIT = 256
const TEXT_BYTES_PER_UNIT = 256
/** Searching a graph for a range is taken to be as much work as testing this many documents. */
const GRAPH_CANDIDATES = 4096
/** On the heap: a clause, a term with its range of rows, and an element of an array. */
const CLAUSE_BYTES = 512
const TERM_BYTES = 384
const ELEMENT_BYTES = 8

export class Plan {
  readonly pace = new Pace()
  /** The distances that the last test has found, as `Query.distances` names them; NaN for none. */
  readonly distances: number[]
  root!: Clause
  /** The number of its clauses, and whether any is about vectors. */
  clauses = 0
  measuresVectors = false
  readonly index: Index
  private readonly store: Store
  readonly query: Query
  private readonly occurrences: Occurrences
  private readonly scoring: Scoring
  private readonly budget: Budget
  private held = 0
  /** The index's clock when the query began. */
  readonly since: number
  private terms = 0
  private hasWords = false
  /** The numbers of the fields whose words or tags it negates. */
  private readonly negated = new Set<number>()
  private negations = 0

  private constructor(index: Index, query: Query, budget: Budget) {
    this.index = index
    this.store = index.store
    this.query = query
    this.budget = budget
    this.since = index.store.clock
    this.distances = query.distances.map(() => Number.NaN)
    this.occurrences = new Occurrences(index.definition.fields, this.isMeant)
    this.scoring = new Scoring(query.options.scorer, index.store)
  }

  static *of(index: Index, query: Query, budget: Budget): Steps<Plan> {
    index.uses++
    yield* index.catchUp(query.fieldsUsed)
    const plan = new Plan(index, query, budget)
    plan.root = yield* plan.clauseOf(query.root)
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

  /** Whether a document matches. */
  test(entry: Entry): boolean {
    this.pace.spend(this.clauses + (this.occurrences.isEmpty ? 0 : entry.tokens / WORDS_PER_UNIT))
    if (this.distances.length > 0) this.distances.fill(Number.NaN)
    return !(entry.written > this.since && this.mayBeExcluded(entry)) && this.root.test(entry)
  }

  /** After a `test` that was true. Without words in the query, a document has its own score. */
  score(entry: Entry): number {
    return this.hasWords ? this.scoring.ofDocument(this.root.score(entry), entry) : entry.score
  }

  vectorOf({ field, vector }: VectorQuery): Uint8Array {
    const bytes = latin1Bytes(vector)
    if (this.store.vectorsOf(field).accepts(bytes)) return bytes
    throw new SearchError('The query vector has elements that are not finite, or too large')
  }

  /** A term may end during a pause, and another get its number. */
  private readonly isMeant = (term: number, entry: Entry): boolean =>
    entry.written <= this.since || this.store.terms.birthOf(term) <= this.since

  /**
   * A term that is newer than the query is in none of its clauses, although a negated one may stand for it.
   */
  private mayBeExcluded(entry: Entry): boolean {
    for (const number of this.negated) {
      const [start, end] = [entry.start(number), entry.end(number)]
      this.pace.spend((end - start) / WORDS_PER_UNIT)
      for (let at = start; at < end; at++)
        if (entry.words[at] !== GAP && !this.isMeant(entry.words[at]!, entry)) return true
    }
    return false
  }

  private *clauseOf(node: Node): Steps<Clause> {
    this.clauses++
    this.hold(CLAUSE_BYTES)
    if (this.pace.isDue(TERM_WORK)) yield* this.index.pause()
    switch (node.is) {
      case 'all':
        return new Filter(EVERY_DOCUMENT, () => true)
      case 'none':
        return new Filter(inRanges([]), () => false)
      case 'and':
        return new And(yield* this.clausesOf(node.parts), node)
      case 'or':
        return new Or(yield* this.clausesOf(node.parts), this.query.options.scorer === 'DISMAX')
      case 'not': {
        const { hasWords } = this
        this.negations++
        const part = yield* this.clauseOf(node.part)
        this.negations--
        this.hasWords = hasWords
        return new Filter(EVERY_DOCUMENT, entry => !part.test(entry))
      }
      case 'optional':
        return new Optional(yield* this.clauseOf(node.part))
      case 'weighted':
        return new Weighted(yield* this.clauseOf(node.part), node.weight)
      case 'word':
        return yield* this.word(node)
      case 'tag':
        return yield* this.tag(node.field, node.patterns)
      case 'range':
        return this.numbers(node.field, [node.interval], n => isInside(n, node.interval))
      case 'circle':
        return this.circle(node)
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

  private *word({ pattern, fields, usesStem, usesSound }: WordNode): Steps<Clause> {
    const { linguist, definition } = this.store
    if (this.negations > 0) for (const { number } of fields) this.negated.add(number)
    const stemmed = usesStem ? fields.filter(({ flags }) => !flags.has('NOSTEM')) : []
    const sounded = usesSound ? fields.filter(({ isPhonetic }) => isPhonetic) : []
    const forms: [terms: number[], fields: readonly Field[]][] = [
      [yield* this.termsOf(WORDS, pattern), fields],
    ]
    if (stemmed.length > 0) {
      const stem = linguist.stem(pattern.text, this.query.options.language ?? definition.language)
      const itself = yield* this.termsOf(WORDS, { is: 'exact', text: stem })
      forms.push([[...itself, ...this.wordsWith(STEMS, stem)], stemmed])
    }
    if (sounded.length > 0) forms.push([this.wordsWith(SOUNDS, linguist.sound(pattern.text)), sounded])
    const candidates = yield* this.membersOf(new Set(forms.flatMap(([terms]) => terms)))
    const word = new Word(this.occurrences, candidates, this.scoring.ofWord(candidates.count))
    for (const [terms, where] of forms) {
      const isIn: boolean[] = []
      for (const { number } of where) isIn[number] = true
      this.hold(ELEMENT_BYTES * isIn.length)
      for (const term of terms) this.occurrences.seek(term, word, isIn)
    }
    this.hasWords = true
    return word
  }

  private *tag({ number }: Field, patterns: readonly Pattern[]): Steps<Clause> {
    const terms = new Set<number>()
    if (this.negations > 0) this.negated.add(number)
    for (const pattern of patterns)
      for (const term of yield* this.termsOf(tagSpace(number), pattern)) terms.add(term)
    return new Filter(yield* this.membersOf(terms), entry => {
      const [start, end] = [entry.start(number), entry.end(number)]
      this.pace.spend((end - start) / WORDS_PER_UNIT)
      for (let at = start; at < end; at++) {
        if (terms.has(entry.words[at]!) && this.isMeant(entry.words[at]!, entry)) return true
      }
      return false
    })
  }

  /** The values in `intervals` are candidates. */
  private numbers({ number }: Field, intervals: readonly Interval[], admits: (n: number) => boolean): Clause {
    const rows = this.store.numbersOf(number)
    return new Filter(inRanges(intervals.map(interval => rows.range(interval))), entry => {
      const [start, end] = [entry.start(number), entry.end(number)]
      this.pace.spend((end - start) / WORDS_PER_UNIT)
      for (let at = start; at < end; at += 2) if (admits(numberAt(entry.words, at))) return true
      return false
    })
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
    return new Filter({ count, parts: [search] }, entry => {
      const distance = vectors.distance(entry.id, vector)
      this.pace.spend(vector.length / VECTOR_BYTES_PER_UNIT)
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
    return new Filter({ count: ids.length, parts: [ids] }, entry => wanted.has(entry.key))
  }

  // Terms ---------------------------------------------------------------------------------------------------

  private *termsOf(space: string, pattern: Pattern): Steps<number[]> {
    const { terms } = this.store
    if (this.pace.isDue(TERM_WORK)) yield* this.index.pause()
    if (pattern.is === 'exact') return [terms.find(space, pattern.text)].filter(term => term !== NO_TERM)
    const matches = matcherOf(pattern)
    const found: number[] = []
    for (const batch of terms.walk(space, commonPrefix(pattern))) {
      for (const [term, text] of batch) {
        if (matches(text)) found.push(term)
        this.pace.spend(text.length / TEXT_BYTES_PER_UNIT)
      }
      this.checkTerms(found.length)
      if (this.pace.isDue(batch.length)) yield* this.index.pause()
    }
    return found
  }

  /** The words that have this stem or sound. */
  private wordsWith(space: string, text: string): number[] {
    const { terms } = this.store
    const term = terms.find(space, text)
    return term === NO_TERM ? [] : [...batchesOf(terms.members(term))].flat()
  }

  private *membersOf(terms: ReadonlySet<number>): Steps<Candidates> {
    this.checkTerms(terms.size)
    this.terms += terms.size
    this.hold(TERM_BYTES * terms.size)
    const parts = [...terms].map(term => this.store.terms.members(term))
    let count = 0
    for (const term of terms) {
      count += this.store.terms.memberCount(term)
      if (this.pace.isDue()) yield* this.index.pause()
    }
    return { count, parts }
  }

  private checkTerms(more: number): void {
    if (this.terms + more <= TERMS_MAX) return
    throw new SearchError(`ERR The words, tags and patterns of a query may match at most ${TERMS_MAX} terms`)
  }
}
