/**
 * SRANDMEMBER. A positive count chooses different members, in one walk where that is cheaper than sampling; a
 * negative one allows repetitions (`member-draws.ts`).
 */

import { command, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Sets } from '../../values/set/set.ts'
import { type } from '../../values/type-numbers.ts'
import { seenAt } from '../hash/reply-fields.ts'
import { readDrawCount } from '../long-argument.ts'
import { LargeMembers } from './large-members.ts'
import { MemberDraws } from './member-draws.ts'
import { openVisible } from './open-set.ts'
import { replyMember, replyMembers } from './reply-members.ts'
import { chosen, WALK_FROM } from './selection.ts'

export const srandmember = command<ServerContext>({
  name: 'SRANDMEMBER',
  group: 'set',
  since: '1.0.0',
  arity: -2,
  summary: 'Picks members of a set by chance. A negative count allows repeats.',
  complexity: 'O(N) for N members picked.',
  syntax: 'key [count:integer@2.6.0]',
  flags: ['readonly'],
  tips: ['nondeterministic_output'],
  history: [['2.6.0', 'Takes a count.']],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    if (args.argc > 3) return ctx.reply.error(errors.syntax)
    if (args.argc === 3) return drawMany(ctx, args)
    ctx.brief = true
    const ref = ctx.read(args, 1, type.set)
    if (ref === -1) return
    if (ref === 0) return ctx.reply.null()
    const { sets } = ctx.values
    openVisible(ctx, sets)
    if (sets.length() === 0) return ctx.reply.null()
    sets.sample(ctx.random)
    replyMember(ctx.reply, sets)
  },
})

function drawMany(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const asked = readDrawCount(ctx, args)
  if (asked === null) return
  const ref = ctx.read(args, 1, type.set)
  if (ref === -1) return
  if (ref === 0 || asked === 0n) return reply.array(0)
  const { sets } = ctx.values
  openVisible(ctx, sets)
  const size = sets.length()
  if (size === 0) return reply.array(0)
  if (asked < 0n) return ctx.replyDraws(new MemberDraws(-asked, ctx.random, seenAt(ctx)), size)
  const count = Math.min(Number(asked), size)
  reply.array(count)
  if (count === size && ctx.mayReplyInPieces(count)) ctx.replyInPieces(new LargeMembers(seenAt(ctx)))
  else if (count === size) replyMembers(reply, sets)
  else if (!sets.isLarge || count * WALK_FROM > size) replySome(ctx, sets, count)
  else drawDistinct(ctx, sets, count)
}

function replySome(ctx: ServerContext, sets: Sets, count: number): void {
  let left = sets.length()
  for (let p = sets.walk(0); count > 0; p = sets.walk(p), left--) {
    if (!chosen(ctx.random, count, left)) continue
    replyMember(ctx.reply, sets)
    count--
  }
}

function drawDistinct(ctx: ServerContext, sets: Sets, count: number): void {
  const drawn = new Set<number>()
  while (drawn.size < count) {
    sets.sample(ctx.random)
    if (drawn.has(sets.place)) continue
    drawn.add(sets.place)
    replyMember(ctx.reply, sets)
  }
}
