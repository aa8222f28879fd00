/** A request that is sent again and again with other numbers, which are written over the last ones. */
import { digits, writeInteger } from '../bytes/integer.ts'
import type { Transport } from '../ports/transport.ts'
import { encodeRequest } from './request.ts'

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
