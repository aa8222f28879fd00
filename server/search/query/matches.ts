/**
 * Runs a query in steps. A document that matches all the while is found exactly once, however often it is
 * rewritten. Any other is judged as it is when the query comes to it.
 */
import type { Budget } from '../aggregate/budget.ts'
import type { Index } from '../index/index.ts'
import type { Source } from '../index/source.ts'
import { Pace, type Pause, type Steps, TIMED_OUT } from '../steps.ts'
import { Entry, HIDDEN } from '../storage/entry.ts'
import { IdSet } from '../storage/id-set.ts'
import type { Visibility } from '../visibility.ts'
import { readCandidates, readInOrder } from './candidates.ts'
import { TERM_WORK } from './expansion.ts'
import { nearestOf } from './nearest.ts'
import { Plan } from './plan.ts'
import { Rewrites } from './rewrites.ts'
import type { Nearest, Query } from './tree.ts'

const PREFETCHED = 64
const MATCH_BYTES = 96
const DISTANCE_BYTES = 8
const NEIGHBOR_BYTES = 64

/** A document as it was when it matched. It may be kept over pauses. */
export class Match {
  readonly key: string
  readonly score: number
  /** As `Query.distances` names them; NaN for none. */
  readonly distances: readonly number[]
  /** Rises in the order in which documents were last written. */
  readonly serial: number
  private readonly run: Run

  constructor(run: Run, entry: Entry, score: number) {
    this.key = entry.key
    this.score = score
    this.distances = [...run.plan.distances]
    this.serial = entry.written
    this.run = run
  }

  /** About what it takes on the heap. */
  get bytes(): number {
    return MATCH_BYTES + this.key.length + DISTANCE_BYTES * this.distances.length
  }

  /** Its fields, until the next pause or `open`; null if it is gone, or no longer matches. */
  open(): Source | null {
    const { index, since } = this.run
    index.checkAlive()
    const { documents } = index.store
    // The fields are read from the key, so its entry must be of the same moment.
    while (index.backlog.has(this.key)) index.backlog.step()
    if (index.store.clock !== since) {
      const id = documents.find(this.key)
      if (id < 0) return null
      const entry = new Entry(documents).open(id)
      if (entry.written !== this.serial && !this.run.test(entry)) return null
    }
    return index.source.open(this.key, index.definition) ? index.source : null
  }

  /** After an `open` that has succeeded: see `Plan.wordsIn`. */
  words(): Set<string> {
    const { run } = this
    const { documents } = run.index.store
    const entry = new Entry(documents).open(documents.find(this.key))
    return run.test(entry) ? run.plan.wordsIn(entry) : new Set()
  }
}

export class Run {
  readonly index: Index
  readonly pace = new Pace()
  /** It is replaced when a document has terms that it does not know. */
  plan!: Plan
  private rewrites!: Rewrites
  private readonly query: Query
  private readonly visibility: Visibility
  private readonly budget: Budget
  private readonly entry: Entry

  /** `begin` must follow. */
  constructor(index: Index, query: Query, visibility: Visibility, budget: Budget) {
    this.index = index
    this.query = query
    this.visibility = visibility
    this.budget = budget
    this.entry = new Entry(index.store.documents)
  }

  *begin(): Steps<void> {
    const { budget, index, query } = this
    index.uses++
    index.dialects.add(query.options.dialect)
    yield* index.catchUp(query.fieldsUsed)
    this.rewrites = new Rewrites(index, budget)
    this.plan = yield* Plan.of(index, query, budget, this.pace)
  }

  [Symbol.dispose](): void {
    this.rewrites?.[Symbol.dispose]()
    this.plan?.[Symbol.dispose]()
  }

  /** The index's clock when the query began. */
  get since(): number {
    return this.rewrites.since
  }

  /** Whether a document matches. A new plan is made without a pause, so that it knows all terms. */
  test(entry: Entry): boolean {
    if (!this.plan.knows(entry)) {
      const { onClause: _, ...query } = this.query
      const steps = Plan.of(this.index, query, this.budget, this.pace)
      let step = steps.next()
      while (!step.done) step = steps.next()
      this.plan[Symbol.dispose]()
      this.plan = step.value
    }
    return this.plan.test(entry)
  }

  /**
   * Calls `visit` for each match, in the order of `read`, while the plan has its score and distances. Ends
   * early if the query is cut short at its timeout.
   */
  *each(visit: (entry: Entry) => void, read: typeof readInOrder = readCandidates): Steps<void> {
    for (const pause of this.visitAll(visit, read)) {
      yield pause
      if (this.query.warnings.has(TIMED_OUT)) return
    }
  }

  private *visitAll(visit: (entry: Entry) => void, read: typeof readInOrder): Steps<void> {
    const { nearest } = this.query
    if (nearest !== null) return yield* this.eachNearest(nearest, visit)
    const find = (entry: Entry): void => {
      this.rewrites.noteFound(entry)
      visit(entry)
    }
    yield* this.eachAdmitted(find, read)
    yield* this.eachOfKeys(this.rewrites.end(), visit)
  }

  private *eachNearest(nearest: Nearest, visit: (entry: Entry) => void): Steps<void> {
    const { entry, index, plan, query, visibility } = this
    const admitted = {
      areAll: query.root.is === 'all' && visibility.includesAll,
      has: this.admits,
      list: () => this.listAdmitted(),
    }
    const neighbors = yield* nearestOf(plan, nearest, admitted)
    this.plan.hold(NEIGHBOR_BYTES * neighbors.length)
    const vector = plan.vectorOf(nearest)
    const measure = ({ id }: Entry): number => index.store.vectorsOf(nearest.field).distance(id, vector)
    const distances = new Map<string, number>()
    for (const { id, distance } of neighbors) if (this.opens(id)) distances.set(entry.key, distance)
    const rewritten = this.rewrites.end()
    for (const key of rewritten) distances.delete(key)
    yield* this.eachOfKeys(rewritten, each => distances.set(each.key, measure(each)))
    const ranked = [...distances].filter(([, distance]) => !Number.isNaN(distance))
    if (rewritten.size > 0) ranked.sort((a, b) => a[1] - b[1])
    const keys = ranked.slice(0, nearest.count).map(([key]) => key)
    yield* this.eachOfKeys(keys, each => {
      const distance = each.written <= this.since ? distances.get(each.key)! : measure(each)
      this.plan.distances[nearest.slot] = distance
      if (!Number.isNaN(distance)) visit(each)
    })
  }

  private *eachOfKeys(keys: Iterable<string>, visit: (entry: Entry) => void): Steps<void> {
    const { entry, index } = this
    const { backlog, store } = index
    const isThere = (key: string): boolean => {
      const id = store.documents.find(key)
      return id >= 0 && entry.open(id).serial !== HIDDEN.serial
    }
    for (const key of keys) {
      // A large document that was deleted and written again has no entry until its turn has ended.
      for (; !isThere(key) && backlog.has(key); yield* index.pause()) backlog.step()
      if (isThere(key) && this.shows(entry)) visit(entry)
      if (this.pace.isDue(TERM_WORK)) yield* index.pause()
    }
  }

  private *listAdmitted(): Steps<number[]> {
    const ids: number[] = []
    yield* this.eachAdmitted(({ id }) => ids.push(id), readCandidates)
    return ids
  }

  private *eachAdmitted(visit: (entry: Entry) => void, read: typeof readInOrder): Steps<void> {
    const { index, plan } = this
    const { documents } = index.store
    const { candidates } = plan.root
    if (candidates.parts === null) {
      for (let id = 0, end = documents.blocks.count; id < end; id++) {
        if (this.admits(id)) visit(this.entry)
        if (plan.pace.isDue()) yield* index.pause()
      }
      return
    }
    const seen = new IdSet(documents.blocks.count)
    yield* read(plan, candidates, ids => this.eachOf(ids, seen, visit))
  }

  private *eachOf(ids: readonly number[], seen: IdSet, visit: (entry: Entry) => void): Steps<void> {
    const { index, plan } = this
    for (let n = 0; n < ids.length; n++) {
      if (n % PREFETCHED === 0) index.store.documents.prefetch(ids, n, n + PREFETCHED)
      if (seen.add(ids[n]!) && this.admits(ids[n]!)) visit(this.entry)
      if (plan.pace.isDue()) yield* index.pause()
    }
  }

  /** Opens the entry. A document that is newer than the query may have been found under another number. */
  private opens(id: number): boolean {
    return this.index.store.documents.has(id) && this.entry.open(id).serial <= this.rewrites.since
  }

  private shows(entry: Entry): boolean {
    const { visibility } = this
    return this.test(entry) && (visibility.includesAll || visibility.includes(entry.key))
  }

  private readonly admits = (id: number): boolean => this.opens(id) && this.shows(this.entry)
}

export function isPause(step: Match | Pause): step is Pause {
  return typeof step !== 'object'
}

/** All matches of a query by their numbers, between its pauses. Its user may pause after any of them. */
export function* matchesOf(
  index: Index,
  query: Query,
  visibility: Visibility,
  isScored: boolean,
  budget: Budget,
): Generator<Match | Pause> {
  using run = new Run(index, query, visibility, budget)
  yield* run.begin()
  const found: Match[] = []
  const keep = (entry: Entry): number =>
    found.push(new Match(run, entry, isScored ? run.plan.score(entry) : 0))
  for (const pause of run.each(keep, readInOrder)) {
    yield* found.splice(0)
    yield pause
  }
  yield* found
}
