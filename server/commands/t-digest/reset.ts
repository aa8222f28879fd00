import { oneKey } from '../../../shared/command/command.ts'
import { clearDigest } from '../../values/t-digest/t-digest.ts'
import { digestOf, tDigestCommand } from './digest.ts'

export const tdigestReset = tDigestCommand({
  name: 'TDIGEST.RESET',
  arity: 2,
  summary: 'Makes a t-digest forget all observations.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    clearDigest(digestOf(ctx, ctx.db.write(args, 1)))
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})
