/**
 * HEXPIRE, HPEXPIRE, HEXPIREAT, HPEXPIREAT: the same command with seconds or milliseconds, relative or
 * absolute, and with a condition. A time in the past deletes the field at once. As in Redis, an expired field
 * that has not been deleted yet still counts: it gets the new time and lives on. Replicas get absolute times
 * for the fields that really changed.
 */

import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { isPastAlready } from '../past-already.ts'
import { type Fields, type FieldsForm, readFieldOptions, UNKNOWN } from './field-options.ts'
import { readFieldTime } from './field-time.ts'
import { dropEmpty, openToWrite, retime } from './open-hash.ts'
import { tellFields } from './tell-fields.ts'

/** The reply for a field, besides -2 when it does not exist. */
const REFUSED = 0
const CHANGED = 1
export const DELETED = 2

const CONDITIONS = ['NX', 'XX', 'GT', 'LT'] as const
type Condition = (typeof CONDITIONS)[number] | null

const FORM: FieldsForm = {
  step: 1,
  least: 2,
  tooFew: 'ERR FIELDS requires at least numfields and one field argument',
  badCount: 'ERR Parameter `numFields` should be greater than 0',
}

export function expireFields(
  ctx: ServerContext,
  args: Args,
  seconds: boolean,
  relative: boolean,
  name: string,
): void {
  if (!openToWrite(ctx, args)) return
  const at = readFieldTime(ctx, args, 2, seconds, relative, name)
  const options = at < 0 ? null : readExpireOptions(ctx, args, FORM)
  if (options === null) return
  const { first, end, condition } = options
  const { reply, values } = ctx
  const { buf, off, len } = args
  const done: Uint8Array[] = []
  const past = isPastAlready(ctx, at)
  reply.array(end - first)
  for (let i = first; i < end; i++) {
    const found = values.hashes.find(buf, off[i]!, len[i]!)
    const result = found ? expireField(ctx, args, i, at, condition) : -2
    if (result > REFUSED) done.push(args.view(i))
    reply.integer(result)
  }
  if (done.length === 0) return
  const event = past ? 'hdel' : 'hexpire'
  ctx.changed(args, 1, 'h', event)
  tellFields(ctx, args, event, done)
  ctx.dirty += done.length - 1
  retime(ctx)
  dropEmpty(ctx, args)
  const log = ctx.logAs(past ? 'HDEL' : 'HPEXPIREAT')?.arg(args, 1)
  if (!past) {
    log?.number(at)
    if (condition !== null) log?.text(condition)
    log?.text('FIELDS').number(done.length)
  }
  log?.words(done)
}

/** Parses what follows the time; null after an error reply. */
export function readExpireOptions(
  ctx: ServerContext,
  args: Args,
  form: FieldsForm,
): (Fields & { readonly condition: Condition }) | null {
  const conditions: Condition[] = []
  const fields = readFieldOptions(ctx, args, 3, form, i => {
    const word = CONDITIONS.find(each => args.is(i, each))
    if (word === undefined) return UNKNOWN
    if (!conditions.includes(word)) conditions.push(word)
    return i
  })
  if (fields === null) return null
  if (conditions.length <= 1)
    return { first: fields.first, end: fields.end, condition: conditions[0] ?? null }
  ctx.reply.error('ERR Multiple condition flags specified')
  return null
}

/** Sets the expiry of the field just found, at argument i, or deletes the field if that time has passed. */
export function expireField(
  ctx: ServerContext,
  args: Args,
  i: number,
  at: number,
  condition: Condition,
): number {
  const { hashes } = ctx.values
  if (!allowed(condition, hashes.expiry, at)) return REFUSED
  if (isPastAlready(ctx, at)) {
    hashes.remove()
    return DELETED
  }
  if (!hashes.timed) {
    hashes.makeTimed()
    hashes.find(args.buf, args.off[i]!, args.len[i]!)
  }
  // 0 would mean no expiry.
  hashes.setExpiry(Math.max(at, 1))
  return CHANGED
}

/**
 * Whether a field that expires at `now` (0: never, which counts as infinitely late) may get the time `next`.
 */
export function allowed(condition: Condition, now: number, next: number): boolean {
  switch (condition) {
    case 'NX':
      return now === 0
    case 'XX':
      return now !== 0
    case 'GT':
      return now !== 0 && next > now
    case 'LT':
      return now === 0 || next < now
    default:
      return true
  }
}
