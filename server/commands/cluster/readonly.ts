import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readReplica } from './read-replica.ts'

export const readonly = command<ServerContext>({
  name: 'READONLY',
  group: 'cluster',
  since: '3.0.0',
  arity: 1,
  summary: 'Lets this connection read from a replica instead of being redirected.',
  complexity: 'O(1)',
  flags: ['loading', 'stale', 'fast'],
  route: 'any',
  categories: ['@connection'],
  run: ctx => readReplica(ctx, true),
})
