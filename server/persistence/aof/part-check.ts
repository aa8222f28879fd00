/**
 * Verifies a part of an append only file while it is loaded: by its lines `#CRC:<8 hex digits>`, each with
 * the CRC32 of the whole file before it, and by the checksum file. Bytes that another program has appended
 * are unverified until we add the next line.
 */
import { crc32Within } from '../../../shared/bytes/crc32.ts'
import { FRAME_MAX, putSum, SUM_BYTES } from '../../log/frame.ts'
import { endsEarly, wrongBytes } from '../files/compare-file.ts'
import { RunningSum } from '../files/running-sum.ts'
import { AofError } from './aof-error.ts'
import type { ExpectedSum } from './checksums.ts'

const LINE = new Uint8Array(SUM_BYTES)

/** Some byte after `offset` is wrong. */
export class WrongSum extends AofError {}

export class PartCheck {
  readonly sums: RunningSum = new RunningSum()
  /** The bytes before this position are right. */
  verified = 0
  /** The end of the last line with a sum that is between two transactions. */
  lastLine = 0
  /** If set, lines with sums are not verified, and their positions are added here. */
  lines: number[] | null = null
  /** Those that the bytes have not reached, and those that they have not matched. */
  private readonly ahead: ExpectedSum[]
  private readonly unmet: ExpectedSum[] = []
  private readonly synced: ExpectedSum | undefined
  /** Only zeros follow this position, as they may after a loss of power. */
  private filled = 0
  private size = 0
  /** The bytes after `sums.size`, from `skipped` of the first piece on. */
  private readonly unsummed: Uint8Array[] = []
  private skipped = 0

  constructor(expected: readonly ExpectedSum[] = []) {
    this.synced = expected[0]
    this.ahead = expected.filter(({ size }) => size > 0)
  }

  /** At the end: the file lacks bytes that were written to it, even if a loss of power explains that. */
  get lacksWritten(): boolean {
    return this.ahead.length + this.unmet.length > 0
  }

  /** The next bytes of the file, which must stay as they are until `leave`. */
  enter(bytes: Uint8Array): void {
    const last = bytes.findLastIndex(byte => byte !== 0)
    if (last >= 0) this.filled = this.size + last + 1
    this.size += bytes.length
    this.unsummed.push(bytes)
  }

  /** Lines that end after `parsed` may still be reported. Only zeros make that more than a frame. */
  leave(parsed: number = this.size): void {
    const { unsummed } = this
    this.reach(Math.max(parsed, this.size - 2 * FRAME_MAX))
    if (unsummed.length > 0) unsummed.push(new Uint8Array(unsummed.pop()!))
  }

  /**
   * A line with a sum ends at that position; -1 stands for one that is malformed.
   * @throws WrongSum
   */
  line(stated: number, end: number, isInTransaction = false): void {
    if (stated < 0) this.refuse(end)
    if (this.lines !== null) return void this.lines.push(end - SUM_BYTES)
    if (end < this.sums.size) return
    this.reach(end)
    if (crc32Within(LINE, 0, putSum(LINE, 0, stated), stated) !== this.sums.sum) this.refuse(end)
    this.verified = end
    if (!isInTransaction) this.lastLine = end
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
      const expected = this.ahead.shift()!
      this.sumUpTo(expected.size)
      if (this.sums.sum !== expected.sum) this.unmet.push(expected)
      else {
        this.verified = expected.size
        if (expected === this.synced) this.sums.durable = expected
      }
    }
    this.sumUpTo(position)
  }

  private sumUpTo(position: number): void {
    const { sums, unsummed } = this
    while (sums.size < position) {
      const piece = unsummed[0]!
      const to = Math.min(piece.length, this.skipped + position - sums.size)
      sums.add(piece, this.skipped, to)
      this.skipped = to < piece.length ? to : 0
      if (to === piece.length) unsummed.shift()
    }
  }

  private refuse(end: number): never {
    // Its own lines are right, but it is not the file that was summed.
    if (this.verified >= end) this.verified = this.lastLine = 0
    throw new WrongSum(wrongBytes(this.verified, end), this.verified)
  }
}
