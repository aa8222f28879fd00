import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readDeletion } from './references.ts'
import { Removal } from './removal.ts'
import { writeStream } from './write-stream.ts'

export const xdelex = command<ServerContext>({
  name: 'XDELEX',
  group: 'stream',
  since: '8.2.0',
  arity: -5,
  summary: 'Deletes stream entries by ID, with a choice of what to do where groups still need them.',
  complexity: 'O(M*log(N)) for M IDs and N entries; DELREF and ACKED also visit every group.',
  syntax: 'key condition=[KEEPREF|DELREF|ACKED] ids=IDS (numids:integer id...)',
  flags: ['write', 'fast'],
  keys: [
    {
      flags: ['RW', 'delete'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
    },
  ],
  run(ctx, args) {
    const { reply } = ctx
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    const deletion = readDeletion(ctx, args, 2, ref !== 0)
    if (deletion === null) return
    const { ids, references } = deletion
    reply.array(ids.length)
    const { streams } = ctx.values
    ctx.db.changing()
    streams.open(ctx.db)
    const removal = new Removal(streams, references)
    for (const id of ids) {
      const became = removal.delete(id)
      reply.integer(became === 'gone' ? 1 : became === 'stays' ? 2 : -1)
    }
    // Even if no entry was deleted, references to missing entries may have been.
    if (!removal.hasChanged) return
    ctx.dirty += Math.max(1, removal.count)
    removal.log(ctx, args)
    if (removal.count === 0) return
    streams.findFirst()
    ctx.alsoChanged(ctx.db, args, 1, 't', 'xdel')
  },
})
