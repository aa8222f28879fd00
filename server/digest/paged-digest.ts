/**
 * What counts of a paged value: the items that it is saved as. Two types save more than their contents: a
 * vector set its graph, and a time series the way in which its samples are packed.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Blocks } from '../values/paged/blocks.ts'
import { kind } from '../values/paged/kinds.ts'
import { NO_KEY } from '../values/paged/paged-type.ts'
import { typeOfBlocks } from '../values/paged/paged-types.ts'
import { Samples } from '../values/time-series/samples.ts'
import { Series } from '../values/time-series/series.ts'
import { saveLabelsAndRules } from '../values/time-series/series-type.ts'
import { VectorSet } from '../values/vector-set/vector-set.ts'
import { type Hasher, Sum } from './hasher.ts'

/** Yields after each piece; `spare` is free for others then. */
export function digestBlocks(blocks: Blocks, out: Hasher, spare: Hasher): Iterable<void> {
  out.integer(blocks.kind)
  if (blocks.kind === kind.vectorSet) return digestVectors(new VectorSet(blocks), out, spare)
  if (blocks.kind === kind.timeSeries) return digestSeries(new Series(blocks).open(), out)
  return typeOfBlocks(blocks).save(blocks, out, NO_KEY)
}

function* digestVectors(set: VectorSet, out: Hasher, one: Hasher): Generator<void> {
  const { dimensions, size, projection, elements } = set
  for (const n of [dimensions, set.quantization.number, set.m]) out.integer(n)
  for (let row = 0; projection !== null && row < dimensions; row++) {
    out.string(projection.row(row))
    yield
  }
  const sum = new Sum()
  const addBytes = (at: number, length: number): void => one.string(elements.bytes, at, length)
  for (let node = 0; node < size; node++) {
    const element = set.elementOf(node)
    addBytes(elements.nameAt(element), elements.nameLength(element))
    addBytes(elements.attributesAt(element), elements.attributesLength(element))
    const { bytes, norm, range } = set.stored(element)
    one.string(bytes)
    one.double(Math.fround(norm))
    one.double(Math.fround(range))
    sum.add(one.finish())
    yield
  }
  out.words(sum.high, sum.low)
}

function* digestSeries(series: Series, out: Hasher): Generator<void> {
  const { chunks, rules, settings } = series
  for (const n of [settings.retention, settings.ignoredInterval, settings.ignoredChange]) out.double(n)
  out.string(latin1Bytes(settings.policy ?? ''))
  if (rules.source !== null) out.string(latin1Bytes(rules.source))
  saveLabelsAndRules(series, out)
  // Older samples are hidden, and go with their chunk.
  const from = settings.retention === 0 ? 0 : Math.max(0, series.lastTime - settings.retention)
  const samples = new Samples()
  for (let index = 0; index < chunks.length; index++) {
    chunks.at(index).read(from, Number.POSITIVE_INFINITY, samples)
    for (let i = 0; i < samples.count; i++) {
      out.double(samples.times[i]!)
      out.double(samples.values[i]!)
    }
    yield
  }
}
