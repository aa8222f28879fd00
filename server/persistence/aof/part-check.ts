/**
 * Verifies a part of an append only file while it is loaded: by its lines `#CRC:<8 hex digits>`, each with
 * the CRC32 of the whole file before it, and by the seal. Bytes that another program has appended are
 * unverified until we add the next line.
 */
import { crc32 } from '../../../shared/bytes/crc32.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { endsEarly, wrongBytes } from '../files/compare-file.ts'
import { RunningSum } from '../files/running-sum.ts'
import { AofError } from './aof-error.ts'
import type { Sealed } from './seal.ts'
import { CRC, sumLine } from './sum-line.ts'

/** Some byte after `offset` is wrong. */
export class WrongSum extends AofError {}

export class PartCheck {
  readonly sums: RunningSum = new RunningSum()
  /** The bytes before this position are right. */
  verified = 0
  /** The end of the last line with a sum, which is between two transactions. */
  lastLine = 0
  /** If set, lines with sums are not verified, and their positions are added here. */
  lines: number[] | null = null
  /** Those that the bytes have not reached, and those that they have not matched. */
  private readonly ahead: Sealed[]
  private readonly unmet: Sealed[] = []
  private readonly synced: Sealed | undefined
  /** Only zeros follow this position, as they may after a loss of power. */
  private filled = 0
  private unsummed: Uint8Array = new Uint8Array(0)

  constructor(sealed: readonly Sealed[] = []) {
    this.synced = sealed[0]
    this.ahead = sealed.filter(({ size }) => size > 0)
  }

  /** At the end: the file lacks bytes that were written to it, even if a loss of power explains that. */
  get lacksWritten(): boolean {
    return this.ahead.length + this.unmet.length > 0
  }

  /** The next bytes of the file, which must stay as they are until `leave`. */
  enter(bytes: Uint8Array): void {
    const last = bytes.findLastIndex(byte => byte !== 0)
    if (last >= 0) this.filled = this.sums.size + last + 1
    this.unsummed = bytes
  }

  leave(): void {
    this.reach(this.sums.size + this.unsummed.length)
  }

  /**
   * An annotation at `[at, end)` of the file, which ends within those bytes.
   * @throws WrongSum
   */
  annotation(line: Args, at: number, end: number): void {
    const text = line.text(0)
    if (!text.startsWith(CRC)) return
    const stated = Number.parseInt(text.slice(CRC.length), 16) >>> 0
    const right = sumLine(stated)
    if (this.lines !== null && end - at === right.length) return void this.lines.push(at)
    this.reach(end)
    if (crc32(right, stated) !== this.sums.sum) this.refuse(end)
    this.verified = end
    this.lastLine = end
  }

  /**
   * The file has ended. Returns null, or how its end falls short.
   * @throws WrongSum
   */
  finish(): string | null {
    const { filled } = this
    const unmet = [...this.unmet, ...this.ahead]
    if (unmet.length > 0 && unmet[0]!.size <= filled) this.refuse(unmet[0]!.size)
    const lost = unmet.findLast(({ certain }) => certain)
    return lost === undefined ? null : endsEarly(filled, lost.size)
  }

  private reach(position: number): void {
    while (this.ahead.length > 0 && this.ahead[0]!.size <= position) {
      const sealed = this.ahead.shift()!
      this.sumUpTo(sealed.size)
      if (this.sums.sum !== sealed.sum) this.unmet.push(sealed)
      else {
        this.verified = sealed.size
        if (sealed === this.synced) this.sums.durable = sealed
      }
    }
    this.sumUpTo(position)
  }

  private sumUpTo(position: number): void {
    const n = position - this.sums.size
    this.sums.add(this.unsummed.subarray(0, n))
    this.unsummed = this.unsummed.subarray(n)
  }

  private refuse(end: number): never {
    // Its own lines are right, but it is not the file that was sealed.
    if (this.verified >= end) this.verified = this.lastLine = 0
    throw new WrongSum(wrongBytes(this.verified, end), this.verified)
  }
}
