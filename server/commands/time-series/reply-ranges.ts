/** TS.MRANGE and TS.MREVRANGE. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { PIECE_ELEMENTS } from '../../engine/replies/large-replies.ts'
import type { Found } from '../../search/cluster/series-query.ts'
import type { Aggregate } from '../../values/time-series/aggregator.ts'
import { refusal } from '../../values/time-series/limits.ts'
import { type Query, widthOf } from '../../values/time-series/query.ts'
import { readRange } from '../../values/time-series/range.ts'
import { reduce } from '../../values/time-series/reduce.ts'
import { Rows } from '../../values/time-series/rows.ts'
import type { Series } from '../../values/time-series/series.ts'
import { readMatchers, readShown, type Shown, shownLabels } from './label-options.ts'
import { foundHere, type LabelQuery } from './label-query.ts'
import type { Matching } from './matching.ts'
import { readQuery } from './query-options.ts'
import { replySections, result, type Section, SectionWriter, writeLabels } from './replies.ts'
import { find, wrongArity } from './series-command.ts'
import { aggregateNamed } from './span-options.ts'

interface Grouping {
  readonly label: string
  readonly reducer: Aggregate
}

interface Request {
  readonly query: Query
  readonly shown: Shown
  readonly found: Found
}

/** The rows of one group's series. */
const members = new Rows()

export function readRanges(args: Args, isReversed: boolean): LabelQuery {
  const query = readQuery(args, 1, isReversed)
  const filter = find(args, 'FILTER', 3)
  if (filter < 0) throw refusal('missing FILTER argument')
  const shown = readShown(args, 3)
  const groupBy = find(args, 'GROUPBY', 3)
  if (groupBy >= 0 && groupBy < filter) throw refusal('GROUPBY should always come after filter')
  const last = (groupBy < 0 ? args.argc : groupBy) - 1
  const exclusion = find(args, 'EXCLUDEEMPTY', 3)
  const excludesEmpty = exclusion >= 0 && exclusion !== groupBy + 1
  if (excludesEmpty && groupBy >= 0) throw refusal('EXCLUDEEMPTY is not allowed with GROUPBY')
  const end = exclusion === last ? last : last + 1
  if (end === filter + 1) throw refusal('missing labels for filter argument')
  const matchers = readMatchers(args, filter + 1, end)
  const grouping = groupBy < 0 ? null : readGrouping(args, groupBy, query)
  const isLatest = find(args, 'LATEST', 3) >= 0
  // The direction and the count apply to a group, not to its series.
  const asked = grouping === null ? query : { ...query, isReversed: false, count: Number.POSITIVE_INFINITY }
  function collect(matching: Matching, index: number, rows: Rows): Series {
    const series = matching.read(index)
    readRange(series, asked, isLatest ? matching.latest(index, series) : null, rows)
    return series
  }
  function sectionsOf(found: Found, resp3: boolean): Section[] {
    const request = { query, shown, found }
    result.clear()
    return grouping === null ? eachSeries(request, excludesEmpty) : eachGroup(request, grouping, resp3)
  }
  return {
    matchers,
    ifDenied: 'refuse',
    needsLabels: shown.length > 0 || grouping !== null,
    collect,
    reply(ctx, matching) {
      const sections = sectionsOf(foundHere(matching, collect), ctx.reply.resp3)
      writeCount(ctx.reply, sections)
      replySections(ctx, sections, widthOf(query))
    },
    answer(found, resp3) {
      const sections = sectionsOf(found, resp3)
      const writer = new SectionWriter(result.take(), sections, widthOf(query))
      result.clear()
      let pieces = 0
      return reply => {
        if (pieces++ === 0) writeCount(reply, sections)
        return writer.write(reply, PIECE_ELEMENTS)
      }
    },
  }
}

function writeCount(reply: ReplyWriter, { length }: readonly Section[]): void {
  if (reply.resp3) reply.map(length)
  else reply.array(length)
}

function readGrouping(args: Args, at: number, query: Query): Grouping {
  if (args.argc !== at + 4 || !args.is(at + 2, 'REDUCE')) throw wrongArity(args)
  const reducer = aggregateNamed(args.keyword(at + 3))
  if (reducer === undefined || reducer === 'first' || reducer === 'last' || reducer === 'twa')
    throw refusal('Invalid reducer type')
  if (widthOf(query) > 2) throw refusal('GROUPBY is not allowed when multiple aggregators are specified')
  return { label: args.text(at + 1), reducer }
}

function eachSeries({ query, shown, found }: Request, excludesEmpty: boolean): Section[] {
  const lists = { aggregators: query.aggregation?.aggregates ?? [] }
  return found.keys.flatMap((key, index) => {
    const before = result.length
    const labels = shownLabels(shown, found.collect(index, result))
    return excludesEmpty && result.length === before ? [] : section(key, labels, lists)
  })
}

function eachGroup(
  { query, shown, found }: Request,
  { label, reducer }: Grouping,
  resp3: boolean,
): Section[] {
  const groups = Map.groupBy(found.keys.keys(), index => labelValue(found.read(index).labels, label))
  const values = [...groups.keys()].filter(value => value !== null).sort()
  return values.map(value => {
    const indexes = groups.get(value)!
    const bounds = [0]
    members.clear()
    for (const index of indexes) {
      found.collect(index, members)
      bounds.push(members.length)
    }
    reduce(members.numbers, bounds, reducer, query, result)
    members.clear()
    const sources = indexes.map(index => found.keys[index]!)
    const origin = resp3 && shown === 'all' ? [] : ['__reducer__', reducer, '__source__', sources.join(',')]
    const labels = shownLabels(shown, { labels: [label, value, ...origin] })
    return section(`${label}=${value}`, labels, { reducers: [reducer], sources })
  })
}

function labelValue(labels: readonly string[], name: string): string | null {
  for (let i = 0; i < labels.length; i += 2) if (labels[i] === name) return labels[i + 1]!
  return null
}

/** For the rows that `result` has got last. Only RESP3 has the `lists`. */
function section(
  name: string,
  labels: readonly (string | null)[],
  lists: Record<string, readonly string[]>,
): Section {
  function writeHead(reply: ReplyWriter): void {
    if (!reply.resp3) reply.array(3)
    reply.bulkText(name)
    const named = reply.resp3 ? Object.entries(lists) : []
    if (reply.resp3) reply.array(2 + named.length)
    writeLabels(reply, labels)
    for (const [title, texts] of named) {
      reply.map(1)
      reply.bulkText(title)
      reply.array(texts.length)
      for (const text of texts) reply.bulkText(text)
    }
  }
  return { end: result.length, writeHead }
}
