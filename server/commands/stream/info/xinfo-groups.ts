/** XINFO GROUPS. */
import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const xinfoGroups = command<NodeContext>({
  name: 'GROUPS',
  group: 'stream',
  since: '5.0.0',
  arity: 3,
  summary: 'Describes each group of a stream: its place, its lag, and how much it has pending.',
  complexity: 'O(N) for N groups.',
  syntax: 'key',
  flags: ['readonly'],
  history: [['7.0.0', 'Groups have `entries-read` and `lag`.']],
  keys: [{ flags: ['RO', 'access'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run: (ctx, args) => ctx.node.lazyCode.rare().runXinfoGroups(ctx, args),
})
