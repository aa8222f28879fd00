import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { pushElements } from './push-elements.ts'

export const rpushx = command<ServerContext>({
  name: 'RPUSHX',
  group: 'list',
  since: '2.2.0',
  arity: -3,
  summary: 'RPUSH that does nothing if the list is missing.',
  complexity: 'O(N) for N elements given.',
  syntax: 'key element...',
  flags: ['write', 'denyoom', 'fast'],
  history: [['4.0.0', 'Takes several elements.']],
  keys: oneKey('RW', 'insert'),
  run: (ctx, args) => pushElements(ctx, args, false, true),
})
