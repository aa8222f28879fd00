/** What the commands on t-digests share: finding a digest, and reading their numbers. */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { field } from '../../values/paged/fields.ts'
import type { Centroids } from '../../values/t-digest/centroids.ts'
import { COUNT, compressedList } from '../../values/t-digest/t-digest.ts'
import { tDigestType } from '../../values/t-digest/t-digest-type.ts'
import { BRIEF_COUNT } from '../brief.ts'
import { hasLimits } from '../has-limits.ts'
import { integerAt } from '../sketch/arguments.ts'
import { commandsOf, opened, Refusal, type SketchCommand } from '../sketch/sketch-command.ts'
import { checkWork } from '../work-limit.ts'

export const tDigestCommand: SketchCommand = commandsOf('tdigest')

export const OVERFLOW = 'ERR T-Digest: overflow detected'
export const WRONG_KEYWORD = 'ERR T-Digest: wrong keyword'
/** The work of a command grows with the compression. */
const COMPRESSION_MAX = 100_000
/** For a primary's stream, whose digest must fit one block. */
const LOGGED_COMPRESSION_MAX = 10_000_000
/** Work on a list of fewer centroids is brief. */
const BRIEF_CENTROIDS = 1024

const KEPT = new Float64Array(1024)

/** The digest that has just been looked up with this result. */
export function digestOf(ctx: ServerContext, ref: number): Blocks {
  return opened(ctx, ref, tDigestType, 'ERR T-Digest: key does not exist')
}

export function noteWork(ctx: ServerContext, args: Args, blocks: Blocks): void {
  ctx.brief = args.argc < BRIEF_COUNT && field(blocks, COUNT) < BRIEF_CENTROIDS
}

/** What estimates about the digest at argument 1 are made from. */
export function readList(ctx: ServerContext, args: Args): Centroids {
  const blocks = digestOf(ctx, ctx.db.read(args, 1))
  noteWork(ctx, args, blocks)
  const list = compressedList(blocks)
  checkWork(ctx, args, (args.argc - 2) * (list.count >> 3))
  return list
}

export function compressionAt(ctx: ServerContext, args: Args, i: number): number {
  const compression = integerAt(args, i, 'ERR T-Digest: error parsing compression parameter')
  if (compression <= 0)
    throw new Refusal('ERR T-Digest: compression parameter needs to be a positive integer')
  const most = hasLimits(ctx) ? COMPRESSION_MAX : LOGGED_COMPRESSION_MAX
  if (compression > most) throw new Refusal(`ERR T-Digest: compression parameter may be at most ${most}`)
  return compression
}

/** The arguments after the key, as `read` gives them; valid until the next call, and longer than they are. */
export function numbersOf(args: Args, read: (args: Args, i: number) => number): Float64Array {
  const numbers = args.argc <= KEPT.length ? KEPT : new Float64Array(args.argc)
  for (let i = 2; i < args.argc; i++) numbers[i - 2] = read(args, i)
  return numbers
}

/** Replies with an estimate for each argument after the key; NaN if the digest is empty. */
export function replyEstimates(
  ctx: ServerContext,
  args: Args,
  read: (args: Args, i: number) => number,
  estimate: (list: Centroids, n: number) => number,
): void {
  const list = readList(ctx, args)
  const numbers = numbersOf(args, read)
  ctx.reply.array(args.argc - 2)
  for (let i = 0; i < args.argc - 2; i++)
    ctx.reply.double(list.count === 0 ? NaN : estimate(list, numbers[i]!))
}

/** Replies with the field MIN or MAX. */
export function replyExtreme(ctx: ServerContext, args: Args, which: number): void {
  const blocks = digestOf(ctx, ctx.db.read(args, 1))
  ctx.reply.double(field(blocks, COUNT) === 0 ? NaN : field(blocks, which))
}
