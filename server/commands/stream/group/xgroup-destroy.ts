/** XGROUP DESTROY. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { type } from '../../../values/type-numbers.ts'
import { openStream } from './read-group.ts'

export const xgroupDestroy = command<ServerContext>({
  name: 'DESTROY',
  group: 'stream',
  since: '5.0.0',
  arity: 4,
  summary: 'Removes a group with its consumers and its record of pending entries.',
  complexity: 'O(log(N)) for N groups; a large group is freed in the background.',
  syntax: 'key groupname',
  flags: ['write'],
  keys: [{ flags: ['RW', 'delete'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const streams = openStream(ctx, args)
    if (streams === null) return
    if (!streams.findGroup(args.buf, args.off[3]!, args.len[3]!)) return ctx.reply.integer(0)
    ctx.server.keyspace.discard(type.stream, streams.takeGroup())
    ctx.reply.integer(1)
    ctx.dirty++
    ctx.event(args, 2, 't', 'xgroup-destroy')
    // Wakes clients that wait for entries of this group: they get an error.
    ctx.db.lost()
  },
})
