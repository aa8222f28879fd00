/**
 * Lets only a few senders of large requests be read at a time. If all were read in turns, each would hold
 * most of its request before the first was complete. The bytes of the others wait in the kernel.
 */

/** Requests of up to so many bytes need no permit. */
export const FREE_INPUT: number = 64 * 1024
/** The bytes of all permits. One counts for half at most, so that a huge request stops no other. */
const PERMITTED_BYTES = 8 << 20

interface Reader<Sender> {
  pause(sender: Sender, paused: boolean): void
  /** Whether it waits for us, so that its slowness is no reason to read another. */
  isDelayed(sender: Sender): boolean
  /** Whether what has been read is piling up. Then permits are given only once a second. */
  isBehind(): boolean
}

export class Intake<Sender> {
  /** With the bytes that each expects to hold. */
  private readonly waiting: Map<Sender, number> = new Map()
  private readonly permits = new Map<Sender, { bytes: number; isHeard: boolean }>()
  private bytes = 0
  private ticks = 0
  private readonly reader: Reader<Sender>

  constructor(reader: Reader<Sender>) {
    this.reader = reader
  }

  get isIdle(): boolean {
    return this.permits.size + this.waiting.size === 0
  }

  /**
   * After a read from a sender that will hold more than `FREE_INPUT`.
   * @param mayYield it has begun a further request, and lets those go first that have waited
   */
  received(sender: Sender, expected: number, mayYield: boolean): void {
    const { permits, reader, waiting } = this
    if (waiting.has(sender)) return
    const permit = permits.get(sender)
    if (permit !== undefined && !mayYield) {
      permit.isHeard = true
      if (permit.bytes > 0) this.permit(sender, expected)
    } else if (waiting.size === 0 && (permit || this.bytes < PERMITTED_BYTES) && !reader.isBehind()) {
      this.permit(sender, expected)
    } else {
      waiting.set(sender, expected)
      reader.pause(sender, true)
    }
  }

  private permit(sender: Sender, expected: number): void {
    const bytes = Math.min(Math.max(expected, 4 * FREE_INPUT), PERMITTED_BYTES / 2)
    this.bytes += bytes - (this.permits.get(sender)?.bytes ?? 0)
    this.permits.set(sender, { bytes, isHeard: true })
  }

  /** The requests for which it had a permit take no memory any more. */
  served(sender: Sender): void {
    this.bytes -= this.permits.get(sender)?.bytes ?? 0
    if (this.permits.delete(sender)) this.admit()
  }

  /** It needs no permit any more. */
  remove(sender: Sender): void {
    if (this.waiting.delete(sender)) this.reader.pause(sender, false)
    this.served(sender)
  }

  admit(isOverdue = false): void {
    if (this.waiting.size === 0 || (!isOverdue && this.reader.isBehind())) return
    for (const [sender, expected] of this.waiting) {
      if (this.bytes >= PERMITTED_BYTES) return
      this.waiting.delete(sender)
      this.permit(sender, expected)
      this.reader.pause(sender, false)
    }
  }

  /** Ten times a second. A silent sender loses its permit; a slow one counts only if memory is short. */
  tick(isShort: boolean): void {
    for (const [sender, permit] of this.permits) {
      if (this.reader.isDelayed(sender)) continue
      if (!permit.isHeard) this.permits.delete(sender)
      if (!permit.isHeard || !isShort) {
        this.bytes -= permit.bytes
        permit.bytes = 0
      }
      permit.isHeard = false
    }
    this.admit(++this.ticks % 10 === 0)
  }
}
