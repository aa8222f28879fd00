import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const xcfgset = command<NodeContext>({
  name: 'XCFGSET',
  group: 'stream',
  since: '8.6.0',
  arity: -2,
  summary: 'Sets how long a stream remembers the IDs of idempotent producers, and how many of each.',
  complexity: 'O(1)',
  syntax: 'key [IDMP-DURATION idmp-duration:integer] [IDMP-MAXSIZE idmp-maxsize:integer]',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runXcfgset(ctx, args),
})
