/** Runs XCLAIM. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { UNKNOWN_READ } from '../../values/stream/stream-groups.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { inError, openConsumer } from './consumer.ts'
import { GroupLog } from './group-log.ts'
import { openGroup } from './open-group.ts'
import { isFromLog } from './optional-log.ts'
import { parseStrictId, readStrictId } from './read-id.ts'
import { replyClaimed } from './reply-claimed.ts'
import { writeStream } from './write-stream.ts'

export function runXclaim(ctx: ServerContext, args: Args): void {
  if (!openGroup(ctx, args, writeStream(ctx, args, 1))) return
  const { streams } = ctx.values
  const claim = readClaim(ctx, args)
  if (claim !== null) run(ctx, args, streams, claim)
}

interface Claim {
  ids: StreamId[]
  minIdle: number
  /** Time of delivery, ms since 1970. */
  deliveredAt: number
  /** Number of deliveries; -1: one more than before, unless only IDs are wanted. */
  deliveries: bigint
  force: boolean
  justId: boolean
  hasLastId: boolean
  lastId: StreamId
}

/** Parses the options; null after an error reply. */
function readClaim(ctx: ServerContext, args: Args): Claim | null {
  const { now, reply } = ctx
  const minIdle = args.int64(4)
  if (minIdle === null) return invalid(ctx, 'min-idle-time argument')
  const ids: StreamId[] = []
  let i = 5
  for (; i < args.argc; i++) {
    const id = new StreamId()
    if (!parseStrictId(args, i, id)) break
    ids.push(id)
  }
  const lastId = new StreamId()
  let time: bigint | null = null
  let deliveries = -1n
  let force = false
  let justId = false
  let hasLastId = false
  for (; i < args.argc; i++) {
    const more = i + 1 < args.argc
    if (args.is(i, 'FORCE')) force = true
    else if (args.is(i, 'JUSTID')) justId = true
    else if (args.is(i, 'IDLE') && more) {
      const idle = args.int64(++i)
      if (idle === null) return invalid(ctx, 'IDLE option argument')
      time = BigInt.asIntN(64, BigInt(now) - idle)
    } else if (args.is(i, 'TIME') && more) {
      time = args.int64(++i)
      if (time === null) return invalid(ctx, 'TIME option argument')
    } else if (args.is(i, 'RETRYCOUNT') && more) {
      const count = args.int64(++i)
      if (count === null) return invalid(ctx, 'RETRYCOUNT option argument')
      deliveries = count
    } else if (args.is(i, 'LASTID') && more) {
      if (!readStrictId(ctx, args, ++i, lastId)) return null
      hasLastId = true
    } else {
      reply.error(`ERR Unrecognized XCLAIM option '${inError(args, i)}'`)
      return null
    }
  }
  // The primary's clock may be ahead of ours.
  const bogus = time === null || time < 0n || (time > BigInt(now) && !isFromLog(ctx))
  const deliveredAt = bogus ? now : Number(time)
  return {
    ids,
    minIdle: Math.max(0, Number(minIdle)),
    deliveredAt,
    deliveries,
    force,
    justId,
    hasLastId,
    lastId,
  }
}

function invalid({ reply }: ServerContext, what: string): null {
  reply.error(`ERR Invalid ${what} for XCLAIM`)
  return null
}

function run(ctx: ServerContext, args: Args, streams: Streams, claim: Claim): void {
  const log = new GroupLog(ctx)
  streams.changing()
  const advances = streams.compareDelivered(claim.lastId) > 0
  if (advances) {
    streams.setDelivered(claim.lastId)
    // Redis leaves the number of entries read unchanged, which is wrong in this case.
    const isFuture = streams.compareLast(claim.lastId) > 0
    streams.setRead(isFuture ? UNKNOWN_READ : streams.addedUpTo(claim.lastId))
  }
  const consumer = openConsumer(ctx, args, streams, 1, 3, log)
  // A stream that is written as commands has no LASTID. Its pending entries include those of deleted entries.
  const restores = isFromLog(ctx) && claim.force && !claim.hasLastId
  const claimed: StreamId[] = []
  for (const id of claim.ids) {
    let ref = streams.pending.get(id)
    if (!streams.cursor.find(id) && !(restores && ref === 0)) {
      if (ref === 0) continue
      log.dropped(args, 1, 2, streams, ref)
      streams.removePending(id)
    } else {
      if (ref === 0 && !claim.force) continue
      if (ref === 0) ref = addForced(streams, id, consumer)
      else if (!streams.isIdle(ref, claim.minIdle, ctx.now)) continue
      const counted = claim.justId ? streams.deliveries(ref) : streams.nextDeliveries(ref)
      const after = claim.deliveries >= 0n ? claim.deliveries : counted
      streams.movePending(ref, consumer)
      streams.setDelivery(ref, claim.deliveredAt, after)
      streams.setActive(consumer, ctx.now)
      log.claim(args, 1, 2, streams, ref)
      claimed.push(id)
    }
    ctx.dirty++
  }
  if (claimed.length === 0) log.consumer(args, 1, 2, 3)
  if (advances) {
    log.delivered(args, 1, 2, streams)
    ctx.dirty++
  }
  replyClaimed(ctx.reply, streams, claimed, claim.justId)
}

/** Adds an entry that FORCE makes pending; it counts as delivered once. */
function addForced(streams: Streams, id: StreamId, consumer: number): number {
  streams.openOwn(consumer)
  return streams.addPending(id, consumer, 0)
}
