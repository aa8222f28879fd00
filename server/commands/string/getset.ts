import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { replyOld } from './reply-old.ts'

export const getset = command<ServerContext>({
  name: 'GETSET',
  group: 'string',
  since: '1.0.0',
  arity: 3,
  summary: 'Stores a string, and answers with the one that it replaces.',
  complexity: 'O(1)',
  syntax: 'key value',
  flags: ['write', 'denyoom', 'fast'],
  deprecated: { since: '6.2.0', replacedBy: '`SET ... GET`' },
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    if (replyOld(ctx, args) === -1) return
    // As in Redis, reading and writing count as two uses of the key.
    if (ctx.db.write(args, 1) !== 0) ctx.overwritesByString(args, 1)
    ctx.db.set(args.buf, args.off[2]!, args.len[2]!, -1)
    ctx.changed(args, 1, '$', 'set')
    ctx.logAs('SET')?.args(args, 1, 3)
  },
})
