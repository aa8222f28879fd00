import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { seenAt } from '../hash/reply-fields.ts'
import { LargeMembers } from './large-members.ts'
import { openVisible } from './open-set.ts'
import { replyMembers } from './reply-members.ts'

export const smembers = command<ServerContext>({
  name: 'SMEMBERS',
  group: 'set',
  since: '1.0.0',
  arity: 2,
  summary: 'Lists a whole set.',
  complexity: 'O(N) for a set of N members.',
  syntax: 'key',
  flags: ['readonly'],
  tips: ['nondeterministic_output_order'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    ctx.brief = true
    const ref = ctx.read(args, 1, type.set)
    if (ref === -1) return
    if (ref === 0) return ctx.reply.set(0)
    const { sets } = ctx.values
    openVisible(ctx, sets)
    const count = sets.length()
    ctx.reply.set(count)
    if (ctx.mayReplyInPieces(count)) ctx.replyInPieces(new LargeMembers(seenAt(ctx)))
    else replyMembers(ctx.reply, sets)
  },
})
