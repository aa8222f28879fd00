import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readDeletion } from './references.ts'
import { Removal } from './removal.ts'
import { writeStream } from './write-stream.ts'

export const xackdel = command<ServerContext>({
  name: 'XACKDEL',
  group: 'stream',
  since: '8.2.0',
  arity: -6,
  summary: 'Marks entries as done for a group, and deletes them from the stream.',
  complexity: 'O(M*log(N)) for M IDs and N entries; DELREF and ACKED also visit every group.',
  syntax: 'key group condition=[KEEPREF|DELREF|ACKED] ids=IDS (numids:integer id...)',
  flags: ['write', 'fast'],
  keys: [
    {
      flags: ['RW', 'update', 'delete'],
      begin: { index: 1 },
      find: { last: 0, step: 1, limit: 0 },
    },
  ],
  run(ctx, args) {
    const { reply } = ctx
    const ref = writeStream(ctx, args, 1)
    if (ref === -1) return
    const { buf, off, len } = args
    const { streams } = ctx.values
    if (ref !== 0) {
      ctx.db.changing()
      streams.open(ctx.db)
    }
    const isGroup = ref !== 0 && streams.findGroup(buf, off[2]!, len[2]!)
    const deletion = readDeletion(ctx, args, 3, isGroup)
    if (deletion === null) return
    const { ids, references } = deletion
    reply.array(ids.length)
    const removal = new Removal(streams, references)
    let acknowledged = 0
    for (const id of ids) {
      // Removing the references of other groups opens those groups.
      const known = streams.findGroup(buf, off[2]!, len[2]!) && streams.removePending(id)
      if (!known) {
        reply.integer(-1)
        continue
      }
      acknowledged++
      removal.acknowledge(args.text(2), id)
      reply.integer(removal.delete(id) === 'stays' ? 2 : 1)
    }
    if (acknowledged === 0) return
    ctx.dirty += acknowledged
    removal.log(ctx, args)
    if (removal.count === 0) return
    streams.findFirst()
    ctx.alsoChanged(ctx.db, args, 1, 't', 'xdel')
  },
})
