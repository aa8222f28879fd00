/**
 * Keeps the destinations of a series' rules up to date. A rule has one open bucket, that of the source's last
 * sample, which is written to the destination when a sample for a later bucket arrives. After a change in an
 * earlier bucket, that one is computed again from the source.
 */
import { Aggregator } from './aggregator.ts'
import { Reader, sampleBefore, sampleFrom } from './reader.ts'
import { NO_BUCKET, type Rule } from './rules.ts'
import { type Sample, Samples } from './samples.ts'
import type { Series } from './series.ts'

/** The way from a source to the destinations of its rules. */
export interface Destinations {
  /** Opens the destination of a rule for changes; null if it is gone. */
  open(source: Series, index: number): Series | null
  /** The destination opened last has changed; `isAppended`: by a bucket that has just been completed. */
  changed(isAppended: boolean): void
}

const one = new Samples()
const reader = new Reader()
const closed = new Aggregator()

/** The source has got a new last sample. */
export function afterAppend(source: Series, time: number, value: number, destinations: Destinations): void {
  const { rules } = source
  for (let index = 0, count = rules.length; index < count; index++) {
    const rule = rules.at(index)
    const { aggregator, start } = rule
    const bucket = start > 0 && time < start + rule.duration ? start : rule.bucketOf(time)
    if (Math.max(bucket, 0) > start) {
      if (start !== NO_BUCKET && aggregator.hasSamples) {
        aggregator.follow(time, value)
        complete(destinations.open(source, index), start, aggregator.result, destinations)
      }
      rule.start = Math.max(bucket, 0)
      aggregator.restart(rule.start, bucket + rule.duration)
    }
    aggregator.add(one.only(time, value), 0, 1)
    rules.store(index, rule)
  }
}

/** The destination's retention and IGNORE apply. */
function complete(destination: Series | null, time: number, value: number, destinations: Destinations): void {
  if (destination === null || time < destination.horizon || destination.ignores(time, value, 'last')) return
  destination.put(time, value, 'last')
  destinations.changed(true)
}

/** The source has got a sample that is not a new last one. */
export function afterInsert(source: Series, time: number, destinations: Destinations): void {
  const { rules, lastTime } = source
  for (let index = 0; index < rules.length; index++) {
    const rule = rules.at(index)
    if (time >= rule.bucketOf(lastTime)) rules.store(index, reopen(source, rule, lastTime))
    else {
      const destination = destinations.open(source, index)
      if (destination === null) continue
      removeBuckets(source, rule, time, time, destination)
      destinations.changed(false)
    }
  }
}

/** The source has lost its samples from one time to another. Its last one was at `lastTime`. */
export function afterRemove(
  source: Series,
  { from, to, lastTime }: { from: number; to: number; lastTime: number },
  destinations: Destinations,
): void {
  const { rules } = source
  for (let index = 0; index < rules.length; index++) {
    const rule = rules.at(index)
    const open = Math.max(rule.bucketOf(lastTime), 0)
    const reopens = source.samples > 0 && source.lastTime < open
    if (to >= open && source.samples > 0) reopen(source, rule, source.lastTime)
    else if (to >= open) close(rule)
    rules.store(index, rule)
    const destination = from < open || reopens ? destinations.open(source, index) : null
    if (destination === null) continue
    if (from < open) removeBuckets(source, rule, from, to < open ? to : rule.bucketOf(to) - 1, destination)
    if (reopens) destination.remove(rule.start, rule.start)
    destinations.changed(false)
  }
}

/** The open bucket of a rule as a sample; null if it has none. */
export function openBucket({ start, aggregator }: Rule): Sample | null {
  return start === NO_BUCKET || !aggregator.hasSamples ? null : { time: start, value: aggregator.result }
}

/** Removes the buckets of a span of time, except for those at its ends that still have samples. */
function removeBuckets(source: Series, rule: Rule, from: number, to: number, destination: Series): void {
  const first = rule.bucketOf(from)
  const last = rule.bucketOf(to)
  const keepsFirst = rewrite(source, rule, from, destination)
  const keepsLast = last === first ? keepsFirst : rewrite(source, rule, to, destination)
  destination.remove(keepsFirst ? first + rule.duration : first, keepsLast ? last - 1 : Math.max(last, 0))
}

/** Writes the closed bucket around a time again; false, and nothing changes, if it has no samples. */
function rewrite(source: Series, rule: Rule, time: number, destination: Series): boolean {
  const start = compute(source, rule, time, closed)
  return closed.hasSamples && destination.put(start, closed.result, 'last')
}

/** Makes the bucket around a time the open one. */
function reopen(source: Series, rule: Rule, time: number): Rule {
  rule.start = compute(source, rule, time, rule.aggregator)
  return rule
}

function close(rule: Rule): void {
  rule.start = NO_BUCKET
  rule.aggregator.reset()
}

/** Aggregates the bucket around a time, and returns its start. */
function compute(source: Series, rule: Rule, time: number, aggregator: Aggregator): number {
  const { aggregate } = rule.aggregator
  const end = rule.bucketOf(time) + rule.duration
  const start = Math.max(end - rule.duration, 0)
  aggregator.reset(aggregate).restart(start, end)
  const before = aggregate === 'twa' ? sampleBefore(source, start) : null
  if (before !== null) aggregator.precede(before.time, before.value)
  reader.open(source, start, end - 1, false)
  while (reader.next()) aggregator.add(reader.samples, 0, reader.samples.count)
  const after = aggregate === 'twa' && aggregator.hasSamples ? sampleFrom(source, end) : null
  if (after !== null) aggregator.follow(after.time, after.value)
  return start
}
