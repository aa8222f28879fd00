/**
 * An index of an array. It has 64 bits, so it is kept as two numbers: its slice, which has 52 bits and is
 * exact as a double, and its offset in that slice.
 */

export const SLICE_SIZE = 4096
const SLICE_BITS = 12n
const LAST_SLICE = 2 ** 52 - 1
/** The indexes in slices below this are safe integers. */
const SAFE_SLICES = 2 ** 41

export class Position {
  slice: number
  offset: number

  constructor(slice = 0, offset = 0) {
    this.slice = slice
    this.offset = offset
  }

  /** The highest index that an element may have, 2^64 - 2. */
  static highest(): Position {
    return new Position(LAST_SLICE, SLICE_SIZE - 2)
  }

  get isZero(): boolean {
    return this.slice === 0 && this.offset === 0
  }

  /** Whether an element may have this index. A length, or where ARINSERT writes next, may be one more. */
  get isIndex(): boolean {
    return this.slice < LAST_SLICE || (this.slice === LAST_SLICE && this.offset < SLICE_SIZE - 1)
  }

  /** A number if that is exact. */
  get value(): number | bigint {
    return this.slice < SAFE_SLICES ? this.slice * SLICE_SIZE + this.offset : this.toBigInt()
  }

  toBigInt(): bigint {
    return (BigInt(this.slice) << SLICE_BITS) + BigInt(this.offset)
  }

  /** `n` is a safe integer. */
  setNumber(n: number): this {
    this.offset = n & (SLICE_SIZE - 1)
    this.slice = (n - this.offset) / SLICE_SIZE
    return this
  }

  setBigInt(n: bigint): this {
    this.offset = Number(BigInt.asUintN(Number(SLICE_BITS), n))
    this.slice = Number(n >> SLICE_BITS)
    return this
  }

  set({ slice, offset }: Position): this {
    this.slice = slice
    this.offset = offset
    return this
  }

  clone(): Position {
    return new Position(this.slice, this.offset)
  }

  /** `n` may be negative. */
  add(n: number): this {
    const sum = this.offset + n
    this.offset = sum & (SLICE_SIZE - 1)
    this.slice += (sum - this.offset) / SLICE_SIZE
    return this
  }

  /** The difference. It is rounded beyond 2^53, but always has the right sign. */
  minus(other: Position): number {
    return (this.slice - other.slice) * SLICE_SIZE + (this.offset - other.offset)
  }
}
