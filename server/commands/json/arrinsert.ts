import { oneKey } from '../../../shared/command/command.ts'
import { integerAt, jsonCommand } from './document.ts'
import { insertElements } from './insert-elements.ts'

export const jsonArrinsert = jsonCommand({
  name: 'JSON.ARRINSERT',
  arity: -5,
  summary: 'Adds values before an index of each array at a path.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key path index:integer value...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    insertElements(ctx, args, 4, integerAt(args, 3))
  },
})
