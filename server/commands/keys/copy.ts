import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const copy = command<NodeContext>({
  name: 'COPY',
  group: 'generic',
  since: '6.2.0',
  arity: -3,
  summary: 'Duplicates a value and its expiry under another key, optionally in another database.',
  complexity: 'O(N) for a value of N bytes.',
  syntax: 'source:key destination:key#1 [DB destination-db:integer] [REPLACE]',
  flags: ['write', 'denyoom'],
  categories: ['@keyspace'],
  keys: [
    { flags: ['RO', 'access'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
    { flags: ['OW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
  ],
  run: (ctx, args) => ctx.node.lazyCode.rare().runCopy(ctx, args),
})
