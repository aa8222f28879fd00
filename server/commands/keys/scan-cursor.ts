/**
 * The cursors that clients see. A table's own cursor has a prefix of the hash in its high bits, so it is
 * large even in a small table. Redis's are smaller than the table, and some clients keep them in 32 bits
 * (`redis-cli --cluster import`). So the same bits go out in another order, from the lowest: the slot on a
 * cluster node, the bucket, and the prefix reversed.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'

const TWO32 = 2 ** 32
const CURSOR_BITS = 46

/** What a client gets for a cursor of `Table.scan`, or of `SlotTable.scan` if `bySlot`. */
export function shownCursor(cursor: number, bySlot = false): number {
  const high = Math.floor(cursor / TWO32)
  const prefix = reversed(cursor & ~0xff)
  return bySlot ? (prefix * 256 + (cursor & 0xff)) * SLOT_COUNT + high : prefix * 256 + high
}

/**
 * The table's cursor for argument i, which may be anything that C's strtoul parses; otherwise -1, after an
 * error reply.
 */
export function readCursor(ctx: ServerContext, args: Args, i: number, bySlot = false): number {
  const usual = args.integer(i)
  if (usual >= 0 && usual < 2 ** CURSOR_BITS) return cursorOf(usual, bySlot)
  // As in C, the string ends with the first zero byte.
  const text = args.text(i).replace(/\0.*$/s, '')
  if (text === '') return 0
  if (/^[+-]?\d+$/.test(text)) {
    const value = BigInt(text.replace(/^[+-]/, ''))
    if (value < 2n ** 64n)
      return cursorOf(Number(BigInt.asUintN(CURSOR_BITS, text.startsWith('-') ? -value : value)), bySlot)
  }
  ctx.reply.error(errors.invalidCursor)
  return -1
}

function cursorOf(shown: number, bySlot: boolean): number {
  const rest = bySlot ? Math.floor(shown / SLOT_COUNT) : shown
  const bucket = rest & 0xff
  const position = reversed(rest >>> 8)
  return bySlot ? (shown % SLOT_COUNT) * TWO32 + position + bucket : bucket * TWO32 + position
}

/** The 32 bits in the opposite order, unsigned. */
function reversed(bits: number): number {
  let result = 0
  for (let rest = bits; rest !== 0; rest &= rest - 1) result |= 1 << Math.clz32(rest & -rest)
  return result >>> 0
}
