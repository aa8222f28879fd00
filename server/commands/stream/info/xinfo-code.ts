/** XINFO GROUPS and XINFO CONSUMERS. */
import type { Args } from '../../../../shared/resp/args.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { Slice } from '../../../values/slice.ts'
import { replyId } from '../../../values/stream/reply-id.ts'
import { StreamId } from '../../../values/stream/stream-id.ts'
import { inError } from '../consumer.ts'
import { openStream } from './open-stream.ts'
import { replyProgress } from './reply-progress.ts'

const name = new Slice()
const id = new StreamId()

export function runXinfoGroups(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const streams = openStream(ctx, args)
  if (streams === null) return
  const { groups } = streams
  reply.array(groups.size)
  for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
    streams.openGroup(ref)
    streams.groupName(name)
    streams.readDelivered(id)
    reply.map(6)
    reply.bulkText('name')
    reply.bulk(name.bytes, name.off, name.len)
    reply.bulkText('consumers')
    reply.integer(streams.consumers.size)
    reply.bulkText('pending')
    reply.integer(streams.pending.size)
    reply.bulkText('last-delivered-id')
    replyId(reply, id)
    replyProgress(reply, streams)
  }
}

export function runXinfoConsumers(ctx: ServerContext, args: Args): void {
  const { reply, now } = ctx
  const streams = openStream(ctx, args)
  if (streams === null) return
  if (!streams.findGroup(args.buf, args.off[3]!, args.len[3]!)) {
    const [group, key] = [inError(args, 3), inError(args, 2)]
    return reply.error(`NOGROUP No such consumer group '${group}' for key name '${key}'`)
  }
  const { consumers, own } = streams
  reply.array(consumers.size)
  for (let ref = consumers.first(); ref !== 0; ref = consumers.next()) {
    const active = streams.active(ref)
    streams.consumerName(name, ref)
    streams.openOwn(ref)
    reply.map(4)
    reply.bulkText('name')
    reply.bulk(name.bytes, name.off, name.len)
    reply.bulkText('pending')
    reply.integer(own.size)
    reply.bulkText('idle')
    reply.integer(Math.max(0, now - streams.seen(ref)))
    reply.bulkText('inactive')
    reply.integer(active === -1 ? -1 : Math.max(0, now - active))
  }
}
