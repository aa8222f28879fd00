/**
 * Writes requests in RESP to a sink, piece by piece: `request`, then each of its arguments. The sink may use
 * a chunk only during the call; long arguments are passed to it without copying.
 */

import { copyBytes } from '../../../shared/bytes/copy.ts'
import { writeDouble } from '../../../shared/bytes/double.ts'
import { writeInteger } from '../../../shared/bytes/integer.ts'
import { writeLatin1 } from '../../../shared/bytes/text.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { ImageSink } from '../../rdb/write/image.ts'
import type { RequestWriter } from '../../rdb/write/outputs.ts'

const BUFFER_SIZE = 64 * 1024
/** Arguments of at least this many bytes are passed on without copying. */
const PASS_THROUGH = 16 * 1024
/** The longest count, length or number with its line ends, in bytes. */
const NUMBER_MAX = 64

const STAR = 42
const DOLLAR = 36

/** Which payloads of paged values are written in chunks, and how (`chunk-commands.ts`). */
export interface Chunking {
  /** Those of more bytes than this. */
  readonly above: number
  /** For the names of their lists. */
  readonly id: string
  readonly chunkBytes?: number
}

export class CommandWriter implements RequestWriter {
  /** Whether its readers know EVAL by that name. */
  readonly mayUseEval: boolean
  /** Null if they do not know chunks. */
  readonly chunking: Chunking | null
  private readonly sink: ImageSink
  private readonly buf: Uint8Array
  private readonly digits: Uint8Array
  private pos: number
  private flushed: number

  constructor(sink: ImageSink, mayUseEval = true, chunking: Chunking | null = null) {
    this.chunking = chunking
    this.mayUseEval = mayUseEval
    this.sink = sink
    this.buf = viewedBuffer(BUFFER_SIZE)
    this.digits = Buffer.alloc(NUMBER_MAX)
    this.pos = 0
    this.flushed = 0
  }

  /** Number of bytes written so far, including those in the buffer. */
  get bytesWritten(): number {
    return this.flushed + this.pos
  }

  sibling(sink: ImageSink): CommandWriter {
    return new CommandWriter(sink, this.mayUseEval, this.chunking)
  }

  /** Begins a request of `argc` arguments, including its name. */
  request(argc: number, name: string): void {
    this.length(STAR, argc)
    this.text(name)
  }

  /** Writes an argument. */
  bytes(bytes: Uint8Array, off: number, len: number): void {
    this.begin(len)
    this.raw(bytes, off, len)
    this.end()
  }

  /** Begins an argument of `len` bytes in several pieces: these are written with `raw`, followed by `end`. */
  begin(len: number): void {
    this.length(DOLLAR, len)
  }

  end(): void {
    this.room(2)
    this.buf[this.pos++] = 13
    this.buf[this.pos++] = 10
  }

  /** Writes a short ASCII text as an argument. */
  text(text: string): void {
    this.length(DOLLAR, text.length)
    this.ascii(text)
    this.end()
  }

  /** Writes a safe integer as an argument. */
  integer(n: number): void {
    this.bytes(this.digits, 0, writeInteger(this.digits, 0, n))
  }

  /** Writes a double as an argument, in a form that parses to the same double. */
  double(n: number): void {
    this.bytes(this.digits, 0, writeDouble(this.digits, 0, n))
  }

  /** Writes a short ASCII text without framing. */
  ascii(text: string): void {
    this.room(text.length)
    this.pos = writeLatin1(this.buf, this.pos, text)
  }

  /** Writes bytes without framing. */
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
    copyBytes(bytes, off, this.buf, this.pos, len)
    this.pos += len
  }

  /** Passes the buffered bytes to the sink. */
  flush(): void {
    const length = this.pos
    this.pos = 0
    if (length > 0) this.emit(this.buf, length)
  }

  private emit(chunk: Uint8Array, length: number): void {
    this.flushed += length
    this.sink(chunk, length)
  }

  private length(mark: number, n: number): void {
    this.room(NUMBER_MAX)
    this.buf[this.pos++] = mark
    this.pos = writeInteger(this.buf, this.pos, n)
    this.end()
  }

  private room(n: number): void {
    if (this.pos + n > BUFFER_SIZE) this.flush()
  }
}
