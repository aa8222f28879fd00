import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readIds } from './read-ids.ts'
import { writeStream } from './write-stream.ts'

export const xack = command<ServerContext>({
  name: 'XACK',
  group: 'stream',
  since: '5.0.0',
  arity: -4,
  summary: 'Marks entries as done for a group, so that they are pending no more.',
  complexity: 'O(M*log(N)) for M IDs and N pending entries.',
  syntax: 'key group id...',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const { reply } = ctx
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    const { streams } = ctx.values
    if (ref !== 0) streams.open(ctx.db)
    if (ref === 0 || !streams.findGroup(args.buf, args.off[2]!, args.len[2]!)) return reply.integer(0)
    const ids = readIds(ctx, args, 3, args.argc)
    if (ids === null) return
    let acknowledged = 0
    for (const id of ids) if (streams.removePending(id)) acknowledged++
    ctx.dirty += acknowledged
    reply.integer(acknowledged)
  },
})
