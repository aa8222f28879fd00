import { oneKey } from '../../../shared/command/command.ts'
import { cuckooCommand, replyPresence } from './filter.ts'

export const cfExists = cuckooCommand({
  name: 'CF.EXISTS',
  arity: 3,
  summary: 'Tells whether a Cuckoo filter probably has an item.',
  complexity: 'O(L) for L layers.',
  syntax: 'key item',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run: replyPresence,
})
