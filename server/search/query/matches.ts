/**
 * Runs a query in steps. A document that does not change meanwhile is found exactly once. One that is written
 * during a pause is judged as it is when the query comes to it, or missed; it is never found twice.
 */
import type { Budget } from '../aggregate/budget.ts'
import type { Index } from '../index/index.ts'
import type { Source } from '../index/source.ts'
import { type Pause, type Steps, TIMED_OUT } from '../steps.ts'
import { Entry } from '../storage/entry.ts'
import { IdSet } from '../storage/id-set.ts'
import type { Visibility } from '../visibility.ts'
import { readCandidates, readInOrder } from './candidates.ts'
import { nearestOf } from './nearest.ts'
import { Plan } from './plan.ts'
import type { Query } from './tree.ts'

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
    const { index, plan } = this.run
    index.checkAlive()
    const { documents } = index.store
    if (index.backlog.has(this.key)) return null
    if (index.store.clock !== plan.since) {
      const id = documents.find(this.key)
      if (id < 0) return null
      const entry = new Entry(documents).open(id)
      if (entry.written !== this.serial && !plan.test(entry)) return null
    }
    return index.source.open(this.key, index.definition) ? index.source : null
  }

  /** After an `open` that has succeeded: see `Plan.wordsIn`. */
  words(): Set<string> {
    const { index, plan } = this.run
    const { documents } = index.store
    const entry = new Entry(documents).open(documents.find(this.key))
    return plan.test(entry) ? plan.wordsIn(entry) : new Set()
  }
}

export class Run {
  readonly index: Index
  readonly plan: Plan
  private readonly visibility: Visibility
  private readonly entry: Entry

  private constructor(index: Index, plan: Plan, visibility: Visibility) {
    this.index = index
    this.plan = plan
    this.visibility = visibility
    this.entry = new Entry(index.store.documents)
  }

  static *begin(index: Index, query: Query, visibility: Visibility, budget: Budget): Steps<Run> {
    return new Run(index, yield* Plan.of(index, query, budget), visibility)
  }

  /**
   * Calls `visit` for each match, in the order of `read`, while the plan has its score and distances. Ends
   * early if the query is cut short at its timeout.
   */
  *each(visit: (entry: Entry) => void, read: typeof readInOrder = readCandidates): Steps<void> {
    for (const pause of this.visitAll(visit, read)) {
      yield pause
      if (this.plan.query.warnings.has(TIMED_OUT)) return
    }
  }

  private *visitAll(visit: (entry: Entry) => void, read: typeof readInOrder): Steps<void> {
    const { entry, index, plan, visibility } = this
    const { root, nearest } = plan.query
    if (nearest === null) return yield* this.eachAdmitted(visit, read)
    const admitted = {
      areAll: root.is === 'all' && visibility.includesAll,
      has: this.admits,
      list: () => this.listAdmitted(),
    }
    const neighbors = yield* nearestOf(plan, nearest, admitted)
    plan.hold(NEIGHBOR_BYTES * neighbors.length)
    for (const { id, distance } of neighbors) {
      if (plan.pace.isDue()) yield* index.pause()
      if (!this.admits(id)) continue
      const isOld = entry.written <= plan.since
      plan.distances[nearest.slot] = isOld
        ? distance
        : index.store.vectorsOf(nearest.field).distance(id, plan.vectorOf(nearest))
      if (!Number.isNaN(plan.distances[nearest.slot])) visit(entry)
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
  private readonly admits = (id: number): boolean => {
    const { entry, plan, visibility } = this
    if (!this.index.store.documents.has(id) || entry.open(id).serial > plan.since) return false
    return plan.test(entry) && (visibility.includesAll || visibility.includes(entry.key))
  }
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
  const run = yield* Run.begin(index, query, visibility, budget)
  using _ = run.plan
  const found: Match[] = []
  const keep = (entry: Entry): number =>
    found.push(new Match(run, entry, isScored ? run.plan.score(entry) : 0))
  for (const pause of run.each(keep, readInOrder)) {
    yield* found.splice(0)
    yield pause
  }
  yield* found
}
