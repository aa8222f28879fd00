import { command } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { NodeContext } from '../../subsystems.ts'
import { PENDING_BYTES } from '../../values/stream/pending-entry.ts'
import type { ReadRequest } from '../../values/stream/read-options.ts'
import { replyId } from '../../values/stream/reply-id.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { type } from '../../values/type-numbers.ts'
import { findIdle, type IdleEntries, replyIdle } from './claim-idle.ts'
import { inError, openConsumer } from './consumer.ts'
import { GroupLog } from './group-log.ts'
import { readStrictId } from './read-id.ts'
import { groupReadKeys, limitedCounts, readRequest } from './read-request.ts'
import { hasBehind } from './xread.ts'

const WISH = { type: type.stream, wake: 'growsOrGoes', reply: 'nullArray' } as const
const LAST = new StreamId()
LAST.setMax()

const at = new StreamId()

export const xreadgroup = command<NodeContext>({
  name: 'XREADGROUP',
  group: 'stream',
  since: '5.0.0',
  arity: -7,
  summary: 'Hands a consumer entries that are new to its group, or its pending ones. Can wait.',
  complexity: 'O(M*log(N)) per stream, to deliver M of N entries.',
  syntax:
    'group-block=GROUP (group consumer) [COUNT count:integer] ' +
    '[MAXCOUNT maxcount:integer@8.10.0] [MAXSIZE maxsize:integer@8.10.0] ' +
    '[BLOCK milliseconds:integer] [CLAIM min-idle-time:integer@8.4.0] [NOACK] streams=STREAMS (key... id...)',
  flags: ['write', 'blocking', 'movablekeys'],
  keys: [
    {
      flags: ['RO', 'access'],
      begin: { keyword: 'STREAMS', startFrom: 4 },
      find: { last: -1, step: 1, limit: 2 },
    },
  ],
  getKeys: groupReadKeys,
  run(ctx, args) {
    const request = readRequest(ctx, args, true)
    if (request === null) return
    const ids = readIds(ctx, args, request)
    if (ids === null) return
    // With CLAIM, the work is visible in the reply only if entries are found.
    ctx.brief = request.claimIdle < 0
    const log = new GroupLog(ctx)
    const next = serve(ctx, args, request, ids, log)
    if (next === null) return
    if (request.timeoutMs < 0 || !ctx.mayWait()) return ctx.reply.nullArray()
    ctx.waitForKeys(args, request.keyAt, request.keyCount, request.timeoutMs, WISH, next)
  },
})

/** What is wanted of each stream: null for new entries, else the consumer's pending entries after an ID. */
type Wanted = (StreamId | null)[]

/** Checks all streams and groups first; null after an error reply. */
function readIds(ctx: ServerContext, args: Args, request: ReadRequest): Wanted | null {
  const { reply } = ctx
  const { keyAt, keyCount, groupAt } = request
  const { streams } = ctx.values
  const wanted: Wanted = []
  let pending = 0
  for (let i = keyAt; i < keyAt + keyCount; i++) {
    const idAt = i + keyCount
    const ref = ctx.read(args, i, type.stream)
    if (ref === -1) return null
    if (ref !== 0) streams.open(ctx.db)
    if (ref === 0 || !streams.findGroup(args.buf, args.off[groupAt]!, args.len[groupAt]!)) {
      const [key, group] = [inError(args, i), inError(args, groupAt)]
      const where = 'in XREADGROUP with GROUP option'
      reply.error(`NOGROUP No such key '${key}' or consumer group '${group}' ${where}`)
      return null
    }
    if (args.is(idAt, '$') || args.is(idAt, '+')) {
      const what = args.is(idAt, '$') ? '$' : '+'
      reply.error(meaningless(what))
      return null
    }
    if (args.is(idAt, '>')) wanted.push(null)
    else {
      const id = new StreamId()
      if (!readStrictId(ctx, args, idAt, id)) return null
      wanted.push(id.isMax ? null : id)
    }
    if (!request.noAck && wanted.at(-1) === null) pending += mostDelivered(streams, request)
  }
  // With their places in the indexes of the group and the consumer.
  ctx.server.keyspace.arena.demand(2 * PENDING_BYTES * pending)
  return wanted
}

/** A bound on the new entries that the open group gets. They are counted only if it matters. */
function mostDelivered(streams: Streams, request: ReadRequest): number {
  const most = Math.min(request.most, request.maxCount)
  const bound = Math.min(most, streams.length)
  if (streams.arena.allows(2 * PENDING_BYTES * bound)) return bound
  streams.readDelivered(at)
  return at.increment() ? streams.cursor.count(at, LAST, most) : 0
}

function meaningless(id: string): string {
  return (
    `ERR The ${id} ID is meaningless in the context of XREADGROUP: you want to read the history of this ` +
    `consumer by specifying a proper ID, or use the > ID to get new messages. The ${id} ID would just ` +
    'return an empty result set.'
  )
}

/**
 * Replies with the available entries. If there are none, returns when there may be some even if the streams
 * do not change, wall-clock ms; otherwise null.
 */
function serve(
  ctx: NodeContext,
  args: Args,
  request: ReadRequest,
  wanted: Wanted,
  log: GroupLog,
): number | null {
  const { reply, db } = ctx
  const { streams } = ctx.values
  const { keyAt, keyCount, groupAt } = request
  const counts = limitedCounts(ctx, args, request, wanted)
  const ready: (IdleEntries | null)[] = []
  let next = Number.POSITIVE_INFINITY
  let consumer = 0
  // Once the reply is full, the remaining streams do not even get the consumer.
  for (let k = 0; k < keyCount && counts?.[k] !== 0; k++) {
    db.writeAgain(args, keyAt + k)
    // A single stream is still open from `readIds`.
    if (keyCount > 1) openGroup(ctx, args, streams, groupAt)
    consumer = openConsumer(ctx, args, streams, keyAt + k, groupAt + 1, log)
    streams.readDelivered(at)
    const most = counts?.[k] ?? request.most
    const wantsNew = wanted[k] === null
    const idle = findIdle(streams, wantsNew ? request.claimIdle : -1, most, ctx.now)
    const delivers = wantsNew && (idle.refs.length > 0 || hasBehind(streams, at))
    if (!delivers || request.noAck) log.consumer(args, keyAt + k, groupAt, groupAt + 1)
    ready.push(delivers || !wantsNew ? idle : null)
    next = Math.min(next, idle.next)
  }
  const served = ready.filter(idle => idle !== null).length
  if (served === 0) return next
  if (reply.resp3) reply.map(served)
  else reply.array(served)
  for (let k = 0; k < ready.length; k++) {
    const idle = ready[k]!
    if (idle === null) continue
    if (keyCount > 1) {
      db.writeAgain(args, keyAt + k)
      openGroup(ctx, args, streams, groupAt)
      consumer = streams.findConsumer(args.buf, args.off[groupAt + 1]!, args.len[groupAt + 1]!)
    }
    if (!reply.resp3) reply.array(2)
    reply.bulk(args.buf, args.off[keyAt + k]!, args.len[keyAt + k]!)
    const id = wanted[k]
    const own = counts === null ? request : { ...request, most: counts[k]! }
    if (id === null || id === undefined) {
      deliver(ctx, args, own, keyAt + k, consumer, idle.refs, log)
      ctx.dirty++
    } else replyHistory(ctx, args, own, keyAt + k, id, log)
  }
  return null
}

function openGroup(ctx: ServerContext, args: Args, streams: Streams, groupAt: number): void {
  streams.open(ctx.db)
  streams.findGroup(args.buf, args.off[groupAt]!, args.len[groupAt]!)
}

/**
 * Replies with pending entries that the consumer claims and with entries new to the group, which become
 * pending for the consumer.
 */
function deliver(
  ctx: ServerContext,
  args: Args,
  request: ReadRequest,
  keyAt: number,
  consumer: number,
  idle: readonly number[],
  log: GroupLog,
): void {
  const { reply, now } = ctx
  const { streams } = ctx.values
  const { cursor } = streams
  const { noAck, groupAt } = request
  const claims = request.claimIdle >= 0
  const most = request.most - idle.length
  streams.readDelivered(at)
  // If the request names the stream twice, the first may have taken everything.
  const hasNew = (!claims && request.keyCount === 1) || (most > 0 && hasBehind(streams, at))
  at.increment()
  // At least one exists, so there is no need to count when only one is wanted.
  const count = !hasNew ? 0 : most === 1 ? 1 : cursor.count(at, LAST, most)
  reply.array(idle.length + count)
  if (claims) replyIdle(ctx, args, keyAt, groupAt, consumer, idle, log)
  if (count === 0) return
  cursor.start(at, null, false)
  for (let left = count; left > 0 && cursor.next(); left--) {
    streams.noteRead(cursor.id)
    cursor.reply(reply, claims ? 4 : 2)
    if (claims) {
      reply.integer(0)
      reply.integer(0)
    }
    if (noAck) continue
    const ref = streams.claim(cursor.id, consumer, now)
    streams.setActive(consumer, now)
    log.claim(args, keyAt, groupAt, streams, ref)
  }
  cursor.remember()
  log.delivered(args, keyAt, groupAt, streams)
}

/**
 * Replies with the consumer's pending entries after an ID; deleted entries have no fields. Each of the others
 * counts as a delivery. Departs from Redis, which does not log that, so that its replicas have lower counts.
 */
function replyHistory(
  ctx: ServerContext,
  args: Args,
  { most, groupAt }: ReadRequest,
  keyAt: number,
  id: StreamId,
  log: GroupLog,
): void {
  const { reply, now } = ctx
  const { streams } = ctx.values
  const { cursor, own } = streams
  id.increment()
  own.find(id)
  let count = 0
  for (let ref = own.current; ref !== 0 && count < most; ref = own.next()) count++
  reply.array(count)
  own.find(id)
  for (let ref = own.current; count > 0; count--, ref = own.next()) {
    const pendingId = streams.pendingId(ref)
    if (cursor.find(pendingId)) {
      cursor.reply(reply)
      streams.setDelivery(ref, now, streams.nextDeliveries(ref))
      log.claim(args, keyAt, groupAt, streams, ref)
      ctx.dirty++
      continue
    }
    reply.array(2)
    replyId(reply, pendingId)
    reply.nullArray()
  }
}
