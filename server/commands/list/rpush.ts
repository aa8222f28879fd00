import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { pushElements } from './push-elements.ts'

export const rpush = command<ServerContext>({
  name: 'RPUSH',
  group: 'list',
  since: '1.0.0',
  arity: -3,
  summary: 'Puts elements at the tail of a list, one after the other.',
  complexity: 'O(N) for N elements given.',
  syntax: 'key element...',
  flags: ['write', 'denyoom', 'fast'],
  history: [['2.4.0', 'Takes several elements.']],
  keys: oneKey('RW', 'insert'),
  run: (ctx, args) => pushElements(ctx, args, false, false),
})
