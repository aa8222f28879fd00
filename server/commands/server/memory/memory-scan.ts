import { command } from '../../../../shared/command/command.ts'
import type { NodeContext } from '../../../subsystems.ts'

export const memoryScan = command<NodeContext>({
  name: 'SCAN',
  group: 'server',
  since: '7.2.4',
  arity: 4,
  summary: 'Measures about 250 keys, and tells the biggest and the sums by prefix.',
  complexity: 'O(1)',
  syntax: 'db:integer cursor:integer',
  details: [
    'The reply: next cursor, keys, bytes, rows of (key, type, bytes), rows of (prefix, keys, bytes).',
    'In a cluster, rows of (slot, bytes) follow.',
  ],
  flags: ['admin', 'noscript'],
  tips: ['nondeterministic_output'],
  run: (ctx, args) => ctx.node.lazyCode.rare().runMemoryScan(ctx, args),
})
