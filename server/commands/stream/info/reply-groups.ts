/** The groups and consumers in XINFO STREAM FULL, with at most `shown` pending entries each. */
import type { ReplyWriter } from '../../../../shared/resp/reply-writer.ts'
import { Slice } from '../../../values/slice.ts'
import type { IdIndex } from '../../../values/stream/indexes.ts'
import { replyId } from '../../../values/stream/reply-id.ts'
import type { Streams } from '../../../values/stream/stream.ts'
import { StreamId } from '../../../values/stream/stream-id.ts'
import { replyProgress } from './reply-progress.ts'

const name = new Slice()
const id = new StreamId()

/** `later`: with the field of Redis 8.8. */
export function replyGroups(reply: ReplyWriter, streams: Streams, shown: number, later: boolean): void {
  const { groups, pending, consumers, own } = streams
  reply.array(groups.size)
  for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
    streams.openGroup(ref)
    streams.groupName(name)
    streams.readDelivered(id)
    reply.map(later ? 8 : 7)
    replyName(reply)
    reply.bulkText('last-delivered-id')
    replyId(reply, id)
    replyProgress(reply, streams)
    replyCount(reply, 'pel-count', pending.size)
    if (later) replyCount(reply, 'nacked-count', streams.released.size)
    replyPending(reply, streams, pending, shown, true)
    reply.bulkText('consumers')
    reply.array(consumers.size)
    for (let consumer = consumers.first(); consumer !== 0; consumer = consumers.next()) {
      streams.consumerName(name, consumer)
      streams.openOwn(consumer)
      reply.map(5)
      replyName(reply)
      reply.bulkText('seen-time')
      reply.integer(streams.seen(consumer))
      reply.bulkText('active-time')
      reply.integer(streams.active(consumer))
      replyCount(reply, 'pel-count', own.size)
      replyPending(reply, streams, own, shown, false)
    }
  }
}

function replyName(reply: ReplyWriter): void {
  reply.bulkText('name')
  reply.bulk(name.bytes, name.off, name.len)
}

function replyCount(reply: ReplyWriter, field: string, count: number): void {
  reply.bulkText(field)
  reply.integer(count)
}

/** Replies with the field that has the first pending entries. */
function replyPending(
  reply: ReplyWriter,
  streams: Streams,
  index: IdIndex,
  shown: number,
  withConsumer: boolean,
): void {
  reply.bulkText('pending')
  const count = Math.min(index.size, shown)
  reply.array(count)
  for (let ref = index.first(), left = count; left > 0; left--, ref = index.next()) {
    reply.array(withConsumer ? 4 : 3)
    replyId(reply, streams.pendingId(ref))
    if (withConsumer) {
      streams.consumerName(name, streams.consumerOf(ref))
      reply.bulk(name.bytes, name.off, name.len)
    }
    reply.integer(streams.deliveredAt(ref))
    reply.bigInteger(streams.deliveries(ref))
  }
}
