import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { deleteKey } from '../delete-key.ts'
import { replyOld } from './reply-old.ts'

export const getdel = command<ServerContext>({
  name: 'GETDEL',
  group: 'string',
  since: '6.2.0',
  arity: 2,
  summary: 'Reads a string and removes its key.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    const ref = replyOld(ctx, args)
    if (ref === 0 || ref === -1) return
    deleteKey(ctx, args, false)
  },
})
