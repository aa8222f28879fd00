/**
 * An element of an array in its stored form: an integer in as few bytes as it needs, a short text as it is,
 * or the number of a block that holds a long text.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { parseInt64, parseSafeInteger, writeInteger } from '../../../shared/bytes/integer.ts'
import { writeLatin1 } from '../../../shared/bytes/text.ts'
import { type Viewed, viewedBuffer, viewOf } from '../../../shared/bytes/view.ts'
import type { Blocks } from '../paged/blocks.ts'
import type { Slice } from '../slice.ts'

/** `integer` is a safe one, `wide` any other of 64 bits. */
export const form = { text: 0, integer: 1, wide: 2, block: 3 } as const

/** A longer text has a block of its own. */
export const CELL_BYTES_MAX = 255
/** The least and most characters of a wide integer. */
const WIDE_TEXT_MIN = 16
const WIDE_TEXT_MAX = 20

/** The bytes of the number that was encoded last. */
const encoded = viewedBuffer(8)

/** Refers to the bytes of a cell in place. It is reused: they are valid until the next read or change. */
export class Cell {
  form: number
  bytes: Viewed
  off: number
  len: number

  constructor() {
    this.form = form.text
    this.bytes = encoded
    this.off = 0
    this.len = 0
  }

  set(its: number, bytes: Viewed, off: number, len: number): this {
    this.form = its
    this.bytes = bytes
    this.off = off
    this.len = len
    return this
  }

  /** Becomes the cell for a text. A long text gets its block now, so the cell must then be stored. */
  encode(blocks: Blocks, buf: Uint8Array, off: number, len: number): this {
    if (len > CELL_BYTES_MAX) {
      const block = blocks.add(len)
      const at = blocks.edit(block)
      copyBytes(buf, off, blocks.bytes, at, len)
      return this.encodeNumber(form.block, block)
    }
    if (len <= WIDE_TEXT_MAX) {
      const n = parseSafeInteger(buf, off, len)
      if (!Number.isNaN(n)) return this.encodeNumber(form.integer, n)
      const wide = len < WIDE_TEXT_MIN ? null : parseInt64(buf, off, len)
      if (wide !== null) return this.encodeInteger(wide)
    }
    return this.set(form.text, buf, off, len)
  }

  encodeInteger(n: bigint): this {
    if (Number.isSafeInteger(Number(n))) return this.encodeNumber(form.integer, Number(n))
    encoded.view.setBigInt64(0, n, true)
    return this.set(form.wide, encoded, 0, 8)
  }

  /** The integer, or the number of the block. */
  get number(): number {
    const { bytes, off } = this
    let at = off + this.len - 1
    let n = (bytes[at]! << 24) >> 24
    while (at > off) n = n * 256 + bytes[--at]!
    return n
  }

  get wide(): bigint {
    return viewOf(this.bytes).getBigInt64(this.off, true)
  }

  /** Makes `text` refer to the element as clients see it. */
  spell(blocks: Blocks, text: Slice): Slice {
    const { scratch } = text
    if (this.form === form.text) text.set(this.bytes, this.off, this.len)
    else if (this.form === form.integer) text.set(scratch, 0, writeInteger(scratch, 0, this.number))
    else if (this.form === form.wide) text.set(scratch, 0, writeLatin1(scratch, 0, String(this.wide)))
    else {
      const block = this.number
      const at = blocks.read(block)
      text.set(blocks.bytes, at, blocks.size(block))
    }
    return text
  }

  /** Two's complement, low byte first. */
  private encodeNumber(its: number, n: number): this {
    for (let len = 1; ; len++) {
      const low = n & 255
      encoded[len - 1] = low
      n = (n - low) / 256
      if (n === (low < 128 ? 0 : -1)) return this.set(its, encoded, 0, len)
    }
  }
}
