/** PFSELFTEST. Its code is loaded at its first use. */
import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const pfselftest = command<NodeContext>({
  name: 'PFSELFTEST',
  group: 'hyperloglog',
  since: '2.8.9',
  arity: 1,
  summary: 'Checks the registers and the accuracy of HyperLogLogs on made-up data. For tests.',
  complexity: 'O(1)',
  flags: ['admin'],
  route: 'any',
  system: true,
  run: (ctx, args) => ctx.node.lazyCode.rare().runPfselftest(ctx, args),
})
