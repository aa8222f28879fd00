/**
 * Runs SEXPIRE, STTL and their relatives, SPERSIST and SADDEX, with the parsers of the commands for hashes.
 * Unlike a field, a member that has expired cannot get a new time. Replicas get SADD, SREM, SPERSIST, and
 * SPEXPIREAT for the members that really changed.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import { allowed, readExpireOptions } from '../hash/expire-fields.ts'
import { FieldExpiry } from '../hash/field-expiry.ts'
import { firstField } from '../hash/field-list.ts'
import { type Fields, type FieldsForm, REFUSED, readFieldOptions } from '../hash/field-options.ts'
import { readFieldTime } from '../hash/field-time.ts'
import { admitsLaterWrite, EXPIRING_MEMBERS } from '../later-write.ts'
import { isPastAlready } from '../past-already.ts'
import { createSet } from './create-set.ts'
import { demandTimes, setExpiry } from './member-times.ts'
import { openVisible, writeMembers } from './open-set.ts'

/** The replies for a member. */
const MISSING = -2
const NO_EXPIRY = -1
const UNCHANGED = 0
const CHANGED = 1
const DELETED = 2

const EXPIRE_FORM: FieldsForm = {
  word: 'MEMBERS',
  step: 1,
  least: 2,
  tooFew: 'ERR MEMBERS requires at least nummembers and one member argument',
  badCount: 'ERR Parameter `numMembers` should be greater than 0',
}

const ADD_FORM: FieldsForm = {
  word: 'MEMBERS',
  step: 1,
  least: 1,
  tooFew: wrongArity('saddex'),
  badCount: 'ERR invalid number of members',
}

export function expireMembers(
  ctx: NodeContext,
  args: Args,
  seconds: boolean,
  relative: boolean,
  name: string,
): void {
  if (refusesType(ctx, args)) return
  const at = readFieldTime(ctx, args, 2, seconds, relative, name)
  const options = at < 0 ? null : readExpireOptions(ctx, args, EXPIRE_FORM)
  if (options === null) return
  const isPast = isPastAlready(ctx, at)
  if (!isPast && !admitsLaterWrite(ctx, EXPIRING_MEMBERS)) return
  const { first, end, condition } = options
  const ref = writeMembers(ctx, args, first, end)
  if (ref === -1) return
  const { reply } = ctx
  const { sets } = ctx.values
  const { buf, off, len } = args
  if (ref !== 0) sets.open(ctx.db)
  if (ref !== 0 && !isPast) demandTimes(sets)
  const done: Uint8Array[] = []
  reply.array(end - first)
  for (let i = first; i < end; i++) {
    if (ref === 0 || !sets.contains(buf, off[i]!, len[i]!)) reply.integer(MISSING)
    else if (!allowed(condition, sets.expiry, at)) reply.integer(UNCHANGED)
    else {
      if (isPast) sets.remove(buf, off[i]!, len[i]!)
      // 0 would mean no expiry.
      else setExpiry(sets, buf, off[i]!, len[i]!, Math.max(at, 1))
      done.push(args.view(i))
      reply.integer(isPast ? DELETED : CHANGED)
    }
  }
  if (isPast) tellRemoved(ctx, args, done)
  else tellTimes(ctx, args, done, at)
}

export function persistMembers(ctx: NodeContext, args: Args): void {
  const first = refusesType(ctx, args) ? 0 : firstField(ctx, args, 2, 'MEMBERS')
  const ref = first === 0 ? -1 : writeMembers(ctx, args, first, args.argc)
  if (ref === -1) return
  const { reply } = ctx
  const { sets } = ctx.values
  const { buf, off, len } = args
  if (ref !== 0) sets.open(ctx.db)
  const done: Uint8Array[] = []
  reply.array(args.argc - first)
  for (let i = first; i < args.argc; i++) {
    if (ref === 0 || !sets.contains(buf, off[i]!, len[i]!)) reply.integer(MISSING)
    else if (sets.expiry === 0) reply.integer(NO_EXPIRY)
    else {
      setExpiry(sets, buf, off[i]!, len[i]!, 0)
      done.push(args.view(i))
      reply.integer(CHANGED)
    }
  }
  if (done.length === 0) return
  ctx.db.retime(sets.nextExpiry())
  tell(ctx, args, 'spersist', done)
}

export function replyTimes(ctx: NodeContext, args: Args, seconds: boolean, relative: boolean): void {
  const ref = ctx.read(args, 1, type.set)
  const first = ref === -1 ? 0 : firstField(ctx, args, 2, 'MEMBERS')
  if (first === 0) return
  const { reply } = ctx
  const { sets } = ctx.values
  if (ref !== 0) openVisible(ctx, sets)
  reply.array(args.argc - first)
  for (let i = first; i < args.argc; i++) {
    if (ref === 0 || !sets.contains(args.buf, args.off[i]!, args.len[i]!)) reply.integer(MISSING)
    else if (sets.expiry === 0) reply.integer(NO_EXPIRY)
    else {
      const ms = relative ? sets.expiry - ctx.now : sets.expiry
      reply.integer(seconds ? Math.floor((ms + 999) / 1000) : ms)
    }
  }
}

/** SADDEX. */
export function addMembers(ctx: NodeContext, args: Args): void {
  const expiry = new FieldExpiry('saddex', 'KEEPTTL')
  const options = readAddOptions(ctx, args, expiry)
  if (options === null) return
  const { at } = expiry
  const isPast = at >= 0 && isPastAlready(ctx, at)
  const isTimed = at >= 0 && !isPast
  if (isTimed && !admitsLaterWrite(ctx, EXPIRING_MEMBERS)) return
  const { first, end, mustExist } = options
  const ref = writeMembers(ctx, args, first, end)
  if (ref === -1) return
  const { reply } = ctx
  const { sets } = ctx.values
  if (ref !== 0) sets.open(ctx.db)
  const members = Array.from({ length: end - first }, (_, i) => args.view(first + i))
  const exists = (member: Uint8Array): boolean => ref !== 0 && sets.contains(member, 0, member.length)
  if (mustExist !== null && members.some(member => exists(member) !== mustExist)) return reply.integer(0)
  if (isPast) {
    const removed = members.filter(member => ref !== 0 && sets.remove(member, 0, member.length))
    tellRemoved(ctx, args, removed)
    return reply.integer(removed.length > 0 ? 1 : 0)
  }
  // 0 would mean no expiry.
  const wanted = isTimed ? Math.max(at, 1) : 0
  const keepsTimes = !isTimed && expiry.word
  const hasOtherTime = (): boolean => !keepsTimes && sets.expiry !== wanted
  const due = members.filter(member => !exists(member) || hasOtherTime())
  if (due.length === 0) return reply.integer(0)
  if (ref === 0) createSet(ctx, args, first, members.length)
  else if (isTimed) demandTimes(sets)
  if (isTimed) sets.makeTimed()
  else sets.expect(due.length)
  const [changed, retimed]: [Uint8Array[], Uint8Array[]] = [[], []]
  for (const member of due) {
    const isNew = sets.add(member, 0, member.length)
    const isRetimed = sets.contains(member, 0, member.length) && hasOtherTime()
    if (isNew || isRetimed) changed.push(member)
    if (!isRetimed) continue
    setExpiry(sets, member, 0, member.length, wanted)
    retimed.push(member)
  }
  tell(ctx, args, 'sadd', changed)
  ctx.logAs('SADD')?.arg(args, 1).words(due)
  if (isTimed) tellTimes(ctx, args, retimed, at)
  else if (retimed.length > 0) {
    ctx.db.retime(sets.nextExpiry())
    ctx.logAs('SPERSIST')?.arg(args, 1).text('MEMBERS').number(retimed.length).words(retimed)
  }
  reply.integer(1)
}

/** `mustExist` is true for MXX, and false for MNX. Null after an error reply. */
function readAddOptions(
  ctx: NodeContext,
  args: Args,
  expiry: FieldExpiry,
): (Fields & { readonly mustExist: boolean | null }) | null {
  let mustExist: boolean | null = null
  const members = readFieldOptions(ctx, args, 2, ADD_FORM, i => {
    if (!args.is(i, 'MXX') && !args.is(i, 'MNX')) return expiry.take(ctx, args, i)
    if (mustExist !== null) {
      ctx.reply.error('ERR Only one of MXX or MNX arguments can be specified')
      return REFUSED
    }
    mustExist = args.is(i, 'MXX')
    return i
  })
  return members && { first: members.first, end: members.end, mustExist }
}

/** Another type is reported before a fault in the arguments. True after that error reply. */
function refusesType({ db, reply }: NodeContext, args: Args): boolean {
  if (db.peek(args, 1) === 0 || typeOf(db.records.meta) === type.set) return false
  reply.error(errors.wrongType)
  return true
}

function tell(ctx: NodeContext, args: Args, event: string, members: readonly Uint8Array[]): void {
  ctx.changed(args, 1, 's', event)
  ctx.dirty += members.length - 1
  if (ctx.events.membersWanted) ctx.events.fieldsNoted(ctx.db.index, args.view(1), event, members)
}

/** These members of the open set now expire at that time. */
function tellTimes(ctx: NodeContext, args: Args, members: readonly Uint8Array[], at: number): void {
  if (members.length === 0) return
  ctx.db.retime(ctx.values.sets.nextExpiry())
  tell(ctx, args, 'sexpire', members)
  ctx.logAs('SPEXPIREAT')?.arg(args, 1).number(at).text('MEMBERS').number(members.length).words(members)
}

/** These members have left the open set, because their new time has passed. */
function tellRemoved(ctx: NodeContext, args: Args, members: readonly Uint8Array[]): void {
  if (members.length === 0) return
  const isEmpty = ctx.values.sets.length() === 0
  if (isEmpty) ctx.db.remove()
  tell(ctx, args, 'srem', members)
  if (isEmpty) ctx.event(args, 1, 'g', 'del')
  ctx.logAs('SREM')?.arg(args, 1).words(members)
}
