/** The arguments of a query of a range of time. */
import type { Args } from '../../../shared/resp/args.ts'
import { refusal, TIME_MAX } from '../../values/time-series/limits.ts'
import type { Aggregation, Query } from '../../values/time-series/query.ts'
import { doubleAt, find, integerAt, wrongArity } from './series-command.ts'
import { readBuckets, readSpan } from './span-options.ts'

const TIMES_MAX = 128

/** The two times from argument `at` on, and the options after them. */
export function readQuery(args: Args, at: number, isReversed: boolean): Query {
  const { from, to } = readSpan(args, at)
  const count = readCount(args, at + 2)
  const aggregation = readAggregation(args, at, from, to)
  const values = readValues(args, find(args, 'FILTER_BY_VALUE', at + 2))
  const times = readTimes(args, find(args, 'FILTER_BY_TS', at + 2))
  return { from, to, isReversed, count, times, values, aggregation }
}

function readCount(args: Args, from: number): number {
  let at = find(args, 'COUNT', from)
  // It is also the name of an aggregator.
  while (at >= 0 && (args.is(at - 1, 'AGGREGATION') || args.is(at - 1, 'REDUCE')))
    at = find(args, 'COUNT', at + 1)
  if (at < 0) return Number.POSITIVE_INFINITY
  if (at + 1 === args.argc) throw refusal('COUNT argument is missing')
  const count = integerAt(args, at + 1)
  if (Number.isNaN(count)) throw refusal("Couldn't parse COUNT")
  if (count < 1) throw refusal('Invalid COUNT value')
  return count
}

function readAggregation(args: Args, spanIndex: number, from: number, to: number): Aggregation | null {
  const options = spanIndex + 2
  const at = find(args, 'AGGREGATION', options)
  if (at < 0) {
    if (readAlignment(args, options) !== null)
      throw refusal('ALIGN parameter can only be used with AGGREGATION')
    return null
  }
  const { aggregates, duration } = readBuckets(args, at)
  const empty = find(args, 'EMPTY', options)
  if (empty >= 0 && empty !== at + 3 && empty !== at + 5)
    throw refusal('EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag')
  const shift = Math.floor(duration * readPosition(args, find(args, 'BUCKETTIMESTAMP', options), at))
  const edge = readAlignment(args, options) ?? 0
  if ((edge === 'start' && args.is(spanIndex, '-')) || (edge === 'end' && args.is(spanIndex + 1, '+')))
    throw refusal(`${edge} alignment can only be used with explicit ${edge} timestamp`)
  const alignment = edge === 'start' ? from : edge === 'end' ? to : edge
  return { aggregates, duration, alignment, shift, hasEmpty: empty >= 0 }
}

/** Where in its bucket a row's time is, from 0 to 1. */
function readPosition(args: Args, at: number, aggregation: number): number {
  if (at < 0) return 0
  if (at !== aggregation + 3 && at !== aggregation + 4)
    throw refusal('BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag')
  if (at + 1 === args.argc) throw wrongArity(args)
  if (args.is(at + 1, 'MID') || args.is(at + 1, '~')) return 0.5
  const edge = edgeAt(args, at + 1)
  if (edge === null) throw refusal('unknown BUCKETTIMESTAMP parameter')
  return edge === 'start' ? 0 : 1
}

function readAlignment(args: Args, options: number): 'start' | 'end' | number | null {
  const at = find(args, 'ALIGN', options)
  if (at < 0) return null
  if (at + 1 === args.argc) throw wrongArity(args)
  const time = integerAt(args, at + 1)
  const alignment = time >= 0 && time <= TIME_MAX ? time : edgeAt(args, at + 1)
  if (alignment === null) throw refusal('unknown ALIGN parameter')
  return alignment
}

function edgeAt(args: Args, i: number): 'start' | 'end' | null {
  if (args.is(i, 'START') || args.is(i, '-')) return 'start'
  return args.is(i, 'END') || args.is(i, '+') ? 'end' : null
}

function readValues(args: Args, at: number): Query['values'] {
  if (at < 0) return null
  if (at + 2 >= args.argc) throw refusal('FILTER_BY_VALUE one or more arguments are missing')
  const [min, max] = [doubleAt(args, at + 1), doubleAt(args, at + 2)]
  if (Number.isNaN(min)) throw refusal("Couldn't parse MIN")
  if (Number.isNaN(max)) throw refusal("Couldn't parse MAX")
  return { min, max }
}

function readTimes(args: Args, at: number): Query['times'] {
  if (at < 0) return null
  const times = new Set<number>()
  for (let i = at + 1; integerAt(args, i) >= 0; i++) {
    if (i - at > TIMES_MAX) throw refusal(`FILTER_BY_TS takes at most ${TIMES_MAX} timestamps`)
    times.add(integerAt(args, i))
  }
  if (times.size === 0) throw refusal('FILTER_BY_TS one or more arguments are missing')
  return times
}
