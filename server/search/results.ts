/**
 * Finds the results of FT.SEARCH on this node, as plain data that can be merged with those of other shards.
 */

import { bytesOf, normalised, plain } from './aggregate/value.ts'
import { fieldReader, isNormalised } from './fields.ts'
import { Highlighter, type Rarities, raritiesOf } from './highlight/highlighter.ts'
import type { Index } from './index/index.ts'
import { BYTES_PER_FIELD, type Source } from './index/source.ts'
import { metered, PLANNING, type Profile } from './profile/profile.ts'
import type { Explanation } from './query/explanation.ts'
import { Match, Run } from './query/matches.ts'
import type { Query } from './query/tree.ts'
import type { SearchRequest, Window } from './request.ts'
import { returnedFields } from './returned.ts'
import type { Steps } from './steps.ts'
import { type Entry, numberAt } from './storage/entry.ts'
import { TopCollector } from './top-collector.ts'
import type { Visibility } from './visibility.ts'

/** In units of `Pace`: finding a key, and this many bytes of what is read from it. */
const LOAD_WORK = 8
const BYTES_PER_UNIT = 256

type SortKey = number | string | null

/** What decides the order. */
interface Rank {
  score: number
  /** Of KNN; else 0. */
  distance: number
  sortKey: SortKey
  serial: number
}

export interface Hit extends Readonly<Rank> {
  readonly key: string
  readonly fields: readonly (readonly [name: string, value: string])[]
  /** The best score of all matches. */
  highest: number
  readonly explanation: Explanation | null
  readonly payload: string | null
}

interface Kept extends Rank {
  readonly match: Match
  readonly explanation: Explanation | null
}

type Ranking = Pick<SearchRequest, 'query' | 'sortBy' | 'withScores' | 'explains' | 'bytes'>

interface Scope extends Window {
  /** Hears of each match with 1, and with -1 if it is gone when its fields are read. */
  readonly tally?: ((key: string, change: 1 | -1) => void) | null
  readonly profile?: Profile | undefined
}

export interface SearchResult {
  readonly total: number
  readonly hits: readonly Hit[]
}

/** Without SORTBY: by score, then the oldest write, also for KNN. What lacks a sort key is last. */
export function orderOf({ sortBy }: Ranking): (a: Rank, b: Rank) => number {
  if (sortBy === null) return (a, b) => b.score - a.score || a.serial - b.serial
  const sign = sortBy.isDescending ? -1 : 1
  return (a, b) => {
    if (a.sortKey === b.sortKey) return sign * (a.serial - b.serial)
    if (a.sortKey === null || b.sortKey === null) return a.sortKey === null ? 1 : -1
    if (typeof a.sortKey !== typeof b.sortKey) return typeof a.sortKey === 'number' ? -sign : sign
    return a.sortKey < b.sortKey ? -sign : sign
  }
}

/** Whether scores are shown as shares of the best one. */
export function isRelative({ options }: Query): boolean {
  return options.scorer === 'BM25STD.NORM'
}

/** What scores are divided by. */
export function scaleOf(query: Query, highest: number): number {
  return (isRelative(query) && highest) || 1
}

export function* searchLocally(
  index: Index,
  request: SearchRequest,
  visibility: Visibility,
  scope: Scope = request,
): Steps<SearchResult> {
  const hits: Hit[] = []
  const fieldsOf = returnedFields(request, index.definition)
  const highlighted: [fields: [string, string][], Rarities][] = []
  const total = yield* bestMatches(
    index,
    request,
    visibility,
    scope,
    ({ match, ...rank }, source, highest) => {
      const fields = fieldsOf(match, source)
      const payload = request.withPayloads ? source.payload() : null
      if (request.highlighting.isWanted) highlighted.push([fields, raritiesOf(index, match.words())])
      hits.push({ ...rank, key: match.key, fields, highest, payload })
      return fields.reduce(
        (sum, [name, value]) => sum + name.length + value.length + BYTES_PER_FIELD,
        payload?.length ?? 0,
      )
    },
  )
  if (highlighted.length > 0) {
    using budget = index.newBudget()
    const highlighter = new Highlighter(request.highlighting, index.definition, budget)
    for (const [fields, rarities] of highlighted) yield* highlighter.apply(fields, rarities)
  }
  return { total, hits: hits.reverse() }
}

/**
 * Calls `load` for the matches in the scope's window, the last first, and returns the number of all matches.
 * `load` returns how many bytes it keeps.
 */
export function* bestMatches(
  index: Index,
  ranking: Ranking,
  visibility: Visibility,
  { offset, count, tally, profile }: Scope,
  load: (kept: Kept, document: Source, highest: number) => number,
): Steps<number> {
  const query = profile?.watch(ranking.query) ?? ranking.query
  using budget = index.newBudget()
  budget.take(ranking.bytes)
  using run = new Run(index, query, visibility, budget)
  yield* metered(profile, PLANNING, run.begin())
  const isAll = query.root.is === 'all' && query.nearest === null && visibility.includesAll
  if (count === 0 && isAll && !tally) return index.store.documents.size
  const top = new TopCollector<Rank>(count === 0 ? 0 : offset + count, orderOf(ranking))
  const isScored = ranking.withScores || ranking.sortBy === null
  const sortKeyOf = sortKeyReader(run, ranking)
  const rank: Rank = { score: 0, distance: 0, sortKey: null, serial: 0 }
  let [total, highest] = [0, 0]
  const visit = (entry: Entry): void => {
    total++
    tally?.(entry.key, 1)
    if (count === 0) return
    const { plan } = run
    rank.score = isScored ? plan.score(entry) : 0
    rank.distance = query.nearest === null ? 0 : plan.distances[query.nearest.slot]!
    rank.sortKey = sortKeyOf(entry)
    rank.serial = entry.written
    if (rank.score > highest) highest = rank.score
    if (!top.wants(rank)) return
    const explanation = ranking.explains ? plan.explain(entry) : null
    const kept = { ...rank, explanation, match: new Match(run, entry, rank.score) }
    const displaced = top.add(kept) as Kept | undefined
    budget.take(bytesOfKept(kept) - (displaced === undefined ? 0 : bytesOfKept(displaced)))
  }
  yield* metered(profile, 'Index', run.each(visit))
  profile?.count(total)
  const loadOne = (kept: Kept): number => {
    const source = kept.match.open()
    const size = source === null ? 0 : load(kept, source, highest)
    if (source === null) {
      total--
      tally?.(kept.match.key, -1)
    } else profile?.count(1)
    budget.take(size)
    return size
  }
  yield* metered(profile, 'Loader', drain(run, top, offset, loadOne))
  return total
}

function* drain(
  { index, pace }: Run,
  top: TopCollector<Rank>,
  left: number,
  load: (kept: Kept) => number,
): Steps<void> {
  while (top.size > left)
    if (pace.isDue(LOAD_WORK + load(top.pop() as Kept) / BYTES_PER_UNIT)) yield* index.pause()
}

function bytesOfKept({ match, sortKey, explanation }: Kept): number {
  return match.bytes + bytesOf(explanation) + (typeof sortKey === 'string' ? sortKey.length : 0)
}

/** Numbers are in the entry. Texts are read from the key, so SORTABLE takes no memory. */
function sortKeyReader(run: Run, { sortBy, query }: Ranking): (entry: Entry) => SortKey {
  const { index, pace } = run
  if (sortBy === null) return () => null
  const { field, name } = sortBy
  if (field === null) return () => orNull(run.plan.distances[query.distances.indexOf(name)]!)
  const { flags, number, type } = field
  // As in Redis, an array counts as its JSON text before dialect 3, unless the field is sortable.
  const isByText = field.jsonPath !== null && query.options.dialect < 3 && !flags.has('SORTABLE')
  if (type === 'NUMERIC' && !flags.has('NOINDEX') && !(isByText && index.store.fieldsWithArrays.has(number)))
    return entry =>
      entry.start(number) < entry.end(number) ? numberAt(entry.words, entry.start(number)) : null
  const read = fieldReader(index.definition, name, isByText ? 'first' : 'array')
  const folds = isNormalised(field)
  return ({ key }) => {
    const value = index.source.open(key, index.definition) ? (plain(read(index.source)) ?? null) : null
    const text = String(value)
    pace.spend(LOAD_WORK + text.length / BYTES_PER_UNIT)
    if (type === 'NUMERIC' && typeof value === 'number') return value
    if (value === null || (type === 'NUMERIC' && !isByText)) return null
    return folds ? normalised(text) : text
  }
}

function orNull(n: number): number | null {
  return Number.isNaN(n) ? null : n
}
