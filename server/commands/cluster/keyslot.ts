import { command } from '../../../shared/command/command.ts'
import { slotOfArgument } from '../../cluster/routing/request-keys.ts'
import type { ServerContext } from '../../engine/context.ts'
import { clusterDisabled } from './disabled.ts'

export const keyslot = command<ServerContext>({
  name: 'KEYSLOT',
  group: 'cluster',
  since: '3.0.0',
  arity: 3,
  summary: 'Returns the hash slot of the specified key',
  complexity: 'O(N) where N is the number of bytes in the key',
  syntax: 'key:string',
  flags: ['stale'],
  run(ctx, args) {
    if (ctx.server.topology === null) return clusterDisabled(ctx)
    ctx.reply.integer(slotOfArgument(args, 2))
  },
})
