import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const hotkeysGet = command<NodeContext>({
  name: 'GET',
  group: 'server',
  since: '8.6.0',
  arity: 2,
  summary: 'Reports the costliest keys of the running or the last measurement.',
  complexity: 'O(N*log(N)) for N keys being counted.',
  flags: ['admin', 'noscript'],
  run: (ctx, args) => ctx.node.lazyCode.rare().runHotkeysGet(ctx, args),
})
