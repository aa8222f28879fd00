/** XGROUP CREATECONSUMER. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { openGroup } from './read-group.ts'

export const xgroupCreateConsumer = command<ServerContext>({
  name: 'CREATECONSUMER',
  group: 'stream',
  since: '6.2.0',
  arity: 5,
  summary: 'Adds a consumer to a group ahead of its first read.',
  complexity: 'O(log(N)) for N consumers.',
  syntax: 'key groupname consumername',
  flags: ['write', 'denyoom'],
  keys: [{ flags: ['RW', 'insert'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const streams = openGroup(ctx, args)
    if (streams === null) return
    const { buf, off, len } = args
    if (streams.findConsumer(buf, off[4]!, len[4]!) !== 0) return ctx.reply.integer(0)
    streams.changing()
    streams.createConsumer(buf, off[4]!, len[4]!, ctx.now, -1)
    ctx.dirty++
    ctx.event(args, 2, 't', 'xgroup-createconsumer')
    ctx.reply.integer(1)
  },
})
