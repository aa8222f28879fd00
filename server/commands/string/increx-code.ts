/**
 * INCREX: adds to a number within bounds, and sets the key's expiry. As in Redis 8.8, with NX and XX, which
 * only Valkey 9.2 has. Logged as a SET of the result, or as a DEL if the expiry has passed.
 */

import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { TEXT } from '../../values/string/string-forms.ts'
import { type } from '../../values/type-numbers.ts'
import { deleteKey } from '../delete-key.ts'
import { isPastAlready } from '../past-already.ts'
import { EXPIRY_BAD, isExpiry, readExpiry } from './expiry-option.ts'
import { floats, integers, type Numbers } from './increx-numbers.ts'

export function runIncrex(ctx: ServerContext, args: Args): void {
  const options = readOptions(args)
  if (typeof options === 'string') return ctx.reply.error(options)
  if (options.float) increase(ctx, args, options, floats)
  else increase(ctx, args, options, integers)
}

/** Arguments of the values and of the expiry option; 0 when missing. */
type Options = {
  nx: boolean
  xx: boolean
  float: boolean
  increment: number
  lower: number
  upper: number
  saturate: boolean
  expiry: number
  persist: boolean
  enx: boolean
}

/** The options, or an error text: unlike in SET, none may be repeated. */
function readOptions(args: Args): Options | string {
  const options: Options = {
    nx: false,
    xx: false,
    float: false,
    increment: 0,
    lower: 0,
    upper: 0,
    saturate: false,
    expiry: 0,
    persist: false,
    enx: false,
  }
  for (let i = 2; i < args.argc; i++) {
    if (isFlag(args, i, options)) continue
    if (i + 1 === args.argc) return errors.syntax
    if (options.increment === 0 && (args.is(i, 'BYINT') || args.is(i, 'BYFLOAT'))) {
      options.float = args.is(i, 'BYFLOAT')
      options.increment = ++i
      const { parse, badIncrement } = options.float ? floats : integers
      if (parse(args.buf, args.off[i]!, args.len[i]!) === null) return badIncrement
    } else if (options.lower === 0 && args.is(i, 'LBOUND')) options.lower = ++i
    else if (options.upper === 0 && args.is(i, 'UBOUND')) options.upper = ++i
    else if (options.expiry === 0 && !options.persist && isExpiry(args, i, 0)) options.expiry = i++
    else return errors.syntax
  }
  return options
}

/** Parses an option without a value; false when argument i is not one that is allowed here. */
function isFlag(args: Args, i: number, options: Options): boolean {
  const { nx, xx, saturate, persist, enx, expiry } = options
  if (!nx && !xx && args.is(i, 'NX')) options.nx = true
  else if (!nx && !xx && args.is(i, 'XX')) options.xx = true
  else if (!saturate && args.is(i, 'SATURATE')) options.saturate = true
  else if (!persist && !enx && expiry === 0 && args.is(i, 'PERSIST')) options.persist = true
  else if (!persist && !enx && args.is(i, 'ENX')) options.enx = true
  else return false
  return true
}

function increase<N>(ctx: ServerContext, args: Args, options: Options, numbers: Numbers<N>): void {
  const { reply, db } = ctx
  const request = readNumbers(ctx, args, options, numbers)
  if (request === null) return
  if (options.enx && options.expiry === 0) return reply.error('ERR ENX flag requires an expiration')
  const expireAt = options.expiry === 0 ? -1 : readExpiry(ctx, args, options.expiry, 'increx')
  if (expireAt === EXPIRY_BAD) return
  const ref = ctx.write(args, 1, type.string)
  if (ref === -1) return
  const { records } = db
  const old =
    ref === 0 ? numbers.zero : numbers.parse(records.valueBytes, records.valueAt, records.valueLength)
  if (old === null) return reply.error(numbers.badValue)
  if (!numbers.isFinite(old)) return reply.error('ERR value cannot be Infinity')
  const declined = (options.nx && ref !== 0) || (options.xx && ref === 0)
  const sum = declined ? null : bounded(old, request, options.saturate, numbers)
  const applied = sum === null ? numbers.zero : numbers.add(sum, numbers.negate(old))
  if (applied === null || !numbers.isFinite(applied)) return reply.error(numbers.badApplied)
  if (sum !== null) store(ctx, args, options, ref, numbers.format(sum), expireAt)
  reply.array(2)
  numbers.reply(reply, sum ?? old)
  numbers.reply(reply, applied)
}

type Request<N> = { increment: N; lower: N; upper: N }

/** Parses the numbers among the arguments; null after an error reply. */
function readNumbers<N>(
  ctx: ServerContext,
  args: Args,
  options: Options,
  numbers: Numbers<N>,
): Request<N> | null {
  const read = (i: number, otherwise: N, error: string): N | null => {
    const n = i === 0 ? otherwise : numbers.parse(args.buf, args.off[i]!, args.len[i]!)
    if (n === null) ctx.reply.error(error)
    return n
  }
  const increment = read(options.increment, numbers.one, numbers.badIncrement)
  if (increment === null) return null
  if (!numbers.isFinite(increment)) {
    ctx.reply.error('ERR BYFLOAT increment cannot be Infinity')
    return null
  }
  const lower = read(options.lower, numbers.lowest, `ERR LBOUND ${numbers.badBound}`)
  const upper = lower === null ? null : read(options.upper, numbers.highest, `ERR UBOUND ${numbers.badBound}`)
  if (lower === null || upper === null) return null
  if (numbers.compare(lower, upper) <= 0) return { increment, lower, upper }
  ctx.reply.error("ERR LBOUND can't be greater than UBOUND")
  return null
}

/**
 * The sum. If it exceeds a bound or the type's limits: with `saturate` that bound or limit, otherwise null.
 */
function bounded<N>(
  old: N,
  { increment, lower, upper }: Request<N>,
  saturate: boolean,
  numbers: Numbers<N>,
): N | null {
  const sum = numbers.add(old, increment)
  if (sum === null && !saturate) return null
  const reached = sum ?? (numbers.isNegative(increment) ? numbers.lowest : numbers.highest)
  const below = numbers.compare(reached, lower) < 0
  if (!below && numbers.compare(reached, upper) <= 0) return reached
  if (!saturate) return null
  return below ? lower : upper
}

/** Stores the result and its expiry under the key at argument 1, just looked up as `ref`. */
function store(
  ctx: ServerContext,
  args: Args,
  options: Options,
  ref: number,
  text: string,
  expireAt: number,
): void {
  const { db, server } = ctx
  const before = ref === 0 ? -1 : db.records.expireAt
  const dated = expireAt >= 0 && !(options.enx && before >= 0)
  if (dated && isPastAlready(ctx, expireAt)) {
    if (ref !== 0) deleteKey(ctx, args, server.settings.lazyfreeLazyExpire)
    return
  }
  const bytes = latin1Bytes(text)
  db.set(bytes, 0, bytes.length, dated ? expireAt : options.persist ? -1 : before)
  const { records } = db
  if (options.float) records.setWord0(records.ref, (records.meta |= TEXT))
  ctx.changed(args, 1, '$', options.float ? floats.event : integers.event)
  if (options.persist && before >= 0) ctx.event(args, 1, 'g', 'persist')
  if (dated) ctx.event(args, 1, 'g', 'expire')
  const time = dated ? ['PXAT', String(expireAt)] : options.persist ? [] : ['KEEPTTL']
  ctx.logAs('SET')?.arg(args, 1).bytes(bytes).words(time)
}
