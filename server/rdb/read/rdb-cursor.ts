/**
 * A reading position in an RDB stream that arrives in pieces. Readers call it for each primitive. If a
 * primitive has not arrived completely, it throws `SHORT` (a single, reused object), the position returns to
 * the last `commit`, and the reader is called again when enough bytes have arrived. So readers are written as
 * if all bytes were available, and a commit after each entry or element limits how much is read twice.
 *
 * Ownership: a result (`ByteSlice`) is valid until the next `commit` or `append`; copy what is needed for
 * longer.
 */

import { trim } from '../../../shared/bytes/ascii.ts'
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { writeInteger } from '../../../shared/bytes/integer.ts'
import { lzfDecompress, lzfMaxExpansion } from '../../../shared/bytes/lzf.ts'
import { copyOf, latin1 } from '../../../shared/bytes/text.ts'
import { withView } from '../../../shared/bytes/view.ts'
import type { Allowance } from '../../memory/allowance.ts'
import { RdbError, type RdbFault } from '../rdb-error.ts'
import {
  ENCODED,
  ENCODING_INT8,
  ENCODING_INT16,
  ENCODING_INT32,
  ENCODING_LZF,
  LENGTH_14BIT,
  LENGTH_32BIT,
  LENGTH_64BIT,
  OPCODE_AUX,
} from '../rdb-format.ts'

/** Thrown when more bytes must arrive first. Not an error: readers must let it pass. */
export const SHORT = new Error('the RDB stream has not arrived this far')

/** The window's usual size: twice what should be appended at a time. */
const WINDOW = 128 * 1024
/** A string of up to this announced length gets its memory at once. */
const BELIEVED = 64 * 1024 * 1024
const STRING_LENGTH_MAX = 2 ** 32 - 1

const EMPTY = new Uint8Array(0)
const eight = withView(Buffer.alloc(8))
const BAD_LZF = 'Invalid LZF compressed string'

/** A string read from the stream: `bytes[off, off + len)`. One object serves many reads. */
export class ByteSlice {
  bytes: Uint8Array
  off: number
  len: number
  /** Memory for strings that are not stored literally in the stream (integers, LZF). */
  scratch: Uint8Array

  constructor() {
    this.bytes = EMPTY
    this.off = 0
    this.len = 0
    this.scratch = EMPTY
  }

  /** A copy of the bytes. */
  copy(): Uint8Array {
    return copyOf(this.bytes, this.off, this.len)
  }

  text(): string {
    return latin1(this.bytes, this.off, this.len)
  }

  /** Makes the slice refer to `len` bytes of its own memory. */
  reserve(len: number): Uint8Array {
    if (this.scratch.length < len || this.scratch.length > WINDOW) {
      this.scratch = withView(Buffer.allocUnsafe(Math.max(len, 64)))
    }
    this.bytes = this.scratch
    this.off = 0
    this.len = len
    return this.scratch
  }
}

export class RdbCursor {
  /**
   * The window: bytes `[mark, end)` of `buf` have arrived and are not committed; `pos` is the reading
   * position.
   */
  buf: Uint8Array
  mark: number
  pos: number
  end: number
  /** Stream offset of `buf[0]`. */
  base: number
  /** How many bytes after `mark` are needed before another attempt makes sense. */
  needed: number
  /** Is asked at every commit, and before a string is decompressed. */
  allowance: Allowance | null
  /** Nothing more will arrive: the bytes are a payload. */
  private whole: boolean

  constructor() {
    this.buf = EMPTY
    this.mark = 0
    this.pos = 0
    this.end = 0
    this.base = 0
    this.needed = 0
    this.allowance = null
    this.whole = false
  }

  /** The stream offset of the reading position. */
  offset(): number {
    return this.base + this.pos
  }

  /** Reads a whole stream directly from `bytes`: for payloads that are complete. */
  static over(bytes: Uint8Array, off: number, len: number): RdbCursor {
    const cursor = new RdbCursor()
    cursor.buf = bytes
    cursor.mark = off
    cursor.pos = off
    cursor.end = off + len
    cursor.base = -off
    cursor.whole = true
    return cursor
  }

  /** Copies newly arrived bytes to the end of the window. Returns whether another attempt makes sense now. */
  append(bytes: Uint8Array, off: number, len: number): boolean {
    this.makeRoom(len)
    this.buf.set(off === 0 && len === bytes.length ? bytes : bytes.subarray(off, off + len), this.end)
    this.end += len
    return this.end - this.mark >= this.needed
  }

  /**
   * Moves the unread bytes to the front, of a larger window if necessary, with room for `len` more and for
   * what is needed.
   */
  private makeRoom(len: number): void {
    const kept = this.end - this.mark
    const must = kept + len
    let room = Math.max(must, WINDOW)
    if (this.needed > room) {
      // A long string gets one buffer of its size, unless it is so long that its length might be a lie.
      const grown = this.buf.length > must ? this.buf.length : Math.max(2 * must, BELIEVED)
      room = Math.max(room, Math.min(this.needed + WINDOW, grown))
    }
    const tooBig = this.buf.length > 4 * WINDOW && room <= WINDOW
    if (this.buf.length >= must && this.buf.length >= room && !tooBig) {
      if (this.mark > 0) this.buf.copyWithin(0, this.mark, this.end)
    } else {
      // Keys are hashed and strings copied word by word, which needs a view.
      const wider = withView(new Uint8Array(room))
      wider.set(this.buf.subarray(this.mark, this.end))
      this.buf = wider
    }
    this.base += this.mark
    this.pos -= this.mark
    this.end = kept
    this.mark = 0
  }

  /** Everything before the reading position has been processed. */
  commit(): void {
    this.allowance?.demand(0)
    this.mark = this.pos
    this.needed = 0
  }

  /** Returns to the last commit. */
  rewind(): void {
    this.pos = this.mark
  }

  /** Throws `SHORT` unless `n` more bytes have arrived. */
  require(n: number): void {
    if (this.end - this.pos < n) {
      this.needed = this.pos - this.mark + n
      throw SHORT
    }
  }

  /** Throws an error for an invalid stream; `words` is Redis's text for it. */
  fail(what: string, offset = this.offset(), words = what, fault: RdbFault = 'corrupt'): never {
    throw new RdbError(what, offset, fault, words)
  }

  byte(): number {
    this.require(1)
    return this.buf[this.pos++]!
  }

  skip(n: number): void {
    this.require(n)
    this.pos += n
  }

  /** Reads the rest of a length whose first byte is `first`. */
  private lengthFrom(first: number): number {
    if (first < LENGTH_14BIT) return first
    if (first < LENGTH_32BIT) return ((first & 63) << 8) | this.byte()
    if (first === LENGTH_32BIT) return this.uint32be()
    if (first === LENGTH_64BIT) {
      const high = this.uint32be()
      return high * 2 ** 32 + this.uint32be()
    }
    const words = `Unknown length encoding ${first >>> 6} in rdbLoadLen()`
    return this.fail(`unknown length form ${first}`, this.offset() - 1, words)
  }

  /** Reads a length (or any number that the format encodes as one). Above 2^53 its low bits are lost. */
  length(): number {
    return this.lengthFrom(this.byte())
  }

  /** Reads a length as an exact unsigned 64-bit number (stream IDs, module numbers). */
  length64(): bigint {
    this.require(1)
    if (this.buf[this.pos] !== LENGTH_64BIT) return BigInt(this.length())
    this.pos++
    const high = this.uint32be()
    return (BigInt(high) << 32n) | BigInt(this.uint32be())
  }

  peekLength64(): bigint {
    const { pos } = this
    const n = this.length64()
    this.pos = pos
    return n
  }

  private uint32be(): number {
    this.require(4)
    const { buf, pos } = this
    this.pos = pos + 4
    return ((buf[pos]! << 24) | (buf[pos + 1]! << 16) | (buf[pos + 2]! << 8) | buf[pos + 3]!) >>> 0
  }

  /** Reads a little-endian signed number of 1, 2 or 4 bytes. */
  intLE(width: number): number {
    this.require(width)
    let value = 0
    for (let i = 0; i < width; i++) value |= this.buf[this.pos++]! << (8 * i)
    const unused = 32 - 8 * width
    return (value << unused) >> unused
  }

  /** Reads a little-endian signed 64-bit number (milliseconds). Beyond 2^53 its low bits are lost. */
  int64LE(): number {
    this.require(8)
    const low = this.intLE(4) >>> 0
    return this.intLE(4) * 2 ** 32 + low
  }

  /** Reads a double stored as 8 bytes, little-endian. */
  binaryDouble(): number {
    return this.eightBytes().getFloat64(0, true)
  }

  bigInt64LE(): bigint {
    return this.eightBytes().getBigInt64(0, true)
  }

  private eightBytes(): DataView {
    this.require(8)
    copyBytes(this.buf, this.pos, eight, 0, 8)
    this.pos += 8
    return eight.view
  }

  /**
   * Reads a double stored as text after a length of one byte; 253 is nan, 254 inf, 255 -inf (scores before
   * version 8).
   */
  textDouble(): number {
    const at = this.offset()
    const len = this.byte()
    if (len === 253) return NaN
    if (len === 254) return Infinity
    if (len === 255) return -Infinity
    this.require(len)
    const text = latin1(this.buf, this.pos, len)
    this.pos += len
    const value = trim(text) === '' ? NaN : Number(text)
    return Number.isNaN(value) ? this.fail(`unreadable double '${text}'`, at) : value
  }

  /** Reads a string of any encoding into `slice`. */
  string(slice: ByteSlice): void {
    const at = this.offset()
    const first = this.byte()
    if (first >= ENCODED) {
      this.encodedString(slice, first, at)
      return
    }
    const len = this.lengthFrom(first)
    if (len > STRING_LENGTH_MAX) this.fail(`impossible string length ${len}`, at, '', 'short')
    this.require(len)
    slice.bytes = this.buf
    slice.off = this.pos
    slice.len = len
    this.pos += len
  }

  /**
   * If an auxiliary field of this name (under 64 characters) comes next, reads its value into `slice` and
   * returns true; otherwise reads nothing. The reader of a value finds the fields that belong to it this way.
   */
  takeAux(name: string, slice: ByteSlice): boolean {
    const head = 2 + name.length
    if (this.whole && this.end - this.pos < head) return false
    for (let i = 0; i < head; i++) {
      this.require(i + 1)
      const expected = i === 0 ? OPCODE_AUX : i === 1 ? name.length : name.charCodeAt(i - 2)
      if (this.buf[this.pos + i] !== expected) return false
    }
    this.pos += head
    this.string(slice)
    return true
  }

  private encodedString(slice: ByteSlice, first: number, at: number): void {
    const encoding = first & 63
    if (encoding === ENCODING_LZF) {
      this.compressedString(slice, at)
    } else if (encoding === ENCODING_INT8 || encoding === ENCODING_INT16 || encoding === ENCODING_INT32) {
      const n = this.intLE(1 << encoding)
      const room = slice.reserve(11)
      slice.len = writeInteger(room, 0, n)
    } else {
      this.fail(`unknown string encoding ${encoding}`, at, `Unknown RDB string encoding type ${encoding}`)
    }
  }

  private compressedString(slice: ByteSlice, at: number): void {
    const packed = this.length()
    const len = this.length()
    if (packed > STRING_LENGTH_MAX || len > STRING_LENGTH_MAX || len > lzfMaxExpansion(packed)) {
      this.fail(`impossible LZF lengths ${packed} and ${len}`, at, BAD_LZF)
    }
    this.require(packed)
    this.allowance?.demand(len)
    const room = slice.reserve(len)
    try {
      lzfDecompress(this.buf, this.pos, packed, room, 0, len)
    } catch {
      this.fail('LZF data of a string is corrupt', at, BAD_LZF)
    }
    this.pos += packed
  }
}
