import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readReplica } from './read-replica.ts'

export const readwrite = command<ServerContext>({
  name: 'READWRITE',
  group: 'cluster',
  since: '3.0.0',
  arity: 1,
  summary: "Undoes READONLY: a replica redirects this connection's reads again.",
  complexity: 'O(1)',
  flags: ['loading', 'stale', 'fast'],
  route: 'any',
  categories: ['@connection'],
  run: ctx => readReplica(ctx, false),
})
