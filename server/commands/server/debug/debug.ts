/** DEBUG: for tests and tools, and only if enable-debug-command allows it. Its code is in subcommands.ts. */
import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const debug = command<NodeContext>({
  name: 'DEBUG',
  group: 'server',
  since: '1.0.0',
  arity: -2,
  summary: 'Inspects and disturbs the server, for tests. Needs `enable-debug-command`.',
  complexity: 'That of the subcommand.',
  flags: ['admin', 'noscript', 'loading', 'stale', 'protected'],
  route: 'node',
  system: true,
  run: (ctx, args) => ctx.node.lazyCode.debug().runDebug(ctx, args),
})
