import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { writeMembers } from './open-set.ts'

export const srem = command<ServerContext>({
  name: 'SREM',
  group: 'set',
  since: '1.0.0',
  arity: -3,
  summary: 'Takes the named members out of a set, and counts those that it had.',
  complexity: 'O(N) for N members given.',
  syntax: 'key member...',
  flags: ['write', 'fast'],
  history: [['2.4.0', 'Takes several members.']],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    const ref = writeMembers(ctx, args, 2, args.argc)
    if (ref === -1) return
    if (ref === 0) return ctx.reply.integer(0)
    const { sets } = ctx.values
    sets.open(ctx.db)
    let removed = 0
    let left = sets.length()
    for (let i = 2; i < args.argc && left > 0; i++) {
      if (!sets.remove(args.buf, args.off[i]!, args.len[i]!)) continue
      removed++
      left--
    }
    if (removed > 0) {
      if (left === 0) ctx.db.remove()
      ctx.changed(args, 1, 's', 'srem')
      ctx.dirty += removed - 1
      if (left === 0) ctx.event(args, 1, 'g', 'del')
    }
    ctx.reply.integer(removed)
  },
})
