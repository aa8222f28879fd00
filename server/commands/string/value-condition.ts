/**
 * IFEQ, IFNE, IFDEQ and IFDNE: conditions of SET and DELEX (Redis 8.4) on the key's current string, compared
 * directly or by its digest. Those that Valkey 9 has mean the same there.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { sameBytes } from '../../../shared/bytes/copy.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'

/** Hexadecimal digits of a digest. */
const DIGITS = 16
const BAD_DIGEST = 'ERR must be exactly 16 hexadecimal characters'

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
export function meetsCondition(ctx: NodeContext, args: Args, i: number): boolean | null {
  const same = asksDigest(args, i) ? sameDigest(ctx, args, i + 1) : sameValue(ctx, args, i + 1)
  return same === null ? null : same !== asksOther(args, i)
}

/** Whether the string just looked up equals argument i. */
export function sameValue({ db }: Pick<NodeContext, 'db'>, args: Args, i: number): boolean {
  const { valueBytes, valueAt, valueLength } = db.records
  const length = args.len[i]!
  return valueLength === length && sameBytes(valueBytes, valueAt, args.buf, args.off[i]!, length)
}

function sameDigest(ctx: NodeContext, args: Args, i: number): boolean | null {
  const text = args.len[i] === DIGITS ? args.text(i) : ''
  if (/^[\da-f]{16}$/i.test(text)) return ctx.node.lazyCode.xxh().digestOf(ctx.db) === lowerCase(text)
  ctx.reply.error(BAD_DIGEST)
  return null
}
