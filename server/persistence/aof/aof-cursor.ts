/**
 * Which bytes come next in the append only file: those of the command log, with a file's header and the
 * annotations in between. It can go back to what was synced. The writer decides when they are written.
 */
import type { Summed } from '../../engine/damage.ts'
import type { Server } from '../../engine/server.ts'
import { Annotations } from './annotations.ts'
import type { Segment } from './segment.ts'
import { sumLine } from './sum-line.ts'

/** A line with a checksum follows the turn in which the log has grown by this many bytes. */
const SUMMED_BYTES = 64 * 1024

/** A place in the current file: the bytes and annotations before it, and what had to be written next. */
export interface FileMark extends Summed {
  readonly taken: number
  readonly lead: Uint8Array
}

export class AofCursor {
  /** Everything before this log offset is written. */
  written: number
  /** Of the current file, in bytes. */
  size: number
  private sum: number
  private readonly server: Server
  private readonly origin: () => string | null
  private readonly annotations = new Annotations()
  /** The end of the log when it was last examined, between two commands. */
  private seen: number
  private summedAt: number
  segment: Segment
  /** Must be written before the log's next byte: a header, an annotation. */
  private lead: Uint8Array

  /** @param origin the address of the primary that the log comes from, or null */
  constructor(server: Server, origin: () => string | null, segment: Segment) {
    const { at, header, sums } = segment
    this.segment = segment
    this.written = at
    this.size = sums.size
    this.sum = sums.sum
    this.server = server
    this.origin = origin
    this.seen = at
    this.summedAt = at
    this.lead = header
    server.replicationLog.differences = this.annotations
  }

  /** Whether the next bytes are not the log's. */
  get hasLead(): boolean {
    return this.lead.length > 0
  }

  /** Notes that everything logged since the last call was logged now. */
  annotate(): void {
    const { annotations, seen } = this
    const { keyspace, replicationLog, settings } = this.server
    const end = replicationLog.committed
    if (end === seen) return
    if (seen - this.summedAt >= SUMMED_BYTES) {
      this.summedAt = seen
      annotations.checksum(seen)
    }
    annotations.belongsTo(seen, replicationLog.replicated ? replicationLog.ancestry.branches : null)
    if (settings.aofTimestampEnabled) annotations.add(seen, keyspace.state.now)
    annotations.comesFrom(seen, this.origin())
    if (replicationLog.replicated) annotations.replicated(seen)
    annotations.differBefore(end)
    this.seen = end
  }

  /**
   * How far the log may be written, at most to `end`: up to the next annotation. One that belongs before the
   * log's next byte becomes the lead instead.
   */
  limit(end: number): number {
    const { annotations, lead, written } = this
    if (end <= written) return end
    if (annotations.at > written) return Math.min(end, annotations.at)
    // The annotation precedes a header, unless part of that has already been written.
    if (lead.length > 0 && lead !== this.segment.header) return end
    const annotation = annotations.take()
    this.lead = Buffer.concat([annotation.line ?? sumLine(this.sum), lead])
    this.written = annotation.end ?? written
    return end
  }

  /** The lead, or else some of the log's bytes before the offset `limit`. */
  peek(limit: number): Uint8Array {
    return this.hasLead ? this.lead : this.server.replicationLog.read(this.written, limit - this.written)
  }

  /** That many bytes of the last `peek` are in the file, and in its sums. */
  advance(bytes: number): void {
    const { onDisk, recorded, replicated } = this.server.replicationLog
    if (this.hasLead) this.lead = this.lead.subarray(bytes)
    else {
      if (replicated && recorded) onDisk.add(this.segment.readable, this.size, this.written, bytes)
      this.written += bytes
    }
    this.goToEnd()
  }

  /** Moves past all that the file has. */
  goToEnd(): void {
    this.size = this.segment.sums.size
    this.sum = this.segment.sums.sum
  }

  /** Goes on in another file. */
  enter(segment: Segment): void {
    this.segment = segment
    this.lead = segment.header
    this.goToEnd()
  }

  mark(): FileMark {
    return { size: this.size, sum: this.sum, taken: this.annotations.taken, lead: this.lead }
  }

  /** The end of what is synced of a file that has just been entered. */
  firstMark(): FileMark {
    const { sums, unsynced, header } = this.segment
    const lead = unsynced.length === 0 ? header : Buffer.concat([unsynced, header])
    return { ...sums.durable, taken: this.annotations.taken, lead }
  }

  /** The file was cut back to a mark. */
  rewind({ taken, lead }: FileMark): void {
    this.goToEnd()
    this.annotations.rewind(taken)
    this.lead = lead
  }

  /** It will never go back before this log offset. */
  forget(offset: number): void {
    this.annotations.drop(offset)
  }
}
