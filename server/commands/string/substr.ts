import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyRange } from './reply-range.ts'

export const substr = command<ServerContext>({
  name: 'SUBSTR',
  group: 'string',
  since: '1.0.0',
  arity: 4,
  summary: 'The old name of GETRANGE.',
  complexity: 'O(N) for N bytes read.',
  syntax: 'key start:integer end:integer',
  flags: ['readonly'],
  deprecated: { since: '2.0.0', replacedBy: '`GETRANGE`' },
  keys: oneKey('RO', 'access'),
  run: replyRange,
})
