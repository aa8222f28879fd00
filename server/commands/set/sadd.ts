import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { createSet } from './create-set.ts'
import { writeMembers } from './open-set.ts'

export const sadd = command<ServerContext>({
  name: 'SADD',
  group: 'set',
  since: '1.0.0',
  arity: -3,
  summary: 'Puts members into a set, and counts those that are new.',
  complexity: 'O(N) for N members given.',
  syntax: 'key member...',
  flags: ['write', 'denyoom', 'fast'],
  history: [['2.4.0', 'Takes several members.']],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    const ref = writeMembers(ctx, args, 2, args.argc)
    if (ref === -1) return
    const { sets } = ctx.values
    if (ref === 0) createSet(ctx, args, 2, args.argc - 2)
    else {
      sets.open(ctx.db)
      sets.expect(args.argc - 2)
    }
    let added = 0
    for (let i = 2; i < args.argc; i++) if (sets.add(args.buf, args.off[i]!, args.len[i]!)) added++
    if (added > 0) {
      ctx.changed(args, 1, 's', 'sadd')
      ctx.dirty += added - 1
    }
    ctx.reply.integer(added)
  },
})
