/** XINFO GROUPS. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { Slice } from '../../../values/slice.ts'
import { replyId } from '../../../values/stream/reply-id.ts'
import { StreamId } from '../../../values/stream/stream-id.ts'
import { openStream } from './open-stream.ts'
import { replyProgress } from './reply-progress.ts'

const name = new Slice()
const id = new StreamId()

export const xinfoGroups = command<ServerContext>({
  name: 'GROUPS',
  group: 'stream',
  since: '5.0.0',
  arity: 3,
  summary: 'Describes each group of a stream: its place, its lag, and how much it has pending.',
  complexity: 'O(N) for N groups.',
  syntax: 'key',
  flags: ['readonly'],
  history: [['7.0.0', 'Groups have `entries-read` and `lag`.']],
  keys: [{ flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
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
  },
})
