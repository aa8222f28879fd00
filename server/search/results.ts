/**
 * Finds the results of FT.SEARCH on this node, as plain data that can be merged with those of other shards.
 */
import { formatDoubleG } from '../../shared/bytes/double.ts'
import { partOf } from './aggregate/value.ts'
import type { Index } from './index/index.ts'
import { BYTES_PER_FIELD, checkContent, type Source } from './index/source.ts'
import { Match, Run } from './query/matches.ts'
import type { SearchRequest, Window } from './request.ts'
import type { Steps } from './steps.ts'
import { type Entry, numberAt } from './storage/entry.ts'
import { folded } from './text/unicode.ts'
import { TopCollector } from './top-collector.ts'
import type { Visibility } from './visibility.ts'
import { numberOf } from './words.ts'

/** Texts are sorted by this many bytes. */
const SORT_KEY_BYTES = 256
/** In units of `Pace`: finding a key, and this many bytes of what is read from it. */
const LOAD_WORK = 8
const BYTES_PER_UNIT = 256
const DISTANCE_DIGITS = 12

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
}

export interface SearchResult {
  readonly total: number
  readonly hits: readonly Hit[]
}

/** Without SORTBY: the best score first, then the nearest, then the oldest. What lacks a sort key is last. */
export function orderOf({ sortBy }: SearchRequest): (a: Rank, b: Rank) => number {
  if (sortBy === null) return (a, b) => b.score - a.score || a.distance - b.distance || a.serial - b.serial
  const sign = sortBy.isDescending ? -1 : 1
  return (a, b) => {
    if (a.sortKey === b.sortKey) return sign * (a.serial - b.serial)
    if (a.sortKey === null || b.sortKey === null) return a.sortKey === null ? 1 : -1
    return a.sortKey < b.sortKey ? -sign : sign
  }
}

/** `tally` hears of each match with 1, and with -1 if it is gone when its fields are read. */
export function* searchLocally(
  index: Index,
  request: SearchRequest,
  visibility: Visibility,
  { offset, count }: Window = request,
  tally: ((key: string, change: 1 | -1) => void) | null = null,
): Steps<SearchResult> {
  const { query } = request
  using budget = index.newBudget()
  budget.take(request.bytes)
  const run = yield* Run.begin(index, query, visibility, budget)
  const { plan } = run
  if (
    count === 0 &&
    query.root.is === 'all' &&
    query.nearest === null &&
    visibility.includesAll &&
    tally === null
  ) {
    return { total: index.store.documents.size, hits: [] }
  }
  const top = new TopCollector<Rank & { match?: Match }>(count === 0 ? 0 : offset + count, orderOf(request))
  const isScored = request.withScores || request.sortBy === null
  const rank: Rank = { score: 0, distance: 0, sortKey: null, serial: 0 }
  let total = 0
  yield* run.each(entry => {
    total++
    tally?.(entry.key, 1)
    if (count === 0) return
    rank.score = isScored ? plan.score(entry) : 0
    rank.distance = query.nearest === null ? 0 : plan.distances[query.nearest.slot]!
    rank.sortKey = sortKeyOf(run, request, entry)
    rank.serial = entry.serial
    if (!top.wants(rank)) return
    const kept = { ...rank, match: new Match(run, entry, rank.score) }
    const displaced = top.add(kept)
    budget.take(bytesOfKept(kept) - (displaced === undefined ? 0 : bytesOfKept(displaced)))
  })
  const hits: Hit[] = []
  while (top.size > offset) {
    const { match, ...ranked } = top.pop()
    const source = match!.open()
    if (source === null) {
      total--
      tally?.(match!.key, -1)
    }
    const fields = source === null || !request.hasContent ? [] : fieldsOf(request, match!, source)
    const size = fields.reduce((sum, [name, value]) => sum + name.length + value.length + BYTES_PER_FIELD, 0)
    budget.take(size)
    if (source !== null) hits.push({ ...ranked, key: match!.key, fields })
    if (plan.pace.isDue(LOAD_WORK + size / BYTES_PER_UNIT)) yield* index.pause()
  }
  return { total, hits: hits.reverse() }
}

function bytesOfKept({ match, sortKey }: Rank & { match?: Match }): number {
  return match!.bytes + (typeof sortKey === 'string' ? sortKey.length : 0)
}

/** Numbers are in the entry. Texts are read from the key, so SORTABLE takes no memory. */
function sortKeyOf({ index, plan }: Run, { sortBy, query }: SearchRequest, entry: Entry): SortKey {
  if (sortBy === null) return null
  const { field, name } = sortBy
  if (field === null) return orNull(plan.distances[query.distances.indexOf(name)]!)
  const { flags, number, type } = field
  if (type === 'NUMERIC' && !flags.has('NOINDEX')) {
    return entry.start(number) < entry.end(number) ? numberAt(entry.words, entry.start(number)) : null
  }
  const text = index.source.open(entry.key, index.definition) ? index.source.valueAt(field) : null
  plan.pace.spend(LOAD_WORK + (text?.length ?? 0) / BYTES_PER_UNIT)
  if (text === null) return null
  if (type === 'NUMERIC') return orNull(numberOf(text))
  const start = text.length > SORT_KEY_BYTES ? partOf(text, 0, SORT_KEY_BYTES) : text
  return flags.has('SORTABLE') && !flags.has('UNF') ? folded(start) : start
}

function orNull(n: number): number | null {
  return Number.isNaN(n) ? null : n
}

/** As in Redis, distances and the field that is sorted by come first, unless RETURN lists others. */
function fieldsOf(
  { query, returned, sortBy, asArrays }: SearchRequest,
  match: Match,
  source: Source,
): [string, string][] {
  const fields = new Map<string, string>()
  let bytes = 0
  const add = (name: string, as: string): void => {
    const distance = match.distances[query.distances.indexOf(name)]
    if (distance !== undefined && Number.isNaN(distance)) return
    const value =
      distance === undefined ? source.field(name, asArrays) : formatDoubleG(distance, DISTANCE_DIGITS)
    checkContent((bytes += value?.length ?? 0))
    if (value !== null) fields.set(as, value)
  }
  const first = sortBy === null ? query.distances : [...query.distances, sortBy.name]
  if (returned === null) {
    if (first.length === 0) return source.all(asArrays)
    for (const name of first) add(name, name)
    for (const [name, value] of source.all(asArrays)) if (!fields.has(name)) fields.set(name, value)
  } else {
    for (const name of first)
      if (returned.some(each => each.name === name && each.as === name)) add(name, name)
    for (const { name, as } of returned) if (!fields.has(as)) add(name, as)
  }
  return [...fields]
}
