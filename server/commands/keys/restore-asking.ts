/** RESTORE-ASKING: the RESTORE that a cluster node's MIGRATE sends for a slot that is being moved. */
import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { restore } from './restore.ts'

export const restoreAsking = command<NodeContext>({
  ...restore,
  name: 'RESTORE-ASKING',
  group: 'server',
  since: '3.0.0',
  summary: 'The RESTORE that MIGRATE sends to a node that is importing the slot. Not for clients.',
  flags: ['write', 'denyoom', 'asking'],
  system: true,
  run(ctx, args) {
    const copies = ctx.server.router?.openSlots
    const { isReplica, loading } = ctx.server.keyspace.state
    if (copies === undefined || isReplica || loading) restore.run!(ctx, args)
    // The source is told that it has arrived, and so deletes its older copy.
    else if (copies.hasNewer(args.view(1))) ctx.reply.ok()
    else copies.move(args.view(1), () => restore.run!(ctx, args))
  },
})
