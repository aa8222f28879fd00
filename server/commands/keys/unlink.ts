import { command, manyKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { removeKeys } from './remove-keys.ts'

export const unlink = command<ServerContext>({
  name: 'UNLINK',
  group: 'generic',
  since: '4.0.0',
  arity: -2,
  summary: 'Does the same as DEL, which never waits for a large value to be freed.',
  complexity: 'O(N) for N keys; large values are freed in the background.',
  syntax: 'key...',
  flags: ['write', 'fast'],
  route: 'split:sum',
  categories: ['@keyspace'],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  keys: manyKeys(1, 1, 'RM', 'delete'),
  run: removeKeys,
})
