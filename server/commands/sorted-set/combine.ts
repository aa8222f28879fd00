/**
 * ZUNION, ZINTER, ZDIFF, their STORE forms and ZINTERCARD. The result is built in a detached record, always
 * as a tree: a packed set would lose the sign of a score of -0, which Redis replies with. A small result is
 * packed when it is stored.
 */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import { SortedBuilder } from '../../values/sorted-set/sorted-builder.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { type } from '../../values/type-numbers.ts'
import { storeResult } from '../keys/store-result.ts'
import { readAtLeast, readLong } from '../long-argument.ts'
import { DIFF, INTER, UNION } from './operations.ts'
import { replyRange } from './reply-items.ts'
import { openSources, type Source } from './sources.ts'

const SUM = 0
const MIN = 1
const MAX = 2
/** The sum of the weights: every score counts as 1. */
const COUNT = 3

type Options = { aggregate: number; withScores: boolean; limit: number }

/** Positions of a command's arguments, and which options it has. */
type Form = { store: boolean; count: boolean; operation: number }

/** ZUNION, ZINTER, ZDIFF: reply with the result. */
export function combineCommand(ctx: ServerContext, args: Args, operation: number): void {
  const { reply } = ctx
  const options = read(ctx, args, 1, { store: false, count: false, operation })
  if (options === null) return
  const result = combine(ctx, args, 0, operation, options.aggregate).finish()
  replyRange(reply, result, 0, result.length(), false, options.withScores)
  ctx.server.keyspace.detached.discard()
}

/** ZUNIONSTORE and its relatives: store the result under the key at argument 1. */
export function storeCommand(ctx: ServerContext, args: Args, operation: number, event: string): void {
  const options = read(ctx, args, 2, { store: true, count: false, operation })
  if (options === null) return
  const builder = combine(ctx, args, 1, operation, options.aggregate)
  const result = builder.finish()
  if (options.aggregate === COUNT) logResult(ctx, args, result)
  if (result.length() > 0) result.pack(builder.longest)
  storeResult(ctx, args, 1, result.length(), 'z', event)
}

/** Replicas get the members of the result, because only Redis 8.8 knows AGGREGATE COUNT. */
function logResult(ctx: ServerContext, args: Args, result: SortedSets): void {
  ctx.logAs('DEL')?.arg(args, 1)
  const log = result.length() === 0 ? null : ctx.logAs('ZADD')?.arg(args, 1)
  if (!log) return
  for (let p = result.walk(0); p >= 0; p = result.walk(p)) {
    const { bytes, off, len } = result.element
    log.number(result.score).bytes(bytes, off, len)
  }
}

/** ZINTERCARD: replies with the size of the intersection. */
export function countCommand(ctx: ServerContext, args: Args): void {
  const options = read(ctx, args, 1, { store: false, count: true, operation: INTER })
  if (options === null) return
  const limit = options.limit === 0 ? Infinity : options.limit
  sortByLength(sources)
  const first = sources[0]!
  let count = 0
  for (let p = first.walk(0); p >= 0 && count < limit; p = first.walk(p)) {
    if (inAll(sources)) count++
  }
  ctx.reply.integer(count)
}

/** The sources of the running command. */
let sources: Source[] = []

/**
 * Parses the arguments, beginning with the number of keys at `at`, and opens the keys; null after an error
 * reply.
 */
function read(ctx: ServerContext, args: Args, at: number, form: Form): Options | null {
  const count = readLong(ctx, args, at)
  if (Number.isNaN(count)) return null
  if (count < 1) {
    return refuse(ctx, `ERR at least 1 input key is needed for '${lowerCase(args.text(0))}' command`)
  }
  if (count > args.argc - at - 1) return refuse(ctx, errors.syntax)
  const opened = openSources(ctx, args, at + 1, count)
  if (opened === null) return null
  sources = opened
  return readOptions(ctx, args, at + 1 + count, form)
}

function readOptions(ctx: ServerContext, args: Args, from: number, form: Form): Options | null {
  const options = { aggregate: SUM, withScores: false, limit: 0 }
  const weighs = form.operation !== DIFF && !form.count
  for (let i = from; i < args.argc; i++) {
    const left = args.argc - i
    if (weighs && left > sources.length && args.is(i, 'WEIGHTS')) {
      if (!readWeights(ctx, args, i + 1)) return null
      i += sources.length
    } else if (weighs && left >= 2 && args.is(i, 'AGGREGATE')) {
      options.aggregate = aggregateAt(args, ++i)
      if (options.aggregate < 0) return refuse(ctx, errors.syntax)
    } else if (!form.store && !form.count && args.is(i, 'WITHSCORES')) options.withScores = true
    else if (form.count && left >= 2 && args.is(i, 'LIMIT')) {
      options.limit = readAtLeast(ctx, args, ++i, 0, "ERR LIMIT can't be negative")
      if (Number.isNaN(options.limit)) return null
    } else return refuse(ctx, errors.syntax)
  }
  return options
}

function readWeights(ctx: ServerContext, args: Args, from: number): boolean {
  for (let k = 0; k < sources.length; k++) {
    const weight = args.double(from + k)
    if (Number.isNaN(weight)) {
      ctx.reply.error('ERR weight value is not a float')
      return false
    }
    sources[k]!.weight = weight
  }
  return true
}

function aggregateAt(args: Args, i: number): number {
  if (args.is(i, 'SUM')) return SUM
  if (args.is(i, 'MIN')) return MIN
  if (args.is(i, 'COUNT')) return COUNT
  return args.is(i, 'MAX') ? MAX : -1
}

function refuse(ctx: ServerContext, error: string): null {
  ctx.reply.error(error)
  return null
}

// Combining
// ---------------------------------------------------------------------------------------------------------

/** Collects the result; `dest` is the argument of the key it will be stored under, if any. */
function combine(
  ctx: ServerContext,
  args: Args,
  dest: number,
  operation: number,
  aggregate: number,
): SortedBuilder {
  // Redis's order, because it affects the rounding of sums.
  if (operation !== DIFF) sortByLength(sources)
  const { detached, others } = ctx.server.keyspace
  detached.begin(type.zset, args.buf, args.off[dest]!, args.len[dest]!, -1, LP_EMPTY)
  const result = new SortedBuilder(others.zsets, detached, operation === UNION ? sources.at(-1)!.length : 0)
  if (operation === DIFF) subtract(sources, result)
  else if (operation === UNION) unite(sources, aggregate, result)
  else intersect(sources, aggregate, result)
  return result
}

function sortByLength(from: Source[]): void {
  if (from.length > 2 || from[0]!.length > from.at(-1)!.length) from.sort((a, b) => a.length - b.length)
}

function unite(from: Source[], aggregate: number, result: SortedBuilder): void {
  for (const source of from) {
    for (let p = source.walk(0); p >= 0; p = source.walk(p)) {
      const { bytes, off, len } = source.element
      const score = weighed(source, aggregate)
      if (!result.add(bytes, off, len, score)) result.score = joined(result.score, score, aggregate)
    }
  }
}

function intersect(from: Source[], aggregate: number, result: SortedBuilder): void {
  const first = from[0]!
  for (let p = first.walk(0); p >= 0; p = first.walk(p)) {
    let score = weighed(first, aggregate)
    let k = 1
    for (; k < from.length; k++) {
      const other = from[k]!
      if (!other.find(first.element)) break
      score = joined(score, aggregate === COUNT ? other.weight : other.score * other.weight, aggregate)
    }
    if (k === from.length) put(first, score, result)
  }
}

function subtract(from: Source[], result: SortedBuilder): void {
  const first = from[0]!
  for (let p = first.walk(0); p >= 0; p = first.walk(p)) {
    let k = 1
    while (k < from.length && !from[k]!.find(first.element)) k++
    if (k === from.length) put(first, first.score, result)
  }
}

/** Adds the current member of a source, which no source contains twice. */
function put(source: Source, score: number, result: SortedBuilder): void {
  const { bytes, off, len } = source.element
  result.add(bytes, off, len, score)
}

/** Whether all other sources have the current member of the first. */
function inAll(from: Source[]): boolean {
  for (let k = 1; k < from.length; k++) if (!from[k]!.find(from[0]!.element)) return false
  return true
}

/** The score times the source's weight; 0 times infinity counts as 0. */
function weighed(source: Source, aggregate: number): number {
  if (aggregate === COUNT) return source.weight
  const score = source.weight * source.score
  return Number.isNaN(score) ? 0 : score
}

function joined(a: number, b: number, aggregate: number): number {
  if (aggregate === SUM || aggregate === COUNT) {
    const sum = a + b
    // The sum of infinity and -infinity counts as 0.
    return Number.isNaN(sum) ? 0 : sum
  }
  if (aggregate === MIN) return b < a ? b : a
  return b > a ? b : a
}
