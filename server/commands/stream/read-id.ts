/**
 * Parses the IDs of entries: `ms-seq`, or `ms` alone; where allowed, `-` and `+` are the lowest and the
 * highest ID. The numbers are parsed like C's strtoull, which accepts spaces and signs.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { parseUnsigned } from '../../../shared/bytes/unsigned.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { StreamId } from '../../values/stream/stream-id.ts'

export const INVALID_ID = 'ERR Invalid stream ID specified as stream command argument'
/** A longer text cannot be an ID. */
const TEXT_MAX = 127
const UINT64_MAX = 2n ** 64n - 1n
/** Numbers of up to this many digits are safe integers. */
const SAFE_DIGITS = 15
const DASH = 0x2d

/** The value of a missing sequence number. */
export type Missing = 'lowest' | 'highest'

/** The kind of ID: complete, with a sequence number still to be generated (`ms-*`), or invalid. */
export type IdForm = 'whole' | 'open' | 'invalid'

/** Parses argument i; `-` and `+` are errors. */
export function readStrictId(
  { reply }: { reply: ReplyWriter },
  args: Args,
  i: number,
  id: StreamId,
): boolean {
  if (parseStrictId(args, i, id)) return true
  reply.error(INVALID_ID)
  return false
}

/** `readStrictId` without an error reply. */
export function parseStrictId(args: Args, i: number, id: StreamId): boolean {
  return parseId(args.buf, args.off[i]!, args.len[i]!, id, 'lowest', true) === 'whole'
}

/** Parses argument i; `-` and `+` are allowed. */
export function readId(
  { reply }: { reply: ReplyWriter },
  args: Args,
  i: number,
  id: StreamId,
  missing: Missing,
): boolean {
  if (parseId(args.buf, args.off[i]!, args.len[i]!, id, missing, false) === 'whole') return true
  reply.error(INVALID_ID)
  return false
}

/** Parses the beginning or the end of a range; a `(` before it excludes the ID itself. */
export function readBound(
  ctx: { reply: ReplyWriter },
  args: Args,
  i: number,
  id: StreamId,
  isStart: boolean,
): boolean {
  const { buf, off, len } = args
  const missing = isStart ? 'lowest' : 'highest'
  if (len[i]! <= 1 || buf[off[i]!] !== 0x28) return readId(ctx, args, i, id, missing)
  if (parseId(buf, off[i]! + 1, len[i]! - 1, id, missing, true) !== 'whole') {
    ctx.reply.error(INVALID_ID)
    return false
  }
  if (isStart ? id.increment() : id.decrement()) return true
  ctx.reply.error(`ERR invalid ${isStart ? 'start' : 'end'} ID for the interval`)
  return false
}

/** Parses the ID of a new entry at argument i. */
export function parseNewId(args: Args, i: number, id: StreamId): IdForm {
  return parseId(args.buf, args.off[i]!, args.len[i]!, id, 'lowest', true, true)
}

function parseId(
  buf: Uint8Array,
  off: number,
  len: number,
  id: StreamId,
  missing: Missing,
  strict: boolean,
  mayBeOpen = false,
): IdForm {
  if (plainId(buf, off, len, id, missing)) return 'whole'
  if (len > TEXT_MAX) return 'invalid'
  // As in C, the string ends at the first zero byte.
  const [text = ''] = latin1(buf, off, len).split('\0', 1)
  if (text === '-' || text === '+') {
    if (strict) return 'invalid'
    if (text === '-') id.setNumbers(0, 0)
    else id.setMax()
    return 'whole'
  }
  const dash = text.indexOf('-')
  const ms = parseUnsigned(dash < 0 ? text : text.slice(0, dash))
  if (ms === null) return 'invalid'
  if (dash < 0) {
    id.setBigInts(ms, missing === 'lowest' ? 0n : UINT64_MAX)
    return 'whole'
  }
  const rest = text.slice(dash + 1)
  const open = mayBeOpen && rest === '*'
  const seq = open ? 0n : parseUnsigned(rest)
  if (seq === null) return 'invalid'
  id.setBigInts(ms, seq)
  return open ? 'open' : 'whole'
}

/** Fast path for an ID of one or two short numbers, as most are; false for any other. */
function plainId(buf: Uint8Array, off: number, len: number, id: StreamId, missing: Missing): boolean {
  const end = off + len
  let ms = 0
  let p = off
  for (; p < end && buf[p] !== DASH; p++) {
    const digit = buf[p]! - 48
    if (digit < 0 || digit > 9) return false
    ms = ms * 10 + digit
  }
  if (p === off || p - off > SAFE_DIGITS) return false
  if (p === end) {
    id.setNumbers(ms, 0)
    if (missing === 'highest') id.seqHigh = id.seqLow = -1
    return true
  }
  let seq = 0
  const from = ++p
  for (; p < end; p++) {
    const digit = buf[p]! - 48
    if (digit < 0 || digit > 9) return false
    seq = seq * 10 + digit
  }
  if (p === from || p - from > SAFE_DIGITS) return false
  id.setNumbers(ms, seq)
  return true
}
