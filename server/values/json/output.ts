/** A text that is put together from pieces. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { writeLatin1 } from '../../../shared/bytes/text.ts'
import { JsonError, REPLY_BYTES_MAX } from './limits.ts'
import type { JsonText } from './text.ts'

export class Output {
  length = 0
  private buffer: Uint8Array

  constructor(expected = 256) {
    this.buffer = Buffer.allocUnsafe(expected)
  }

  get bytes(): Uint8Array {
    return this.buffer.subarray(0, this.length)
  }

  readonly add = (bytes: Uint8Array, off = 0, len = bytes.length): void => {
    this.reserve(len)
    copyBytes(bytes, off, this.buffer, this.length, len)
    this.length += len
  }

  /** Latin-1. */
  write(text: string): void {
    this.reserve(text.length)
    this.length = writeLatin1(this.buffer, this.length, text)
  }

  copy(text: JsonText, from: number, to: number): void {
    text.read(from, to, this.add)
  }

  private reserve(more: number): void {
    const needed = this.length + more
    if (needed <= this.buffer.length) return
    if (needed > REPLY_BYTES_MAX)
      throw new JsonError(`ERR a JSON text may have at most ${REPLY_BYTES_MAX} bytes`)
    const { bytes } = this
    this.buffer = Buffer.allocUnsafe(Math.min(2 * needed, REPLY_BYTES_MAX))
    this.buffer.set(bytes)
  }
}
