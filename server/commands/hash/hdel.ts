/** HDEL: as in Redis, an expired field that has not been deleted yet counts. */

import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { dropEmpty, openToWrite } from './open-hash.ts'
import { fieldsToTell, tellFields } from './tell-fields.ts'

export const hdel = command<ServerContext>({
  name: 'HDEL',
  group: 'hash',
  since: '2.0.0',
  arity: -3,
  summary: 'Removes fields from a hash, and counts those that existed.',
  complexity: 'O(N) for N fields given.',
  syntax: 'key field...',
  flags: ['write', 'fast'],
  history: [['2.4.0', 'Takes several fields.']],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    if (!openToWrite(ctx, args)) return
    const { hashes } = ctx.values
    const told = fieldsToTell(ctx)
    let deleted = 0
    for (let i = 2; i < args.argc && hashes.length() > 0; i++) {
      if (!hashes.find(args.buf, args.off[i]!, args.len[i]!)) continue
      hashes.remove()
      told?.push(args.view(i))
      deleted++
    }
    if (deleted > 0) {
      ctx.changed(args, 1, 'h', 'hdel')
      tellFields(ctx, args, 'hdel', told)
      ctx.dirty += deleted - 1
      dropEmpty(ctx, args)
    }
    ctx.reply.integer(deleted)
  },
})
