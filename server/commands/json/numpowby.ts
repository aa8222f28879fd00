import { oneKey } from '../../../shared/command/command.ts'
import { changeNumbers } from './change-numbers.ts'
import { jsonCommand } from './document.ts'

export const jsonNumpowby = jsonCommand({
  name: 'JSON.NUMPOWBY',
  arity: 4,
  summary: 'Raises each number at a path to a power.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key path number:double',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    changeNumbers(ctx, args, 'power', 'json.numpowby')
  },
})
