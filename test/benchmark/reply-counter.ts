// Counts the replies in a stream of RESP2 that arrives in any pieces, without keeping them.

const [ARRAY, BULK, MINUS, NEWLINE, ZERO] = Buffer.from('*$-\n0') as unknown as number[]

export class ReplyCounter {
  replies = 0
  /** The first error reply, as far as it had arrived. */
  error: string | undefined
  private misses = 0
  /** The first byte of the line that is being read; 0 between lines. */
  private type = 0
  private number = 0
  private isNegative = false
  private bytesToSkip = 0
  /** The values that the present reply still lacks, at any depth. */
  private lacking = 1

  feed(bytes: Buffer, length: number): void {
    for (let at = 0; at < length;) {
      if (this.bytesToSkip > 0) {
        const skipped = Math.min(this.bytesToSkip, length - at)
        at += skipped
        this.bytesToSkip -= skipped
        if (this.bytesToSkip === 0) this.endValue()
        continue
      }
      const byte = bytes[at++]!
      if (this.type === 0) {
        this.type = byte
        if (byte === MINUS) this.error ??= bytes.toString('latin1', at, length).split('\r')[0]
      } else if (byte === NEWLINE) this.endLine()
      else if (byte === MINUS) this.isNegative = true
      else if (byte >= ZERO) this.number = (this.number * 10 + byte - ZERO) | 0
    }
  }

  /** The nulls and empty arrays since the last call. */
  takeMisses(): number {
    const misses = this.misses
    this.misses = 0
    return misses
  }

  private endLine(): void {
    const { type, number, isNegative } = this
    this.type = this.number = 0
    this.isNegative = false
    if (type === BULK && !isNegative) {
      this.bytesToSkip = number + 2
      return
    }
    if (type === ARRAY && !isNegative && number > 0) this.lacking += number
    else if (type === ARRAY || type === BULK) this.misses++
    this.endValue()
  }

  private endValue(): void {
    if (--this.lacking > 0) return
    this.lacking = 1
    this.replies++
  }
}
