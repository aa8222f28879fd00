/**
 * The record that a value belongs to, as the code for values sees it: the value's bytes in place, and a
 * method to change their number, which may move the record. There are two kinds of owner: a database (the key
 * looked up last), and a detached record that no table contains yet.
 */

/** The loaded record's value. The fields are valid until the record moves; `resizeValue` updates them. */
export interface View {
  valueBytes: Uint8Array
  valueAt: number
  valueLength: number
  /** Word 0 of the record: type and encoding bits among others. */
  meta: number
}

export interface ValueOwner {
  readonly records: View
  /**
   * Changes the length of the value; the contents up to the smaller length are kept, new bytes are undefined.
   */
  resizeValue(length: number): void
  /** Sets the encoding of the value: LARGE, VARIANT, both or 0. */
  setEncoding(bits: number): void
}

/** The value consists of four bytes, the reference of a structure in the arena (its root). */
export const LARGE: number = 1 << 30
/** A second form of the packed or of the large encoding: an intset; a hash whose fields expire. */
export const VARIANT: number = 1 << 31
/** Both encoding bits. */
export const ENCODING: number = LARGE | VARIANT

/** The root in a LARGE value that begins at `bytes[at]`. */
export function readRoot(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
}

/** Writes a root, or another int32, at `bytes[at]`; no alignment is necessary. */
export function writeRoot(bytes: Uint8Array, at: number, root: number): void {
  bytes[at] = root
  bytes[at + 1] = root >>> 8
  bytes[at + 2] = root >>> 16
  bytes[at + 3] = root >>> 24
}
