/** RESTORE-CHUNK and RESTORE-FINISH; `restore-chunk-code.ts` explains and runs them. */
import { command, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const restoreChunk = command<NodeContext>({
  name: 'RESTORE-CHUNK',
  group: 'generic',
  since: '8.8.0',
  arity: 4,
  summary: 'Adds the next chunk of a DUMP payload to a list that expires. Not for clients.',
  complexity: 'O(N) for N bytes of the chunk.',
  syntax: 'list:key index:integer chunk',
  flags: ['write', 'denyoom'],
  categories: ['@keyspace', '@dangerous'],
  system: true,
  keys: oneKey('RW', 'insert'),
  run: (ctx, args) => ctx.node.lazyCode.rare().runRestoreChunk(ctx, args),
})

export const restoreFinish = command<NodeContext>({
  name: 'RESTORE-FINISH',
  group: 'generic',
  since: '8.8.0',
  arity: -3,
  summary:
    'Makes a key of the chunks that RESTORE-CHUNK has collected, and deletes their list. Not for clients.',
  complexity: 'O(1) after RESTORE-CHUNK; otherwise O(N) for N bytes of chunks.',
  syntax: 'list:key key:key#1 [REPLACE] [PXAT unix-time-milliseconds:unix-time]',
  flags: ['write', 'denyoom'],
  categories: ['@keyspace', '@dangerous'],
  system: true,
  keys: [
    { flags: ['RW', 'access', 'delete'], begin: { index: 1 }, find: { last: 0, step: 1, limit: 0 } },
    { flags: ['OW', 'update'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } },
  ],
  run: (ctx, args) => ctx.node.lazyCode.rare().runRestoreFinish(ctx, args),
})
