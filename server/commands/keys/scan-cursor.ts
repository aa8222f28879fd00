/**
 * The cursors that clients see, and a call's steps from one to the next.
 *
 * A table's own cursor has a prefix of the hash in its high bits, so it is large even in a small table. Some
 * clients keep a cursor in 32 bits (`redis-cli --cluster import`). So a *position* has the same bits in
 * another order, from the lowest: the slot on a cluster node, the bucket, and the prefix reversed.
 *
 * With another server's cursor the iteration begins again, which repeats elements and misses none. A client
 * that spreads its calls over replicas would then never finish. So from then on the cursor's high bits count
 * *passes*: other servers hand it back without elements, until so many have in a row that its server must be
 * gone. A client that cuts those bits off loses only this.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Places } from './places.ts'

const TWO32 = 2 ** 32
const PASS = 2 ** 40
/** Keeps a cursor within the 14 digits that Lua prints. */
const PASSES_MAX = 89

/** Argument i, which may be anything that C's strtoul parses; otherwise -1, after an error reply. */
export function readCursor(ctx: ServerContext, args: Args, i: number): number {
  const usual = args.integer(i)
  if (usual >= 0) return usual
  // As in C, the string ends with the first zero byte.
  const text = args.text(i).replace(/\0.*$/s, '')
  if (text === '') return 0
  if (/^[+-]?\d+$/.test(text) && BigInt(text.replace(/^[+-]/, '')) < 2n ** 64n)
    return Number(BigInt.asUintN(64, BigInt(text)))
  ctx.reply.error(errors.invalidCursor)
  return -1
}

/**
 * Steps through a table until `count` elements are collected, or as many steps were made as Redis would make:
 * ten per wanted element. Takes and returns a client's cursor.
 *
 * @param step `Table.scan`, or `SlotTable.scan` if `bySlot`
 */
export function gatherScan(
  { server }: ServerContext,
  cursor: number,
  count: number,
  found: Places,
  step: (cursor: number, emit: (place: number) => void) => number,
  bySlot = false,
): number {
  const { cursors } = server.keyspace.state
  const position = cursors.positionOf(cursor % PASS)
  if (position === 0 && cursor >= PASS && cursor < PASSES_MAX * PASS) return cursor + PASS
  const hasMoved = position === 0 ? cursor !== 0 : cursor >= PASS
  const emit = (place: number): void => found.add(place)
  let next = tableCursorAt(position, bySlot)
  let steps = count * 10
  do next = step(next, emit)
  while (next !== 0 && --steps > 0 && found.count < count)
  return next === 0 ? 0 : cursors.give(positionAt(next, bySlot)) + (hasMoved ? PASS : 0)
}

/**
 * `gatherScan` for a client of a proxy before shards. The low 14 bits of such a cursor are a slot, by which
 * the proxy routes it, and the others a position in that slot. So only that slot begins again on another
 * server.
 */
export function gatherSlots(
  { db, server }: ServerContext,
  cursor: number,
  count: number,
  found: Places,
): number {
  const { cursors } = server.keyspace.state
  const first = cursor % SLOT_COUNT
  const end = server.router!.endOfRun(first)
  const emit = (place: number): void => found.add(place)
  let next = tableCursorAt(cursors.positionOf(Math.floor(cursor / SLOT_COUNT)) * SLOT_COUNT + first, true)
  for (let steps = count * 10; steps > 0 && found.count < count; steps--) {
    next = db.table.scan(next, emit)
    if (next === 0 || next >= end * TWO32) return end % SLOT_COUNT
  }
  const position = Math.floor(positionAt(next, true) / SLOT_COUNT)
  return Math.floor(next / TWO32) + (position === 0 ? 0 : cursors.give(position) * SLOT_COUNT)
}

function positionAt(tableCursor: number, bySlot: boolean): number {
  const high = Math.floor(tableCursor / TWO32)
  const prefix = reversed(tableCursor & ~0xff)
  return bySlot ? (prefix * 256 + (tableCursor & 0xff)) * SLOT_COUNT + high : prefix * 256 + high
}

function tableCursorAt(position: number, bySlot: boolean): number {
  const rest = bySlot ? Math.floor(position / SLOT_COUNT) : position
  const bucket = rest & 0xff
  const prefix = reversed(rest >>> 8)
  return bySlot ? (position % SLOT_COUNT) * TWO32 + prefix + bucket : bucket * TWO32 + prefix
}

/** The 32 bits in the opposite order, unsigned. */
function reversed(bits: number): number {
  let result = 0
  for (let rest = bits; rest !== 0; rest &= rest - 1) result |= 1 << Math.clz32(rest & -rest)
  return result >>> 0
}
