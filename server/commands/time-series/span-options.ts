/** The arguments that queries share with TS.DEL and TS.CREATERULE. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { AGGREGATES, type Aggregate } from '../../values/time-series/aggregator.ts'
import { refusal, TIME_MAX } from '../../values/time-series/limits.ts'
import type { Aggregation } from '../../values/time-series/query.ts'
import { integerAt, spanAt } from './series-command.ts'

const AGGREGATES_MAX = 16
/** Longer than any valid list. */
const AGGREGATES_TEXT_MAX = 1024

/** The two times from argument `at` on. A range that begins after the last possible timestamp is empty. */
export function readSpan(args: Args, at: number): { from: number; to: number } {
  const from = args.is(at, '-') ? 0 : Math.min(integerAt(args, at), TIME_MAX + 1)
  if (!(from >= 0)) throw refusal('wrong fromTimestamp')
  const to = args.is(at + 1, '+') ? TIME_MAX : spanAt(args, at + 1)
  if (!(to >= 0)) throw refusal('wrong toTimestamp')
  return { from, to }
}

export function aggregateNamed(name: string): Aggregate | undefined {
  return AGGREGATES[(AGGREGATES as readonly string[]).indexOf(lowerCase(name))]
}

/** The two arguments after the word AGGREGATION, which is at `at`. */
export function readBuckets(args: Args, at: number): Pick<Aggregation, 'aggregates' | 'duration'> {
  const duration = spanAt(args, at + 2)
  if (Number.isNaN(duration)) throw refusal("Couldn't parse AGGREGATION")
  const aggregates = readAggregates(args, at + 1)
  if (duration <= 0) throw refusal('bucketDuration must be greater than zero')
  return { aggregates, duration }
}

/** An argument that lists aggregators, with commas between. */
export function readAggregates(args: Args, at: number): Aggregate[] {
  const names = args.text(at, AGGREGATES_TEXT_MAX).split(',')
  return names.map((name, index) => {
    if (name === '' && names.length > 1) throw refusal('Empty aggregation type in list')
    if (index === AGGREGATES_MAX) throw refusal('Too many aggregation types')
    const aggregate = aggregateNamed(name)
    if (aggregate === undefined) throw refusal('Unknown aggregation type')
    return aggregate
  })
}
