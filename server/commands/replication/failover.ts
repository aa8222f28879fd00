import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const failover = command<NodeContext>({
  name: 'FAILOVER',
  group: 'server',
  since: '6.2.0',
  arity: -1,
  summary: 'Pauses writes until a replica has caught up, then swaps roles with it.',
  complexity: 'O(N) for N replicas.',
  syntax: '[target=TO (host port:integer [FORCE])] [ABORT] [TIMEOUT milliseconds:integer]',
  flags: ['admin', 'noscript', 'stale'],
  route: 'node',
  run: (ctx, args) => ctx.node.lazyCode.rare().runFailover(ctx, args),
})
