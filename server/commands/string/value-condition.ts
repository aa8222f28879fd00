/**
 * IFEQ, IFNE, IFDEQ and IFDNE: conditions of SET and DELEX (Redis 8.4) on the key's current string, compared
 * directly or by its digest. Those that Valkey 9 has mean the same there.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { sameBytes } from '../../../shared/bytes/copy.ts'
import { Xxh3 } from '../../../shared/bytes/xxh3.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'

/** Hexadecimal digits of a digest. */
const DIGITS = 16
const BAD_DIGEST = 'ERR must be exactly 16 hexadecimal characters'

const hasher = new Xxh3()
const digest = Buffer.alloc(DIGITS / 2)

/** Whether argument i is one of the four conditions, followed by a value. */
export function isCondition(args: Args, i: number): boolean {
  if (i + 1 >= args.argc) return false
  return args.is(i, 'IFEQ') || args.is(i, 'IFNE') || asksDigest(args, i)
}

function asksDigest(args: Args, i: number): boolean {
  return args.is(i, 'IFDEQ') || args.is(i, 'IFDNE')
}

/** Whether a missing key meets the condition at argument i. */
export function asksOther(args: Args, i: number): boolean {
  return args.is(i, 'IFNE') || args.is(i, 'IFDNE')
}

/**
 * Whether the string just looked up meets the condition at argument i; null after an error reply. As in
 * Redis, the form of a digest is checked only if there is a value to compare with.
 */
export function meetsCondition(ctx: ServerContext, args: Args, i: number): boolean | null {
  const same = asksDigest(args, i) ? sameDigest(ctx, args, i + 1) : sameValue(ctx, args, i + 1)
  return same === null ? null : same !== asksOther(args, i)
}

/** Whether the string just looked up equals argument i. */
export function sameValue({ db }: ServerContext, args: Args, i: number): boolean {
  const { valueBytes, valueAt, valueLength } = db.records
  const length = args.len[i]!
  return valueLength === length && sameBytes(valueBytes, valueAt, args.buf, args.off[i]!, length)
}

function sameDigest(ctx: ServerContext, args: Args, i: number): boolean | null {
  const text = args.len[i] === DIGITS ? args.text(i) : ''
  if (/^[\da-f]{16}$/i.test(text)) return digestOf(ctx) === lowerCase(text)
  ctx.reply.error(BAD_DIGEST)
  return null
}

/** The digest of the string just looked up: XXH3 as 16 lower-case hexadecimal digits. */
export function digestOf({ db }: ServerContext): string {
  const { valueBytes, valueAt, valueLength } = db.records
  hasher.hash(valueBytes, valueAt, valueLength)
  digest.writeInt32BE(hasher.high, 0)
  digest.writeInt32BE(hasher.low, 4)
  return digest.toString('hex')
}
