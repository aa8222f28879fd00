/**
 * The type of time series, and its items in RDB:
 *
 *   key, retention, chunk size, options, last time, last value, samples, policy, 0 or 1 and the source,
 *   the two limits of IGNORE (since version 8)
 *   a count, and each label: name, value
 *   a count, and each rule: destination, duration, alignment, aggregate, start of the open bucket, whether
 *     that has samples (since version 9), the state of the aggregator
 *   a count, and each chunk (`stored-chunk.ts`)
 *
 * Redis leaves source and rules out of DUMP. We keep them, because a slot moves as payloads; Redis reads
 * both.
 */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { kind } from '../paged/kinds.ts'
import type { ItemReader, ItemWriter, PagedType, Source } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { AGGREGATES, STORED } from './aggregator.ts'
import { PLAIN_SAMPLE_BYTES } from './chunk.ts'
import { POLICIES } from './duplicates.ts'
import { CHUNK_BYTES_MAX, LABELS_BYTES_MAX, TIME_MAX } from './limits.ts'
import { NO_BUCKET, Rule } from './rules.ts'
import { Series, type Settings } from './series.ts'
import { loadChunk, readChunk, saveChunk } from './stored-chunk.ts'

const WITH_NAN = 9
const WITH_IGNORE = 8
const OLDEST = 7

const PLAIN = 1
const COMPRESSED = 2
const STORED_NO_BUCKET = 2n ** 64n - 1n

export const seriesType: PagedType = {
  number: type.module,
  kind: kind.timeSeries,
  name: 'TSDB-TYPE',
  versions: [WITH_NAN, WITH_IGNORE, OLDEST],
  *save(blocks, out, key) {
    const series = new Series(blocks).open()
    const { chunks } = series
    out.string(key)
    saveHead(series, out)
    saveLabelsAndRules(series, out)
    out.integer(chunks.length)
    for (let index = 0; index < chunks.length; index++) {
      saveChunk(chunks.at(index), blocks, out)
      yield
    }
  },
  *load(source) {
    const { settings, sourceKey } = yield* source.take(items => readHead(source, items))
    const labels = yield* loadLabels(source)
    const rules: [string, Rule][] = []
    for (let left = yield* takeCount(source); left > 0; left--)
      rules.push(yield* source.take(items => [latin1(items.string()), readRule(source, items)]))
    const series = source.values.series.begin(source.owner, settings)
    series.labels = labels
    series.rules.source = sourceKey
    series.rules.destinations = rules.map(([destination]) => destination)
    for (const [index, [, rule]] of rules.entries()) series.rules.store(index, rule)
    yield* loadChunks(source, settings)
  },
}

function saveHead(series: Series, out: ItemWriter): void {
  const { settings } = series
  const { source } = series.rules
  out.integer(settings.retention)
  out.integer(settings.chunkBytes)
  out.integer(settings.isPlain ? PLAIN : COMPRESSED)
  out.integer(series.lastTime)
  out.double(series.lastValue)
  out.integer(series.samples)
  out.integer(POLICIES.indexOf(settings.policy))
  out.integer(source === null ? 0 : 1)
  if (source !== null) out.string(latin1Bytes(source))
  out.integer(settings.ignoredInterval)
  out.double(settings.ignoredChange)
}

export function saveLabelsAndRules({ labels, rules }: Series, out: ItemWriter): void {
  out.integer(labels.length / 2)
  for (const text of labels) out.string(latin1Bytes(text))
  out.integer(rules.length)
  for (const [index, destination] of rules.destinations.entries()) saveRule(destination, rules.at(index), out)
}

function readHead(source: Source, items: ItemReader): { settings: Settings; sourceKey: string | null } {
  items.string()
  const retention = readDuration(items)
  const chunkBytes = items.integer()
  const isPlain = (items.integer() & PLAIN) !== 0
  // The last sample and the number of samples follow from the chunks.
  items.integer()
  items.double()
  items.integer()
  const policy = POLICIES[items.integer()]
  const sourceKey = items.integer() === 0 ? null : latin1(items.string())
  const ignoredInterval = source.version < WITH_IGNORE ? 0 : readDuration(items)
  const ignoredChange = source.version < WITH_IGNORE ? 0 : items.double()
  const isSize = chunkBytes >= PLAIN_SAMPLE_BYTES && chunkBytes <= CHUNK_BYTES_MAX && chunkBytes % 8 === 0
  if (!isSize || policy === undefined || !(ignoredChange >= 0)) source.fail('its settings')
  return { settings: { retention, chunkBytes, isPlain, policy, ignoredInterval, ignoredChange }, sourceKey }
}

function readDuration(items: ItemReader): number {
  return Math.min(items.integer(), TIME_MAX)
}

function takeCount(source: Source): Generator<void, number> {
  return source.take(items => items.integer())
}

function* loadLabels(source: Source): Generator<void, string[]> {
  const labels: string[] = []
  let bytes = 0
  for (let left = 2 * (yield* takeCount(source)); left > 0; left--) {
    const text = yield* source.take(items => items.string())
    if (text.length === 0) source.fail('an empty label')
    if ((bytes += text.length) > LABELS_BYTES_MAX) source.fail(`labels of over ${LABELS_BYTES_MAX} bytes`)
    labels.push(latin1(text))
  }
  return labels
}

function saveRule(
  destination: string,
  { duration, alignment, start, aggregator }: Rule,
  out: ItemWriter,
): void {
  const { aggregate, state } = aggregator
  out.string(latin1Bytes(destination))
  out.integer(duration)
  out.integer(alignment)
  out.integer(AGGREGATES.indexOf(aggregate) + 1)
  out.integer(start === NO_BUCKET ? STORED_NO_BUCKET : start)
  for (const [i, item] of [...`i${STORED[aggregate]}`].entries()) {
    if (item === 'd') out.double(state[i]!)
    else out.integer(state[i]!)
  }
}

function readRule(source: Source, items: ItemReader): Rule {
  const rule = new Rule()
  rule.duration = readDuration(items)
  rule.alignment = items.integer()
  const aggregate = AGGREGATES[items.integer() - 1]
  const start = items.integer64()
  rule.start = start === STORED_NO_BUCKET ? NO_BUCKET : Number(start)
  if (aggregate === undefined || rule.duration === 0 || Math.max(rule.alignment, rule.start) > TIME_MAX)
    source.fail('a rule')
  const { state } = rule.aggregator.reset(aggregate)
  state[0] = source.version < WITH_NAN ? Number(rule.start !== NO_BUCKET) : Math.min(items.integer(), 1)
  for (const [i, item] of [...STORED[aggregate]].entries())
    state[1 + i] = item === 'd' ? items.double() : Math.min(items.integer(), 2 * TIME_MAX)
  return rule
}

function* loadChunks(source: Source, { isPlain, chunkBytes }: Settings): Generator<void> {
  const { blocks, series } = source.values
  const { chunks, chunk } = series
  const count = yield* takeCount(source)
  for (let n = 0, lastTime = -1; n < count; n++) {
    const stored = yield* source.take(items => readChunk(items, isPlain))
    // Only the chunk of an empty series matters: its size decides when the next one begins.
    if (stored.count === 0 && count > 1) continue
    blocks.openValue(source.owner)
    loadChunk(source, stored, series.open().chunk, lastTime)
    lastTime = chunk.end.time
    series.countSamples(stored.count)
    chunks.insert(chunks.length, chunk)
  }
  blocks.openValue(source.owner)
  if (series.open().chunks.length === 0) chunks.insert(0, chunk.create(chunkBytes))
}
