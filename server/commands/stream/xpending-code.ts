/** Runs XPENDING. */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { Slice } from '../../values/slice.ts'
import type { IdIndex } from '../../values/stream/indexes.ts'
import { replyId } from '../../values/stream/reply-id.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { type } from '../../values/type-numbers.ts'
import { openGroup } from './open-group.ts'
import { readBound } from './read-id.ts'

const from = new StreamId()
const to = new StreamId()
const name = new Slice()

export function runXpending(ctx: ServerContext, args: Args): void {
  const filter = readFilter(ctx, args)
  if (filter === null) return
  if (!openGroup(ctx, args, ctx.read(args, 1, type.stream))) return
  const { streams } = ctx.values
  if (filter === 'summary') replySummary(ctx, streams)
  else replyEntries(ctx, args, streams, filter)
}

interface Filter {
  minIdle: number
  most: number
  /** Argument of the consumer; 0 for all consumers. */
  consumerAt: number
}

/** Parses the filter, with the range in `from` and `to`; null after an error reply. */
function readFilter(ctx: ServerContext, args: Args): Filter | 'summary' | null {
  const { argc } = args
  if (argc === 3) return 'summary'
  if (argc < 6 || argc > 9) return fail(ctx, errors.syntax)
  let i = 3
  let minIdle = 0
  if (args.is(3, 'IDLE')) {
    const idle = args.int64(4)
    if (idle === null) return fail(ctx, errors.notInteger)
    if (argc < 8) return fail(ctx, errors.syntax)
    minIdle = Number(idle)
    i = 5
  }
  const count = args.int64(i + 2)
  if (count === null) return fail(ctx, errors.notInteger)
  if (!readBound(ctx, args, i, from, true) || !readBound(ctx, args, i + 1, to, false)) return null
  return { minIdle, most: count < 0n ? 0 : Number(count), consumerAt: i + 3 < argc ? i + 3 : 0 }
}

function fail({ reply }: ServerContext, error: string): null {
  reply.error(error)
  return null
}

function replySummary({ reply }: ServerContext, streams: Streams): void {
  const { pending, consumers, own } = streams
  reply.array(4)
  reply.integer(pending.size)
  if (pending.size === 0) {
    reply.null()
    reply.null()
    reply.nullArray()
    return
  }
  replyId(reply, streams.pendingId(pending.first()))
  replyId(reply, streams.pendingId(pending.last()))
  let busy = 0
  for (let ref = consumers.first(); ref !== 0; ref = consumers.next()) {
    streams.openOwn(ref)
    if (own.size > 0) busy++
  }
  reply.array(busy)
  for (let ref = consumers.first(); ref !== 0; ref = consumers.next()) {
    streams.openOwn(ref)
    if (own.size === 0) continue
    streams.consumerName(name, ref)
    reply.array(2)
    reply.bulk(name.bytes, name.off, name.len)
    reply.bulkInteger(own.size)
  }
}

function replyEntries(ctx: ServerContext, args: Args, streams: Streams, filter: Filter): void {
  const { reply, now } = ctx
  const { consumerAt } = filter
  let index: IdIndex = streams.pending
  if (consumerAt > 0) {
    if (streams.findConsumer(args.buf, args.off[consumerAt]!, args.len[consumerAt]!) === 0) {
      return reply.array(0)
    }
    index = streams.own
  }
  const found = select(streams, index, filter, now)
  reply.array(found.length)
  for (const ref of found) {
    reply.array(4)
    replyId(reply, streams.pendingId(ref))
    streams.consumerName(name, streams.consumerOf(ref))
    reply.bulk(name.bytes, name.off, name.len)
    reply.integer(streams.isReleased(ref) ? -1 : Math.max(0, now - streams.deliveredAt(ref)))
    reply.bigInteger(streams.deliveries(ref))
  }
}

function select(streams: Streams, index: IdIndex, { minIdle, most }: Filter, now: number): number[] {
  const found: number[] = []
  index.find(from)
  for (let ref = index.current; ref !== 0 && found.length < most; ref = index.next()) {
    if (index.compare(to, ref) < 0) break
    if (streams.isIdle(ref, minIdle, now)) found.push(ref)
  }
  return found
}
