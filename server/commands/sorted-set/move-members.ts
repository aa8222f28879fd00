/**
 * Runs ZMOVE, BZMOVE and ZMOVEMEMBER. The members are copied, leave the source, and then enter the
 * destination. The notifications of a new destination, the source and the destination follow in that order.
 *
 * They are logged as a removal and a ZADD, which every replica understands; Redis logs the request. Moving
 * more than 1 GiB at once is refused.
 */
import { Args } from '../../../shared/resp/args.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readBlockTimeout } from '../../engine/waiting/block-timeout.ts'
import { LP_EMPTY } from '../../values/packed/listpack.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { type } from '../../values/type-numbers.ts'
import { readAtLeast } from '../long-argument.ts'
import { A_ZSET } from './pop.ts'
import { RankRange } from './rank-range.ts'
import { ScoreRange } from './score-range.ts'

const BYTES_MAX = 2 ** 30
/** The most bytes that a sorted set adds to a member. */
const ITEM_OVERHEAD = 64

/** An end of the sorted set, or a range of scores. */
type Selection = 'zpopmin' | 'zpopmax' | ScoreRange

/** Members with their scores, in the order of the reply. */
interface Items {
  readonly members: Args
  readonly scores: Float64Array
}

export function runZmove(ctx: ServerContext, args: Args): void {
  const isRange = args.is(3, 'BYSCORE')
  if (isRange && args.argc < 6) return ctx.reply.error(wrongArity('zmove'))
  const selection = isRange ? new ScoreRange() : endAt(args, 3)
  if (selection === null) return ctx.reply.error(errors.syntax)
  if (selection instanceof ScoreRange && !selection.read(args, 4, 5))
    return ctx.reply.error('ERR min or max is not a float')
  const count = isRange ? readCount(ctx, args, 6, Infinity) : readCount(ctx, args, 4, 1)
  if (Number.isNaN(count)) return
  const source = ctx.write(args, 1, type.zset)
  if (source === 0) ctx.reply.nullArray()
  else if (source !== -1) moveSelection(ctx, args, selection, count)
}

export function runBzmove(ctx: ServerContext, args: Args): void {
  const end = endAt(args, 3)
  if (end === null) return ctx.reply.error(errors.syntax)
  const timeout = readBlockTimeout(ctx, args, 4)
  if (timeout < 0) return
  const count = readCount(ctx, args, 5, 1)
  if (Number.isNaN(count)) return
  const source = ctx.write(args, 1, type.zset)
  if (source === -1) return
  if (source !== 0) moveSelection(ctx, args, end, count)
  else if (ctx.mayWait() && !args.same(1, 2)) ctx.waitForKeys(args, 1, 1, timeout, A_ZSET)
  else ctx.reply.nullArray()
}

export function runZmovemember(ctx: ServerContext, args: Args): void {
  const request = readMembers(args)
  if (typeof request === 'string') return ctx.reply.error(request)
  const { db, reply } = ctx
  const source = ctx.write(args, 1, type.zset)
  if (source === -1) return
  if (source === 0 || args.same(1, 2)) return reply.nullArray()
  const target = ctx.write(args, 2, type.zset)
  if (target === -1) return
  const { zsets } = ctx.values
  const { buf, off, len } = args
  const { first, end, mustExist } = request
  const allowed: number[] = []
  if (target !== 0) zsets.open(db)
  for (let i = first; i < end; i++) {
    if (mustExist === null || mustExist === (target !== 0 && zsets.find(buf, off[i]!, len[i]!)))
      allowed.push(i)
  }
  ctx.server.keyspace.arena.demand(args.extent() + ITEM_OVERHEAD * allowed.length)
  const items: Items = { members: new Args(end - first), scores: new Float64Array(end - first) }
  const { members, scores } = items
  members.buf = buf
  db.writeAgain(args, 1)
  zsets.open(db)
  for (const i of allowed) {
    if (!zsets.find(buf, off[i]!, len[i]!)) continue
    scores[members.argc] = zsets.score
    members.off[members.argc] = off[i]!
    members.len[members.argc++] = len[i]!
    zsets.remove()
    if (zsets.length() === 0) break
  }
  if (members.argc === 0) return reply.nullArray()
  ctx.logAs('ZREM')?.arg(args, 1).args(members)
  finishMove(ctx, args, items, 'zrem', zsets.length() === 0)
}

function endAt(args: Args, i: number): 'zpopmin' | 'zpopmax' | null {
  if (args.is(i, 'MIN')) return 'zpopmin'
  return args.is(i, 'MAX') ? 'zpopmax' : null
}

/** Parses `[COUNT count]`, with which the request ends from argument `at` on; NaN after an error reply. */
function readCount(ctx: ServerContext, args: Args, at: number, usual: number): number {
  if (args.argc === at) return usual
  if (args.argc === at + 2 && args.is(at, 'COUNT'))
    return readAtLeast(ctx, args, at + 1, 1, 'ERR count should be greater than 0')
  ctx.reply.error(errors.syntax)
  return NaN
}

/** The members are the arguments `[first, end)`; `mustExist` is about the destination. Or an error. */
function readMembers(args: Args): { first: number; end: number; mustExist: boolean | null } | string {
  const conditions = new Set<boolean>()
  let [first, end] = [0, 0]
  for (let i = 3; i < args.argc; i++) {
    const isXx = args.is(i, 'XX')
    if ((isXx || args.is(i, 'NX')) && !conditions.has(isXx)) conditions.add(isXx)
    else if (args.is(i, 'MEMBERS') && first === 0 && i + 1 < args.argc) {
      const count = args.long(i + 1)
      if (!(count >= 1)) return 'ERR Number of members must be a positive integer'
      first = i + 2
      end = first + count
      if (end > args.argc) return 'ERR The `num-members` parameter must match the number of arguments'
      i = end - 1
    } else return errors.syntax
  }
  if (first === 0) return 'ERR Mandatory argument MEMBERS is missing'
  if (conditions.size > 1) return 'ERR XX and NX options at the same time are not compatible'
  return { first, end, mustExist: [...conditions][0] ?? null }
}

/** Moves up to `most` members of the source, which exists. */
function moveSelection(ctx: ServerContext, args: Args, selection: Selection, most: number): void {
  const { db, reply } = ctx
  if (args.same(1, 2)) return reply.nullArray()
  if (ctx.write(args, 2, type.zset) === -1) return
  const { zsets } = ctx.values
  db.writeAgain(args, 1)
  zsets.open(db)
  const length = zsets.length()
  const isRange = selection instanceof ScoreRange
  const isReversed = selection === 'zpopmax'
  const ranks = new RankRange()
  if (isRange) selection.ranks(zsets, ranks)
  else ranks.set(0, length)
  ranks.limit(0, most, isReversed)
  const { from, count } = ranks
  if (count === 0) return reply.nullArray()
  const items = copyItems(zsets, ranks, isReversed)
  if (items === null)
    return reply.error('ERR more than 1 GiB of members would move at once; use a lower COUNT')
  ctx.server.keyspace.arena.demand(items.members.extent() + ITEM_OVERHEAD * count)
  if (count < length) zsets.removeRange(from, count)
  ctx
    .logAs('ZREMRANGEBYRANK')
    ?.arg(args, 1)
    .number(from)
    .number(from + count - 1)
  finishMove(ctx, args, items, isRange ? 'zrem' : selection, count === length)
}

/** Null when they are too large. */
function copyItems(zsets: SortedSets, { from, count }: RankRange, isReversed: boolean): Items | null {
  const members = new Args(count)
  const scores = new Float64Array(count)
  let buf = Buffer.allocUnsafe(Math.min(32 * count, BYTES_MAX))
  zsets.at(isReversed ? from + count - 1 : from)
  for (let at = 0; ;) {
    const { bytes, off, len } = zsets.element
    if (at + len > BYTES_MAX) return null
    if (at + len > buf.length) buf = Buffer.concat([buf], Math.min(2 * (at + len), BYTES_MAX))
    buf.set(bytes.subarray(off, off + len), at)
    scores[members.argc] = zsets.score
    members.off[members.argc] = at
    members.len[members.argc++] = len
    at += len
    if (members.argc === count) break
    if (isReversed) zsets.backward()
    else zsets.forward()
  }
  members.buf = buf
  return { members, scores }
}

/** The items have left the source, which was looked up last; with `wereAll` it is deleted here. */
function finishMove(ctx: ServerContext, args: Args, items: Items, event: string, wereAll: boolean): void {
  const { db, reply } = ctx
  if (wereAll) db.remove()
  const { buf, off, len, argc: count } = items.members
  const { zsets } = ctx.values
  if (db.writeAgain(args, 2) === 0) {
    db.create(type.zset, LP_EMPTY, -1)
    zsets.create(db, count, len[0]!)
  } else {
    zsets.open(db)
    zsets.expect(count)
  }
  const log = ctx.logAs('ZADD')?.arg(args, 2)
  let hasChanged = false
  reply.array(count)
  for (let i = 0; i < count; i++) {
    const score = items.scores[i]!
    const isThere = zsets.find(buf, off[i]!, len[i]!)
    const differs = !isThere || zsets.score !== score
    if (!isThere) zsets.insert(score, buf, off[i]!, len[i]!)
    else if (differs) zsets.update(score)
    hasChanged ||= differs
    log?.number(score).bytes(buf, off[i]!, len[i]!)
    reply.array(2)
    reply.bulk(buf, off[i]!, len[i]!)
    reply.double(score)
  }
  ctx.changed(args, 1, 'z', event)
  ctx.dirty += count - 1
  if (wereAll) ctx.event(args, 1, 'g', 'del')
  if (hasChanged) ctx.alsoChanged(db, args, 2, 'z', 'zadd')
}
