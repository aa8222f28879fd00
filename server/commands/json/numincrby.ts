import { oneKey } from '../../../shared/command/command.ts'
import { changeNumbers } from './change-numbers.ts'
import { jsonCommand } from './document.ts'

export const jsonNumincrby = jsonCommand({
  name: 'JSON.NUMINCRBY',
  arity: 4,
  summary: 'Adds to each number at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key path number:double',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    changeNumbers(ctx, args, 'add', 'json.numincrby')
  },
})
