import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readIds } from './read-ids.ts'
import { writeStream } from './write-stream.ts'

export const xdel = command<ServerContext>({
  name: 'XDEL',
  group: 'stream',
  since: '5.0.0',
  arity: -3,
  summary: 'Deletes stream entries by ID, and counts those that existed.',
  complexity: 'O(M*log(N)) for M IDs and N entries.',
  syntax: 'key id...',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    const { reply } = ctx
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    if (ref === 0) return reply.integer(0)
    const ids = readIds(ctx, args, 2, args.argc)
    if (ids === null) return
    const { streams } = ctx.values
    ctx.db.changing()
    streams.open(ctx.db)
    let deleted = 0
    let first = false
    for (const id of ids) {
      if (!streams.remove(id)) continue
      if (streams.compareFirst(id) === 0) first = true
      if (streams.compareMaxDeleted(id) > 0) streams.setMaxDeleted(id)
      deleted++
    }
    reply.integer(deleted)
    if (deleted === 0) return
    if (first || streams.length === 0) streams.findFirst()
    ctx.changed(args, 1, 't', 'xdel')
    ctx.dirty += deleted - 1
  },
})
