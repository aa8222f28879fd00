import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { clusterDisabled } from './disabled.ts'

export const asking = command<ServerContext>({
  name: 'ASKING',
  group: 'cluster',
  since: '3.0.0',
  arity: 1,
  summary: 'Lets the next request use a slot that this node is still importing.',
  complexity: 'O(1)',
  flags: ['fast'],
  route: 'node',
  categories: ['@connection'],
  run(ctx) {
    if (!ctx.server.inCluster) return clusterDisabled(ctx)
    if (!ctx.inTransaction) ctx.client.set(clientState.asking)
    ctx.reply.ok()
  },
})
