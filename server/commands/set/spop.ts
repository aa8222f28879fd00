/**
 * SPOP. From a packed set, and when a large part of a table is removed, the members are chosen in one walk in
 * which every choice is equally likely (selection sampling); otherwise they are sampled one by one. Replicas
 * get an SREM of the members.
 */

import { command, oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { deletion } from '../../engine/propagation.ts'
import type { Sets } from '../../values/set/set.ts'
import { isTimedSet, type } from '../../values/type-numbers.ts'
import { LargeMembers } from './large-members.ts'
import { reclaimSets } from './open-set.ts'
import { replyMember, replyMembers } from './reply-members.ts'
import { chosen, WALK_FROM } from './selection.ts'

/** The most members in one SREM. */
const LOG_BATCH = 1024
/** If at least this many times the remaining number is removed, Redis creates a new set from the rest. */
const NEW_SET_FROM = 5

export const spop = command<ServerContext>({
  name: 'SPOP',
  group: 'set',
  since: '1.0.0',
  arity: -2,
  summary: 'Takes members out of a set by chance.',
  complexity: 'O(N) for N members taken.',
  syntax: 'key [count:integer@3.2.0]',
  flags: ['write', 'fast'],
  tips: ['nondeterministic_output'],
  history: [['3.2.0', 'Takes a count.']],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    const { db, reply } = ctx
    if (args.argc > 3) return reply.error(errors.syntax)
    if (args.argc === 3) return popMany(ctx, args)
    const ref = writeSet(ctx, args)
    if (ref === -1) return
    if (ref === 0) return reply.null()
    const { sets } = ctx.values
    sets.open(db)
    sets.sample(ctx.random)
    replyMember(reply, sets)
    logMember(ctx, args, sets, 0)
    sets.removeAt(sets.place)
    ctx.changed(args, 1, 's', 'spop')
    if (sets.length() > 0) return
    db.remove()
    ctx.event(args, 1, 'g', 'del')
  },
})

/** `ctx.write`, after which the set has no expired members. */
function writeSet(ctx: ServerContext, args: Args): number {
  const ref = ctx.write(args, 1, type.set)
  if (ref === 0 || ref === -1 || !isTimedSet(ctx.db.records.meta)) return ref
  reclaimSets(ctx, args, 1, 2)
  return ctx.db.writeAgain(args, 1)
}

function popMany(ctx: ServerContext, args: Args): void {
  const { db, reply } = ctx
  const asked = args.int64(2)
  if (asked === null || asked < 0n) return reply.error(errors.positive)
  const ref = writeSet(ctx, args)
  if (ref === -1) return
  if (ref === 0 || asked === 0n) return reply.set(0)
  const { sets } = ctx.values
  sets.open(db)
  const size = sets.length()
  const count = Math.min(Number(asked), size)
  reply.set(count)
  ctx.changed(args, 1, 's', 'spop')
  ctx.dirty += count - 1
  if (count === size) {
    if (ctx.mayReplyInPieces(count)) ctx.replyInPieces(new LargeMembers(0))
    else replyMembers(reply, sets)
    db.remove()
    ctx.event(args, 1, 'g', 'del')
    ctx.logAs(deletion(ctx.server.settings.lazyfreeLazyServerDel))?.arg(args, 1)
    return
  }
  if (!sets.isLarge || count * WALK_FROM > size) popByWalk(ctx, args, sets, count)
  else {
    for (let i = 0; i < count; i++) {
      sets.sample(ctx.random)
      replyMember(reply, sets)
      logMember(ctx, args, sets, i)
      sets.removeAt(sets.place)
    }
  }
  if ((size - count) * NEW_SET_FROM <= count) sets.toListpackIfSmall()
}

function popByWalk(ctx: ServerContext, args: Args, sets: Sets, count: number): void {
  const places = new Int32Array(count)
  let need = count
  let left = sets.length()
  for (let p = sets.walk(0); need > 0; p = sets.walk(p), left--) {
    if (!chosen(ctx.random, need, left)) continue
    replyMember(ctx.reply, sets)
    logMember(ctx, args, sets, count - need)
    places[count - need--] = sets.place
  }
  for (let i = count - 1; i >= 0; i--) sets.removeAt(places[i]!)
}

/** Adds the current member to the SREMs that replicas get instead of SPOP, after `popped` others. */
function logMember(ctx: ServerContext, args: Args, { element }: Sets, popped: number): void {
  if (popped % LOG_BATCH === 0) ctx.logAs('SREM')?.arg(args, 1)
  ctx.logged?.bytes(element.bytes, element.off, element.len)
}
