/**
 * A primary that has just had a full sync lacks the log that waits for the store, so its marks begin a new
 * history. A replica that still holds that log then archives it unasked, up to the first snapshot of the new
 * history. The two thus join without a gap, however late the replica follows. Segments may overlap, so it
 * does not matter who else archives meanwhile.
 */
import type { Mark } from '../log/backup-notes.ts'
import type { Archiver } from './archiver.ts'

export class Bridge {
  /** The offset up to which this replica archives; infinite until a mark has a progress, and 0 for none. */
  private until = 0

  get isOpen(): boolean {
    return this.until > 0
  }

  /** @param canContinue whether this server is a replica that holds all that the store lacks */
  take({ progress }: Mark, canContinue: boolean): void {
    if (progress === null && canContinue) this.until = Infinity
    else if (progress !== null && this.until === Infinity) this.until = progress.offset
  }

  /** Returns whether it has just ended: it is complete, or the log or its snapshot is gone. */
  ends(archiver: Archiver | null, canContinue: boolean): boolean {
    const isOver =
      archiver === null ? !canContinue : archiver.progress === null || archiver.uploaded >= this.until
    if (!this.isOpen || !isOver) return false
    this.close()
    return true
  }

  close(): void {
    this.until = 0
  }
}
