/**
 * The number of a value's type, and its position in word 0 of the record. `rdb/types` has what each type can
 * do. The numbers are those of Redis. All types that Redis has in modules share one (`paged/`).
 */
import { ENCODING } from './value-owner.ts'

export const type = { string: 0, list: 1, set: 2, zset: 3, hash: 4, module: 5, stream: 6, array: 7 } as const

export type TypeNumber = (typeof type)[keyof typeof type]

export const TYPE_SHIFT = 24
/** The bits of the type in word 0. */
export const TYPE_BITS: number = 7 << TYPE_SHIFT

/** The type number in a record's word 0. */
export function typeOf(meta: number): TypeNumber {
  return ((meta & TYPE_BITS) >>> TYPE_SHIFT) as TypeNumber
}

const TIMED_SET = (type.set << TYPE_SHIFT) | ENCODING

/** Whether word 0 is that of a set whose members may expire. */
export function isTimedSet(meta: number): boolean {
  return (meta & (TYPE_BITS | ENCODING)) === TIMED_SET
}

/** The type whose code measures, copies, moves and frees a LARGE value; see `set/timed-members.ts`. */
export function layoutOf(meta: number): TypeNumber {
  return isTimedSet(meta) ? type.hash : typeOf(meta)
}
