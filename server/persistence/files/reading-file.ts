/**
 * A file that is opened and read by the system's threads, while the server goes on. It returns only bytes
 * that match the sums with which they were written or loaded.
 */

import { crc32 } from '../../../shared/bytes/crc32.ts'
import { attempt } from '../../../shared/disk/attempt.ts'
import { faultOfRead } from '../../../shared/disk/checked-text.ts'
import type { Files, OpenFile } from '../../../shared/ports/files.ts'
import type { ReadableFile } from '../../log/extents.ts'
import type { Turns } from '../../scheduler/turns.ts'
import { wrongBytes } from './compare-file.ts'
import type { RunningSum } from './running-sum.ts'

export class ReadingFile implements ReadableFile {
  private readonly turns: Turns
  private readonly sums: RunningSum
  private damaged: (what: string) => void
  /** Null if it could not be opened. */
  private file: OpenFile | null = null
  /** The calls that wait until it is open. */
  private waiting: (() => void)[] | null = []
  /** The buffer of the last read: a new one for each would cause full collections. */
  private spare: Buffer | null = null

  constructor(turns: Turns, files: Files, path: string, sums: RunningSum, damaged: (what: string) => void) {
    this.turns = turns
    this.sums = sums
    this.damaged = damaged
    files.open(path, 'read', (error, file) => {
      const { waiting } = this
      this.file = error === null ? file : null
      this.waiting = null
      for (const call of waiting!) call()
    })
  }

  read(start: number, end: number, done: (bytes: Uint8Array | null) => void): void {
    const { file, spare, sums, turns, waiting } = this
    if (waiting !== null) return void waiting.push(() => this.read(start, end, done))
    if (file === null || end > sums.size) return turns.soon(() => turns.outsideScript(() => done(null)))
    const [from, to] = [sums.before(start), sums.after(end)]
    const length = to.size - from.size
    const buffer = spare !== null && spare.length >= length ? spare : Buffer.allocUnsafeSlow(length)
    const bytes = buffer.subarray(0, length)
    this.spare = null
    file.read(bytes, from.size, (error, n) =>
      turns.outsideScript(() => {
        const isRight = error === null && n === length && crc32(bytes, from.sum) === to.sum
        const what = error === null ? wrongBytes(from.size, to.size) : faultOfRead(error)
        if (!isRight && what !== null) this.damaged(what)
        done(isRight ? bytes.subarray(start - from.size, end - from.size) : null)
        this.spare = buffer
      }),
    )
  }

  isRemoved(): boolean {
    const { file, waiting } = this
    return waiting === null && (file === null || attempt(() => file.infoNow().links > 0) !== true)
  }

  close(): void {
    // The writer may cut the file now, under a read that has not ended.
    this.damaged = () => {}
    if (this.waiting !== null) this.waiting.push(() => this.close())
    else this.file?.close()
  }
}
