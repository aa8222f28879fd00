import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { refcountOf } from './encoding.ts'
import { inspect } from './inspect.ts'

export const objectRefcount = command<ServerContext>({
  name: 'REFCOUNT',
  group: 'generic',
  since: '2.2.3',
  arity: 3,
  summary: 'Answers 1, or 2147483647 for a small integer that Redis would share among keys.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly'],
  categories: ['@keyspace'],
  tips: ['nondeterministic_output'],
  keys: [{ flags: ['RO'], begin: { index: 2 }, find: { last: 0, step: 1, limit: 0 } }],
  run(ctx, args) {
    const { db, reply, server } = ctx
    if (inspect(ctx, args)) reply.integer(refcountOf(db.records, server.settings))
  },
})
