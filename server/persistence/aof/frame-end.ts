/** Divides a long stretch of the log into frames (`log/frame.ts`), never within a command or transaction. */
import type { CommandLog } from '../../log/command-log.ts'
import { FRAME_MAX } from '../../log/frame.ts'

const [LF, STAR, ZERO, LOWER_CASE] = [10, 42, 48, 32]

/** Where the frame that begins at `from` ends. Both offsets are between two commands. */
export function frameEnd(log: CommandLog, from: number, limit: number): number {
  if (limit - from <= FRAME_MAX) return limit
  const walk = new Walk(log, from, limit)
  let end = from
  while (walk.at < limit && (end === from || walk.at - from < FRAME_MAX)) {
    walk.command()
    if (!walk.inTransaction && (end === from || walk.at - from <= FRAME_MAX)) end = walk.at
  }
  return end === from ? limit : Math.min(end, limit)
}

/** Reads only the lengths, and the names of commands without arguments. */
class Walk {
  at: number
  inTransaction = false
  private readonly log: CommandLog
  private readonly limit: number
  private piece: Uint8Array
  private pieceAt: number

  constructor(log: CommandLog, from: number, limit: number) {
    this.at = from
    this.log = log
    this.limit = limit
    this.piece = log.read(from, limit - from)
    this.pieceAt = from
  }

  command(): void {
    const isArray = this.byte(this.at) === STAR
    const count = this.number()
    for (let i = 0; isArray && i < count && this.at < this.limit; i++) {
      const length = this.number()
      if (count === 1 && this.spells(this.inTransaction ? 'exec' : 'multi', length))
        this.inTransaction = !this.inTransaction
      this.at += length + 2
    }
  }

  /** Passes a line, and returns the number in it. */
  private number(): number {
    let number = 0
    for (let byte = this.byte(this.at++); byte !== LF; byte = this.byte(this.at++))
      if (byte >= ZERO) number = 10 * number + byte - ZERO
    return number
  }

  private spells(name: string, length: number): boolean {
    if (length !== name.length) return false
    for (let i = 0; i < length; i++)
      if ((this.byte(this.at + i) | LOWER_CASE) !== name.charCodeAt(i)) return false
    return true
  }

  private byte(offset: number): number {
    if (offset >= this.limit) return LF
    if (offset - this.pieceAt >= this.piece.length) {
      this.piece = this.log.read(offset, this.limit - offset)
      this.pieceAt = offset
    }
    return this.piece[offset - this.pieceAt]!
  }
}
