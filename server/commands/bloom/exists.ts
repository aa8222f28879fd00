import { oneKey } from '../../../shared/command/command.ts'
import { bloomCommand, replyPresence } from './filter.ts'

export const bfExists = bloomCommand({
  name: 'BF.EXISTS',
  arity: 3,
  summary: 'Tells whether a Bloom filter probably has an item.',
  complexity: 'O(L*H) for L layers with H hashes each.',
  syntax: 'key item',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: replyPresence,
})
