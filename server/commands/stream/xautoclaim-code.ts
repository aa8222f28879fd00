/** Runs XAUTOCLAIM. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyId } from '../../values/stream/reply-id.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { openConsumer } from './consumer.ts'
import { GroupLog } from './group-log.ts'
import { openGroup } from './open-group.ts'
import { readBound } from './read-id.ts'
import { replyClaimed } from './reply-claimed.ts'
import { writeStream } from './write-stream.ts'

/** How many pending entries are examined for each one that may be claimed. */
const LOOKS = 10
const COUNT_MAX = (2n ** 63n - 1n) / 16n

const from = new StreamId()

export function runXautoclaim(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const idle = args.int64(4)
  if (idle === null) return reply.error('ERR Invalid min-idle-time argument for XAUTOCLAIM')
  if (!readBound(ctx, args, 5, from, true)) return
  let most = 100
  let justId = false
  for (let i = 6; i < args.argc; i++) {
    if (args.is(i, 'COUNT') && i + 1 < args.argc) {
      const count = args.int64(++i)
      if (count === null || count < 1n || count > COUNT_MAX) return reply.error('ERR COUNT must be > 0')
      most = Number(count)
    } else if (args.is(i, 'JUSTID')) justId = true
    else return reply.error(errors.syntax)
  }
  if (!openGroup(ctx, args, writeStream(ctx, args, 1))) return
  const { streams } = ctx.values
  ctx.server.heapRoom.demandElements(ctx.client, Math.min(most, streams.pending.size))
  run(ctx, args, streams, { minIdle: Math.max(0, Number(idle)), most, justId })
}

interface Claim {
  minIdle: number
  most: number
  justId: boolean
}

function run(ctx: ServerContext, args: Args, streams: Streams, { minIdle, most, justId }: Claim): void {
  const { reply, now } = ctx
  const log = new GroupLog(ctx)
  const consumer = openConsumer(ctx, args, streams, 1, 3, log)
  const { pending, cursor } = streams
  const claimed: StreamId[] = []
  const gone: StreamId[] = []
  let looks = most * LOOKS
  pending.find(from)
  let ref = pending.current
  for (; looks > 0 && claimed.length + gone.length < most && ref !== 0; looks--) {
    const id = new StreamId()
    id.set(streams.pendingId(ref))
    if (!cursor.find(id)) {
      log.dropped(args, 1, 2, streams, ref)
      ctx.dirty++
      gone.push(id)
      streams.removePending(id)
      ref = pending.current
      continue
    }
    if (streams.isIdle(ref, minIdle, now)) {
      streams.movePending(ref, consumer)
      streams.setDelivery(ref, now, justId ? streams.deliveries(ref) : streams.nextDeliveries(ref))
      streams.setActive(consumer, now)
      log.claim(args, 1, 2, streams, ref)
      ctx.dirty++
      claimed.push(id)
    }
    ref = pending.next()
  }
  if (claimed.length === 0) log.consumer(args, 1, 2, 3)
  if (ref === 0) from.setNumbers(0, 0)
  else from.set(streams.pendingId(ref))
  reply.array(3)
  replyId(reply, from)
  replyClaimed(reply, streams, claimed, justId)
  reply.array(gone.length)
  for (const id of gone) replyId(reply, id)
}
