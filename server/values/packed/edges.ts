/**
 * An edge is an entry of a listpack whose size is the largest that two, three or four bytes of backlen hold.
 * Up to Redis 8.6, Valkey 9.0 and Holdfast 0.4.0 its backlen is *wide*, with a byte more; from Redis 8.8 on
 * and in Valkey 9.1.0 to 9.1.2 it is *narrow*. No version of RDB tells them apart, and a peer loads the other
 * form and crashes when it reads it. In memory every edge is wide.
 *
 *   wide    00 ff ff
 *   narrow     7f ff
 */
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { LP_HEADER, lpNext, lpSetHeader, lpTotal } from './listpack.ts'
import { backlenSize, bodySize, EDGE_MIN, isEdge, word } from './listpack-entry.ts'

const LONG_TEXT = 0xf0
const WIDE = [0x00, 0xff]
const NARROW = [0x7f]
export const NO_EDGES: readonly number[] = []

function isEdgeAt(bytes: Uint8Array, p: number): boolean {
  return bytes[p] === LONG_TEXT && isEdge(word(bytes, p + 1))
}

/** The positions of the edges among the entries `bytes[from, to)`. */
export function edgesAmong(bytes: Uint8Array, from: number, to: number): readonly number[] {
  if (to - from < EDGE_MIN) return NO_EDGES
  const edges: number[] = []
  for (let p = from; p < to - EDGE_MIN; p = lpNext(bytes, p)) if (isEdgeAt(bytes, p)) edges.push(p)
  return edges
}

/** The same for a whole listpack. */
export function edgesOf(bytes: Uint8Array, at: number): readonly number[] {
  return edgesAmong(bytes, at + LP_HEADER, at + lpTotal(bytes, at) - 1)
}

/** A copy of a listpack with narrow edges; null if it has no edge. */
export function narrowed(bytes: Uint8Array, at: number): Uint8Array | null {
  const backlens = edgesOf(bytes, at).map(p => p + bodySize(bytes, p, LONG_TEXT))
  return replaced(bytes, at, backlens, WIDE, NARROW)
}

/** A copy of a listpack from outside with wide edges; null if none is narrow. It is not validated. */
export function widened(bytes: Uint8Array, at: number, len: number): Uint8Array | null {
  if (len < EDGE_MIN || lpTotal(bytes, at) !== len) return null
  const end = at + len - 1
  const backlens: number[] = []
  for (let p = at + LP_HEADER; p < end - EDGE_MIN;) {
    const body = bodySize(bytes, p, bytes[p]!)
    if (body === 0 || p + body >= end) return null
    const isNarrow = isEdgeAt(bytes, p) && bytes[p + body] === NARROW[0]
    if (isNarrow) backlens.push(p + body)
    p += body + backlenSize(body) - (isNarrow ? 1 : 0)
  }
  return replaced(bytes, at, backlens, NARROW, WIDE)
}

function replaced(
  bytes: Uint8Array,
  at: number,
  places: readonly number[],
  old: readonly number[],
  fresh: readonly number[],
): Uint8Array | null {
  if (places.length === 0) return null
  const total = lpTotal(bytes, at)
  const copy = viewedBuffer(total + places.length * (fresh.length - old.length))
  let from = at
  let to = 0
  for (const place of places) {
    copy.set(bytes.subarray(from, place), to)
    to += place - from
    copy.set(fresh, to)
    to += fresh.length
    from = place + old.length
  }
  copy.set(bytes.subarray(from, at + total), to)
  lpSetHeader(copy, 0, copy.length, copy[4]! | (copy[5]! << 8))
  return copy
}
