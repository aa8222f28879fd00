/**
 * RESTORE-ASKING: the RESTORE that a cluster node's MIGRATE sends. A source of Holdfast puts ASKING before
 * those of a slot that is migrating. Such a request may arrive long after its MIGRATE has timed out, and is
 * refused once the slot is closed here, because clients' writes then get no notes.
 */
import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import { CONFLICT } from '../../engine/router.ts'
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
    else if (ctx.client.has(clientState.asked) && copies.isClosed(ctx.db.index, args.view(1)))
      ctx.reply.error('ERR The target no longer imports the slot of this key')
    // Only the source can know that its copy is the older one.
    else if (copies.wasWritten(ctx.db.index, args.view(1))) ctx.reply.error(conflict(args.text(1)))
    else copies.move(ctx.db.index, args.view(1), () => restore.run!(ctx, args))
  },
})

function conflict(key: string): string {
  return (
    `${CONFLICT} A client has written or deleted the key '${key.slice(0, 128)}' at the target, and ` +
    'the source has it too. Give it the value that counts at the target, after ASKING, and ' +
    'delete it at the source'
  )
}
