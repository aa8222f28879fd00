/**
 * MSETEX: MSET with one condition and one expiry for all keys. Redis 8.4 and Valkey 9.1 agree. Logged as an
 * MSET or as SETs, which replicas and append only files of 7.2 understand; Redis logs MSETEX with an absolute
 * time.
 */
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { prefetchKeys } from '../../keyspace/table/prefetch.ts'
import { EXPIRY_BAD, isExpiry, readExpiry } from './expiry-option.ts'

const KEYS_MAX = 2 ** 31 - 1
/** Argument of the first key. */
const FIRST = 2

export function runMsetex(ctx: ServerContext, args: Args): void {
  const { reply } = ctx
  const keys = args.integer(1)
  if (!(keys >= 1 && keys <= KEYS_MAX)) return reply.error('ERR invalid numkeys value')
  const end = FIRST + 2 * keys
  if (end > args.argc) return reply.error('ERR wrong number of key-value pairs')
  const options = readOptions(args, end)
  if (options === null) return reply.error(errors.syntax)
  const { expiry, keepTtl } = options
  const expireAt = expiry === 0 ? -1 : readExpiry(ctx, args, expiry, 'msetex')
  if (expireAt === EXPIRY_BAD) return
  prefetchKeys(ctx.db.table, args, FIRST, 2, end)
  if (options.nx || options.xx) {
    for (let i = FIRST; i < end; i += 2) {
      if ((ctx.db.write(args, i) !== 0) === options.nx) return reply.integer(0)
    }
  }
  setAll(ctx, args, end, expireAt, keepTtl)
  logSets(ctx, args, end, expireAt, keepTtl)
  reply.integer(1)
}

type Options = { nx: boolean; xx: boolean; keepTtl: boolean; expiry: number }

/**
 * Parses the options from argument `from` on; `expiry` is the argument of the expiry option, 0 for none. Null
 * for a syntax error.
 */
function readOptions(args: Args, from: number): Options | null {
  const options = { nx: false, xx: false, keepTtl: false, expiry: 0 }
  for (let i = from; i < args.argc; i++) {
    if (!options.xx && args.is(i, 'NX')) options.nx = true
    else if (!options.nx && args.is(i, 'XX')) options.xx = true
    else if (options.expiry === 0 && args.is(i, 'KEEPTTL')) options.keepTtl = true
    else if (!options.keepTtl && isExpiry(args, i, options.expiry)) options.expiry = i++
    else return null
  }
  return options
}

function setAll(ctx: ServerContext, args: Args, end: number, expireAt: number, keepTtl: boolean): void {
  const { db } = ctx
  for (let i = FIRST; i < end; i += 2) {
    const ref = db.write(args, i)
    if (ref !== 0) ctx.overwritesByString(args, i)
    const at = keepTtl && ref !== 0 ? db.records.expireAt : expireAt
    db.set(args.buf, args.off[i + 1]!, args.len[i + 1]!, at)
    ctx.changed(args, i, '$', 'set')
    if (expireAt >= 0) ctx.event(args, i, 'g', 'expire')
  }
}

function logSets(ctx: ServerContext, args: Args, end: number, expireAt: number, keepTtl: boolean): void {
  if (expireAt < 0 && !keepTtl) {
    ctx.logAs('MSET')?.args(args, FIRST, end)
    return
  }
  for (let i = FIRST; i < end; i += 2) {
    const log = ctx.logAs('SET')?.args(args, i, i + 2)
    if (keepTtl) log?.text('KEEPTTL')
    else log?.text('PXAT').number(expireAt)
  }
}
