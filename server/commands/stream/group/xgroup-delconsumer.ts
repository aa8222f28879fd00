/** XGROUP DELCONSUMER. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { type } from '../../../values/type-numbers.ts'
import { openGroup } from './read-group.ts'

export const xgroupDelConsumer = command<ServerContext>({
  name: 'DELCONSUMER',
  group: 'stream',
  since: '5.0.0',
  arity: 5,
  summary: 'Removes a consumer, and counts the pending entries that are dropped with it.',
  complexity: 'O(M*log(N)) for M pending entries of the consumer and N of the group.',
  syntax: 'key groupname consumername',
  flags: ['write'],
  keys: [{ flags: ['RW', 'delete'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const streams = openGroup(ctx, args)
    if (streams === null) return
    const { buf, off, len } = args
    const consumer = streams.findConsumer(buf, off[4]!, len[4]!)
    if (consumer === 0) return ctx.reply.integer(0)
    ctx.reply.integer(streams.own.size)
    ctx.server.keyspace.discard(type.stream, streams.takeConsumer(consumer))
    ctx.dirty++
    ctx.event(args, 2, 't', 'xgroup-delconsumer')
  },
})
