/**
 * Whether a replica whose link has come up still works off what it had missed. Its primary says how far the
 * log went at that time. For what has piled up since, and for a primary that says nothing, the reads are the
 * sign: a backlog arrives in full buffers that end anywhere, and a live stream in whole commands.
 */

/** The sizes of all buffers on the way are multiples of this. */
const PAGE_BYTES = 4096

export class CatchUp {
  private goal: number | null = null
  private hasBacklog = false
  /** Later lag is not the business of this class. */
  private isOver = true
  private readonly log: { readonly end: number }

  constructor(log: { readonly end: number }) {
    this.log = log
  }

  get isBehind(): boolean {
    return this.hasBacklog || this.missingBytes > 0
  }

  /** Neither the primary nor a read has told whether there is a backlog. */
  get isUnknown(): boolean {
    return !this.isOver && this.goal === null && !this.hasBacklog
  }

  /** As far as is known. */
  get missingBytes(): number {
    return Math.max(0, (this.goal ?? 0) - this.log.end)
  }

  /** A resynchronization has been granted. */
  begin(primaryEnd: number | null): void {
    this.goal = primaryEnd
    this.hasBacklog = false
    this.isOver = primaryEnd === this.log.end
  }

  /** The first news of the end of the primary's log counts. */
  hear(primaryEnd: number): void {
    if (!this.isOver) this.goal ??= primaryEnd
  }

  /** A read has been applied; `received` is the offset of its end. */
  applied(bytes: number, received: number): void {
    if (this.isOver) return
    this.hasBacklog = received > this.log.end || bytes % PAGE_BYTES === 0
    this.isOver = !this.isBehind
  }
}
