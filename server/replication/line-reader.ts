/** Collects the lines of another server's replies from the chunks in which they arrive. */
import { latin1 } from '../../shared/bytes/text.ts'

export class LineReader {
  /** The line that the last `take` completed, without its end; or null. */
  line: string | null = null
  /** How a line begins that has exceeded the limit; or null. */
  overlong: string | null = null
  private readonly max: number
  private text = ''

  constructor(max: number) {
    this.max = max
  }

  /** Takes bytes of `chunk[at, n)` up to the end of a line; returns the position after them. */
  take(chunk: Uint8Array, at: number, n: number): number {
    const newline = chunk.indexOf(10, at)
    const end = newline < 0 || newline >= n ? n : newline
    this.line = null
    if (this.text.length + end - at > this.max) {
      this.overlong = this.text + latin1(chunk, at, Math.min(64, end - at))
      return n
    }
    this.text += latin1(chunk, at, end - at)
    if (end === n) return n
    this.line = this.text.replace(/\r$/, '')
    this.text = ''
    return end + 1
  }
}
