/** A request that is sent again and again with other numbers, which are written over the last ones. */
import { sameBytes } from '../bytes/copy.ts'
import { digits, writeInteger } from '../bytes/integer.ts'
import { copyOf } from '../bytes/text.ts'
import { withView } from '../bytes/view.ts'
import type { Transport } from '../ports/transport.ts'
import type { Args } from './args.ts'
import { encodeRequest } from './request.ts'

const ZERO = 48

/** A number is a safe integer. */
export type Word = string | number

export class RepeatedRequest {
  private words: readonly Word[] = []
  private bytes: Uint8Array = Buffer.alloc(0)
  /** Where each word begins and ends in `bytes`. */
  private readonly starts: number[] = []
  private readonly ends: number[] = []

  /** @param words must not be changed afterwards */
  send(transport: Pick<Transport, 'send'>, words: readonly Word[]): void {
    if (!this.patch(words)) this.encode(words)
    this.words = words
    if (!transport.send(this.bytes, 0, this.bytes.length)) this.bytes = Buffer.from(this.bytes)
  }

  private patch(words: readonly Word[]): boolean {
    if (words.length !== this.words.length) return false
    for (let i = 0; i < words.length; i++) {
      const word = words[i]!
      const start = this.starts[i]!
      if (typeof word === 'string') {
        if (word !== this.words[i]) return false
      } else if (digits(word) === this.ends[i]! - start) writeInteger(this.bytes, start, word)
      else return false
    }
    return true
  }

  private encode(words: readonly Word[]): void {
    const texts = words.map(String)
    this.bytes = encodeRequest(texts)
    let end = 1 + digits(texts.length)
    for (const [i, { length }] of texts.entries()) {
      const start = end + '\r\n$\r\n'.length + digits(length)
      end = start + length
      this.starts[i] = start
      this.ends[i] = end
    }
  }
}

/** Recognises the last request of a connection when it comes again with other numbers, without a parser. */
export class Repetition {
  /** Those of the last match. */
  readonly numbers: Float64Array
  private readonly bytes: Uint8Array
  /** Where each number begins and ends in `bytes`. */
  private readonly bounds: number[]

  /** `args` must have the request's bytes; `indexes` are those of the words that may change, ascending. */
  constructor({ buf, end, len, off, start }: Args, indexes: readonly number[]) {
    this.bytes = withView(copyOf(buf, start, end - start))
    this.bounds = indexes.flatMap(i => [off[i]! - start, off[i]! + len[i]! - start])
    this.numbers = new Float64Array(indexes.length)
  }

  /** Whether `chunk[0, n)` is exactly one such request, in which each number has as many digits. */
  matches(chunk: Uint8Array, n: number): boolean {
    const { bounds, bytes, numbers } = this
    if (n !== bytes.length) return false
    let at = 0
    for (let i = 0; i < numbers.length; i++) {
      const start = bounds[2 * i]!
      const end = bounds[2 * i + 1]!
      if (!sameBytes(chunk, at, bytes, at, start - at)) return false
      let number = 0
      for (at = start; at < end; at++) {
        const digit = chunk[at]! - ZERO
        if (digit < 0 || digit > 9) return false
        number = 10 * number + digit
      }
      numbers[i] = number
    }
    return sameBytes(chunk, at, bytes, at, n - at)
  }
}
