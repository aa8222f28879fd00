/** The stream of a replica that is further behind than the backlog: read from the files in pieces. */
import type { DiskBacklog } from '../log/disk-backlog.ts'

const PIECE = 1024 * 1024

export class DiskFeed {
  hasFailed = false
  private readonly backlog: DiskBacklog
  private readonly arrived: () => void
  private buffer: Uint8Array = Buffer.alloc(0)
  private unsent: Uint8Array = this.buffer
  private isReading = false

  constructor(backlog: DiskBacklog, arrived: () => void) {
    this.backlog = backlog
    this.arrived = arrived
  }

  /** The next bytes, which begin at `offset`; none while they are read. The earlier ones must have left. */
  read(offset: number, max: number): Uint8Array {
    const bytes = this.unsent.subarray(0, max)
    this.unsent = this.unsent.subarray(bytes.length)
    if (bytes.length === 0 && !this.isReading) this.fetch(offset)
    return bytes
  }

  private fetch(offset: number): void {
    // Past the end, the read of one byte fails.
    const length = Math.max(1, Math.min(PIECE, this.backlog.end - offset))
    if (this.buffer.length < length) this.buffer = Buffer.allocUnsafeSlow(length)
    const piece = this.buffer.subarray(0, length)
    this.isReading = true
    this.backlog.read(offset, piece, ok => {
      this.isReading = false
      this.hasFailed ||= !ok
      if (ok) this.unsent = piece
      this.arrived()
    })
  }
}
