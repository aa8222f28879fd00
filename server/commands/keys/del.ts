import { command, manyKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { removeKeys } from './remove-keys.ts'

export const del = command<ServerContext>({
  name: 'DEL',
  group: 'generic',
  since: '1.0.0',
  arity: -2,
  summary: 'Removes keys of any type, and counts those that existed.',
  complexity: 'O(N) for N keys; large values are freed in the background.',
  syntax: 'key...',
  flags: ['write'],
  route: 'split:sum',
  categories: ['@keyspace'],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  keys: manyKeys(1, 1, 'RM', 'delete'),
  run: removeKeys,
})
