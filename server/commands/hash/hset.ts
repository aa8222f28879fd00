import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { setFields } from './set-fields.ts'

export const hset = command<ServerContext>({
  name: 'HSET',
  group: 'hash',
  since: '2.0.0',
  arity: -4,
  summary: 'Stores values in fields of a hash, and counts the fields that are new.',
  complexity: 'O(N) for N fields given.',
  syntax: 'key (field value)...',
  flags: ['write', 'denyoom', 'fast'],
  history: [['4.0.0', 'Takes several fields.']],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const created = setFields(ctx, args, 'hset')
    if (created >= 0) ctx.reply.integer(created)
  },
})
