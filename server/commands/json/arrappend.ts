import { oneKey } from '../../../shared/command/command.ts'
import { jsonCommand } from './document.ts'
import { insertElements } from './insert-elements.ts'

export const jsonArrappend = jsonCommand({
  name: 'JSON.ARRAPPEND',
  arity: -4,
  summary: 'Adds values to the end of each array at a path.',
  complexity: 'O(P+V) for P bytes that the path passes and V bytes of values.',
  syntax: 'key path value...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    insertElements(ctx, args, 3, null)
  },
})
