/** CLUSTER FLUSHSLOT. As with DEL and UNLINK, large values are freed in slices with either option. */
import { command } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { clusterDisabled } from './disabled.ts'
import { INVALID_SLOT, slotArgument } from './slot-argument.ts'

export const flushslot = command<NodeContext>({
  name: 'FLUSHSLOT',
  group: 'cluster',
  since: '9.0.0',
  arity: -3,
  summary: 'Empties one slot of its keys.',
  complexity: 'O(N) for N keys in the slot.',
  syntax: 'slot:integer [ASYNC|SYNC]',
  flags: ['write', 'admin', 'no_async_loading'],
  categories: ['@keyspace'],
  run(ctx, args) {
    const { client, node, reply, server } = ctx
    if (node.routing === null) return clusterDisabled(ctx)
    const slot = slotArgument(args, 2)
    if (slot === null) return reply.error(INVALID_SLOT)
    const valid = args.argc === 3 || (args.argc === 4 && (args.is(3, 'ASYNC') || args.is(3, 'SYNC')))
    if (!valid) return reply.error(errors.syntax)
    if (node.slotMigrations?.isImporting(slot)) return reply.error('ERR Slot import in progress.')
    if (node.routing.flush(slot) > 0) client.logged = server.replicationLog.end
    reply.ok()
  },
})
