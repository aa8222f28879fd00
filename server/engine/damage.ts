/**
 * What this server knows of damage to its files (docs/damage.md). Each part lists the files that it
 * keeps, so that the scrub can read them, and reports what it finds itself.
 */
import { printable } from '../../shared/bytes/printable.ts'
import { damageReport } from '../../shared/disk/checked-text.ts'
import type { Log } from '../../shared/ports/log.ts'

/** The first `size` bytes of a file have the CRC32 `sum`. */
export interface Summed {
  readonly size: number
  readonly sum: number
}

/** A file as this process has written or loaded it. */
export interface KeptFile extends Summed {
  /** Absolute. */
  readonly path: string
  /** False once this process has begun to replace, shorten or remove it, which would explain that fault. */
  isCurrent(fault?: string): boolean
  /** Writes it anew from memory, and then calls `Damage.mended`. */
  mend(): void
}

export const STARTED_DAMAGED = 'This server has started on damaged files, and waits for the data of another.'
export const WITHHELD: string = `MASTERDOWN ${STARTED_DAMAGED}`
export const FROM_MEMORY = 'It is written anew from memory.'

export class Damage {
  /** Since the start. */
  count = 0
  /** What is wrong, by the path of the file. */
  readonly unrepaired: Map<string, string> = new Map()
  /** The start could load only a part of the data, which is neither served nor saved. */
  withholdsData = false
  /** Each returns the files of one part as they should be now. */
  readonly keepers: (() => KeptFile[])[] = []
  private readonly logger: Log

  constructor(logger: Log) {
    this.logger = logger
  }

  /** `what` is a clause about the file, and `next` a sentence about what happens now. */
  found(path: string, what: string, next: string): void {
    if (this.unrepaired.has(path)) return
    this.count++
    this.unrepaired.set(path, what)
    this.logger.warning(damageReport(path, what, next))
  }

  mended(path: string): void {
    if (this.unrepaired.delete(path)) this.logger.notice(printable(`The damage in ${path} is repaired.`))
  }
}
