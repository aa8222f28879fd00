import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyRange } from './range.ts'

export const xrevrange = command<ServerContext>({
  name: 'XREVRANGE',
  group: 'stream',
  since: '5.0.0',
  arity: -4,
  summary: 'Reads the entries between two IDs, newest first.',
  complexity: 'O(log(N)+M) to read M of N entries.',
  syntax: 'key end start [COUNT count:integer]',
  flags: ['readonly'],
  history: [['6.2.0', 'A `(` before an ID leaves that ID out.']],
  keys: oneKey('RO', 'access'),
  run: (ctx, args) => replyRange(ctx, args, true),
})
