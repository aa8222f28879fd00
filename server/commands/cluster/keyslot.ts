import { slotOfArgument } from '../../../shared/command/argument-slot.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { clusterDisabled } from './disabled.ts'

export const keyslot = command<ServerContext>({
  name: 'KEYSLOT',
  group: 'cluster',
  since: '3.0.0',
  arity: 3,
  summary: 'Computes which slot a key name falls into.',
  complexity: 'O(N) for a name of N bytes.',
  syntax: 'key:string',
  flags: ['stale'],
  route: 'any',
  run(ctx, args) {
    if (!ctx.server.inCluster) return clusterDisabled(ctx)
    ctx.reply.integer(slotOfArgument(args, 2))
  },
})
