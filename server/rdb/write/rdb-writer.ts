/**
 * Writes an RDB stream to a sink, piece by piece. The first methods write the parts of a file (header,
 * opcodes, string entries, the end); the later ones write the format's primitives, from which the codecs of
 * other types build their values. Choices are Redis's own: integers of at most 11 characters become 1, 2 or 4
 * bytes, strings above 20 bytes are LZF-compressed if that saves space.
 *
 * Departs from Redis: strings longer than `lzfMaxLength` are not compressed, because compression runs between
 * other clients' requests. Raise the limit where that does not matter. Nor are long strings of which no
 * sample shrinks.
 *
 * Ownership: a chunk belongs to the writer, and the sink may use it only during the call. Chunks are the
 * writer's own buffer or, for long strings, parts of the caller's bytes: strings are never collected in
 * memory.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { parseSafeInteger } from '../../../shared/bytes/integer.ts'
import { lzfCompress, lzfMayShrink } from '../../../shared/bytes/lzf.ts'
import { writeLatin1 } from '../../../shared/bytes/text.ts'
import { viewedBuffer, viewOf } from '../../../shared/bytes/view.ts'
import { type Dialect, OLDEST_DIALECT } from '../dialect.ts'
import {
  ENCODED,
  ENCODING_INT8,
  ENCODING_INT16,
  ENCODING_INT32,
  ENCODING_LZF,
  LENGTH_14BIT,
  LENGTH_32BIT,
  LENGTH_64BIT,
  MAGIC,
  MAGIC_VALKEY,
  OPCODE_AUX,
  OPCODE_EOF,
  OPCODE_EXPIRETIME_MS,
  OPCODE_FREQ,
  OPCODE_FUNCTION2,
  OPCODE_IDLE,
  OPCODE_RESIZEDB,
  OPCODE_SELECTDB,
  VERSION_VALKEY,
} from '../rdb-format.ts'

/** Takes `chunk[0, length)`, which is valid only during the call. */
export type RdbSink = (chunk: Uint8Array, length: number) => void

export interface RdbWriterOptions {
  /** Whether to LZF-compress strings (`rdbcompression`); true by default. */
  readonly compression?: boolean
  /** Whether to end with a CRC64 (`rdbchecksum`) instead of zeros; true by default. */
  readonly checksum?: boolean
  /** The longest string that is compressed, in bytes; 1 MiB by default. */
  readonly lzfMaxLength?: number
  /** That of Redis 7.0 by default. */
  readonly dialect?: Dialect
}

export const BUFFER_SIZE = 64 * 1024
/** Strings of at least this many bytes are passed to the sink without copying. */
const PASS_THROUGH = 16 * 1024
/** The longest decimal text that can be an int32. */
const INTEGER_TEXT_MAX = 11
const LZF_MIN_LENGTH = 21
/** The most bytes that a single primitive adds to the buffer without checking for room. */
const PRIMITIVE_MAX = 16
const NO_BYTES = viewedBuffer(0)

export class RdbWriter {
  readonly dialect: Dialect
  private readonly sink: RdbSink
  private readonly compression: boolean
  private readonly checksum: boolean
  private readonly lzfMaxLength: number
  private readonly buf: Uint8Array
  private readonly float: DataView
  private pos: number
  private flushed: number
  private readonly crc: Crc64
  private packed: Uint8Array

  /** `buf` has BUFFER_SIZE bytes and memory of its own; a caller that makes many short streams reuses one. */
  constructor(sink: RdbSink, options: RdbWriterOptions = {}, buf: Uint8Array = viewedBuffer(BUFFER_SIZE)) {
    this.dialect = options.dialect ?? OLDEST_DIALECT
    this.sink = sink
    this.compression = options.compression ?? true
    this.checksum = options.checksum ?? true
    this.lzfMaxLength = options.lzfMaxLength ?? 1024 * 1024
    this.buf = buf
    this.float = viewOf(buf)
    this.pos = 0
    this.flushed = 0
    this.crc = new Crc64()
    this.packed = NO_BYTES
  }

  /** A writer with the same options, for a part of the stream that is buffered elsewhere first. */
  sibling(sink: RdbSink): RdbWriter {
    const { compression, dialect, lzfMaxLength } = this
    return new RdbWriter(sink, { compression, checksum: false, lzfMaxLength, dialect })
  }

  /** Number of bytes written so far, including those in the buffer. */
  get bytesWritten(): number {
    return this.flushed + this.pos
  }

  /** Writes the beginning of the stream. */
  header(version = this.dialect.version): void {
    const digits = String(version)
    this.ascii(
      version >= VERSION_VALKEY ? MAGIC_VALKEY + digits.padStart(3, '0') : MAGIC + digits.padStart(4, '0'),
    )
  }

  /** Writes an auxiliary field; latin1 texts. They are not compressed: that would load the compressor. */
  aux(name: string, value: string): void {
    this.beginAux(name)
    if (this.compresses(value.length)) {
      this.length(value.length)
      this.raw(viewedText(value), 0, value.length)
    } else this.text(value)
  }

  /** Begins an auxiliary field; the caller writes its value next, as one string. */
  beginAux(name: string): void {
    this.byte(OPCODE_AUX)
    this.length(name.length)
    this.ascii(name)
  }

  selectDb(db: number): void {
    this.byte(OPCODE_SELECTDB)
    this.length(db)
  }

  resizeDb(keys: number, expires: number): void {
    this.byte(OPCODE_RESIZEDB)
    this.length(keys)
    this.length(expires)
  }

  /** Writes the next entry's expiry, unix time in milliseconds. */
  expireMs(at: number): void {
    this.byte(OPCODE_EXPIRETIME_MS)
    this.int64LE(at)
  }

  /** Writes the next entry's idle time in seconds (LRU policies). */
  idle(seconds: number): void {
    this.byte(OPCODE_IDLE)
    this.length(seconds)
  }

  /** Writes the next entry's LFU counter, 0 to 255. */
  freq(counter: number): void {
    this.byte(OPCODE_FREQ)
    this.byte(counter)
  }

  /** Writes an entry's type byte and key; the caller writes the value next. */
  key(type: number, bytes: Uint8Array, off: number, len: number): void {
    this.byte(type)
    this.string(bytes, off, len)
  }

  /** Writes the code of a function library. */
  functionLibrary(code: Uint8Array): void {
    this.byte(OPCODE_FUNCTION2)
    this.string(code, 0, code.length)
  }

  /** Writes the end, opcode and checksum (zeros when disabled), and flushes. */
  eof(): void {
    this.byte(OPCODE_EOF)
    this.writeChecksum()
  }

  /** Writes the checksum of everything so far, and flushes. */
  writeChecksum(): void {
    this.flush()
    if (this.checksum) this.crc.writeTo(this.buf, 0)
    else this.buf.fill(0, 0, 8)
    this.pos = 8
    this.flush()
  }

  /** Passes the buffered bytes to the sink. */
  flush(): void {
    if (this.pos === 0) return
    const length = this.pos
    this.pos = 0
    this.emit(this.buf, length)
  }

  private emit(chunk: Uint8Array, length: number): void {
    if (this.checksum) this.crc.update(chunk, 0, length)
    this.flushed += length
    this.sink(chunk, length)
  }

  private room(n: number): void {
    if (this.pos + n > BUFFER_SIZE) this.flush()
  }

  byte(value: number): void {
    this.room(1)
    this.buf[this.pos++] = value
  }

  /** Writes a length, or any number that the format encodes as one; a safe integer >= 0. */
  length(n: number): void {
    this.room(PRIMITIVE_MAX)
    const { buf } = this
    if (n < 64) {
      buf[this.pos++] = n
    } else if (n < 16384) {
      buf[this.pos++] = LENGTH_14BIT | (n >>> 8)
      buf[this.pos++] = n
    } else if (n <= 0xffffffff) {
      buf[this.pos++] = LENGTH_32BIT
      this.uint32be(n)
    } else {
      buf[this.pos++] = LENGTH_64BIT
      this.uint32be(Math.floor(n / 2 ** 32))
      this.uint32be(n % 2 ** 32)
    }
  }

  /** Like `length`, for an exact unsigned 64-bit number (stream IDs). */
  length64(n: bigint): void {
    const rounded = Number(n)
    if (rounded <= Number.MAX_SAFE_INTEGER) {
      this.length(rounded)
      return
    }
    this.room(PRIMITIVE_MAX)
    this.buf[this.pos++] = LENGTH_64BIT
    this.uint32be(Number(n >> 32n))
    this.uint32be(Number(n & 0xffffffffn))
  }

  private uint32be(n: number): void {
    this.float.setUint32(this.pos, n)
    this.pos += 4
  }

  /** Writes a signed 64-bit number of milliseconds, little-endian; a safe integer. */
  int64LE(n: number): void {
    this.room(8)
    const high = Math.floor(n / 2 ** 32)
    this.float.setUint32(this.pos, n - high * 2 ** 32, true)
    this.float.setInt32(this.pos + 4, high, true)
    this.pos += 8
  }

  bigInt64LE(n: bigint): void {
    this.room(8)
    this.float.setBigInt64(this.pos, n, true)
    this.pos += 8
  }

  /** Writes a double as 8 bytes, little-endian. */
  binaryDouble(n: number): void {
    this.room(8)
    this.float.setFloat64(this.pos, n, true)
    this.pos += 8
  }

  /** Writes a string in the encoding that Redis would choose. */
  string(bytes: Uint8Array, off: number, len: number): void {
    if (len <= INTEGER_TEXT_MAX) {
      const n = parseSafeInteger(bytes, off, len)
      if (n >= -0x80000000 && n <= 0x7fffffff) {
        this.encodedInteger(n)
        return
      }
    } else if (this.compresses(len)) {
      if (this.compressedString(bytes, off, len)) return
    }
    this.length(len)
    this.raw(bytes, off, len)
  }

  /** Writes a latin1 text as a string. */
  text(text: string): void {
    this.string(viewedText(text), 0, text.length)
  }

  /** Whether a string of this length is compressed if that saves space. */
  compresses(len: number): boolean {
    return this.compression && len >= LZF_MIN_LENGTH && len <= this.lzfMaxLength
  }

  /**
   * Begins a string of `len` bytes in several pieces, which the caller must write with `raw`. Such a string
   * is not compressed.
   */
  beginString(len: number): void {
    this.length(len)
  }

  private encodedInteger(n: number): void {
    this.room(PRIMITIVE_MAX)
    const { buf } = this
    let encoding = ENCODING_INT32
    if (n >= -0x80 && n <= 0x7f) encoding = ENCODING_INT8
    else if (n >= -0x8000 && n <= 0x7fff) encoding = ENCODING_INT16
    buf[this.pos++] = ENCODED | encoding
    for (let i = 0; i < 1 << encoding; i++) buf[this.pos++] = n >> (8 * i)
  }

  /** Writes the string compressed; false, and writes nothing, if that saves less than 4 bytes. */
  private compressedString(bytes: Uint8Array, off: number, len: number): boolean {
    if (!lzfMayShrink(bytes, off, len)) return false
    if (this.packed.length < len) this.packed = viewedBuffer(Math.max(len, 4096))
    const packedLength = lzfCompress(bytes, off, len, this.packed, len - 4)
    if (packedLength === 0) return false
    this.packedString(this.packed, 0, packedLength, len)
    if (this.packed.length > 4 * BUFFER_SIZE) this.packed = NO_BYTES
    return true
  }

  /**
   * Writes a string of `length` bytes that is already LZF-compressed, in `bytes[off, off + packedLength)`.
   */
  packedString(bytes: Uint8Array, off: number, packedLength: number, length: number): void {
    this.byte(ENCODED | ENCODING_LZF)
    this.length(packedLength)
    this.length(length)
    this.raw(bytes, off, packedLength)
  }

  /** Writes bytes without encoding them. */
  raw(bytes: Uint8Array, off: number, len: number): void {
    if (len >= PASS_THROUGH) {
      this.flush()
      for (let at = 0; at < len; at += BUFFER_SIZE) {
        const size = Math.min(BUFFER_SIZE, len - at)
        this.emit(bytes.subarray(off + at, off + at + size), size)
      }
      return
    }
    this.room(len)
    const { buf, pos } = this
    copyBytes(bytes, off, buf, pos, len)
    this.pos = pos + len
  }

  private ascii(text: string): void {
    this.room(text.length)
    this.pos = writeLatin1(this.buf, this.pos, text)
  }
}

function viewedText(text: string): Uint8Array {
  const bytes = viewedBuffer(text.length)
  writeLatin1(bytes, 0, text)
  return bytes
}
