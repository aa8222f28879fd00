/** Finds where values of RESP2 and RESP3 end, without decoding them and without looking at a byte twice. */

export class ReplyFramer {
  /** Whether the last `scan` has reached the end of a value. */
  isComplete = true
  /** The values that are still to come, nested ones included, and the bytes of the current string. */
  private values = 0
  private skip = 0

  /** How many bytes of the current string are still to come. */
  get missingBytes(): number {
    return this.skip
  }

  /** Goes on in `buf[from, to)` until a value ends; returns the place of the first byte that it has left. */
  scan(buf: Uint8Array, from: number, to: number): number {
    let values = this.isComplete ? 1 : this.values
    let at = from + this.skip
    while (values > 0 && at < to) {
      const type = buf[at]!
      let end = at + 1
      let n = 0
      for (let c = 0; end < to && (c = buf[end]!) !== 13; end++) n = (n * 10 + c - 48) >>> 0
      if (end + 2 > to) break
      const isNull = buf[at + 1] === 45
      at = end + 2
      values--
      if (isNull) continue
      // $ = ! are strings, * ~ > lists, % is a map, and | a map that a value follows.
      if (type === 36 || type === 61 || type === 33) at += n + 2
      else if (type === 42 || type === 126 || type === 62) values += n
      else if (type === 37) values += 2 * n
      else if (type === 124) values += 2 * n + 1
    }
    this.values = values
    this.skip = Math.max(0, at - to)
    this.isComplete = values === 0 && at <= to
    return Math.min(at, to)
  }
}
