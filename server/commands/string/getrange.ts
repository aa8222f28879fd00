import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyRange } from './reply-range.ts'

export const getrange = command<ServerContext>({
  name: 'GETRANGE',
  group: 'string',
  since: '2.4.0',
  arity: 4,
  summary: 'Reads the bytes of a string from one position to another, both included.',
  complexity: 'O(N) for N bytes read.',
  syntax: 'key start:integer end:integer',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run: replyRange,
})
