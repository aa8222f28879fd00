import { oneKey } from '../../../shared/command/command.ts'
import { changeNumbers } from './change-numbers.ts'
import { jsonCommand } from './document.ts'

export const jsonNummultby = jsonCommand({
  name: 'JSON.NUMMULTBY',
  arity: 4,
  summary: 'Multiplies each number at a path.',
  complexity: 'O(P) for P bytes that the path passes.',
  syntax: 'key path number:double',
  flags: ['write'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    changeNumbers(ctx, args, 'multiply', 'json.nummultby')
  },
})
