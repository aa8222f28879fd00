/** What is under way. `snapshot` is one for any purpose, also for a full sync. */
interface Runs {
  readonly saving: boolean
  readonly rewriting: boolean
  readonly snapshot: boolean
}

/**
 * The memory cost of a snapshot: bytes that were removed from the data, or copied before a change, and are
 * kept until they are written. Redis reports similar costs as copy-on-write. Measured periodically while a
 * snapshot runs.
 */
export class HeldMemory {
  /** Bytes held now, and the maximum of the running snapshot; 0 when none is running. */
  current: number
  peak: number
  /** Wall-clock ms of the last measurement during a snapshot, or 0. */
  lookedAt: number
  /** The maximum of the last save, and of the last rewrite of the append only file. */
  bySave: number
  byRewrite: number
  /** At the last measurement. */
  private ran: Runs

  constructor() {
    this.current = 0
    this.peak = 0
    this.lookedAt = 0
    this.bySave = 0
    this.byRewrite = 0
    this.ran = { saving: false, rewriting: false, snapshot: false }
  }

  look(held: number, runs: Runs, now: number): void {
    const running = runs.saving || runs.rewriting || runs.snapshot
    this.current = running ? held : 0
    this.peak = running ? Math.max(this.peak, held) : 0
    this.lookedAt = running ? now : 0
    // Not from `peak`: that may belong to another snapshot that ended just before.
    if (runs.saving) this.bySave = Math.max(held, this.ran.saving ? this.bySave : 0)
    if (runs.rewriting) this.byRewrite = Math.max(held, this.ran.rewriting ? this.byRewrite : 0)
    this.ran = runs
  }
}
