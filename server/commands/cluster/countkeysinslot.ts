import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { WITHHELD } from '../../engine/damage.ts'
import { clusterDisabled } from './disabled.ts'

export const countkeysinslot = command<ServerContext>({
  name: 'COUNTKEYSINSLOT',
  group: 'cluster',
  since: '3.0.0',
  arity: 3,
  summary: 'Counts the keys that this node holds in a slot, in all databases.',
  complexity: 'O(1)',
  syntax: 'slot:integer',
  flags: ['stale'],
  run(ctx, args) {
    const { reply, server } = ctx
    if (!server.inCluster) return clusterDisabled(ctx)
    if (server.damage.withholdsData) return reply.error(WITHHELD)
    const slot = args.int64(2)
    server.confirmation.commit.showsAll(ctx.client)
    if (slot === null) reply.error(errors.notInteger)
    else if (slot < 0 || slot >= SLOT_COUNT) reply.error('ERR Invalid slot')
    else
      reply.integer(
        server.keyspace.keysInSlot(Number(slot)) + server.router!.openSlots.tombstones(Number(slot)).length,
      )
  },
})
