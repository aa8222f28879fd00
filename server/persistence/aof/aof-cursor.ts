/**
 * Which bytes come next in the append only file: those of the command log, with a file's header and the
 * annotations in between. It can go back to what was synced. The writer decides when they are written.
 */
import type { Server } from '../../engine/server.ts'
import type { LogPart } from '../../log/disk-backlog.ts'
import { Annotations } from './annotations.ts'
import type { Segment } from './segment.ts'

/** A place in the current file: the bytes and annotations before it, and what had to be written next. */
export interface FileMark {
  readonly size: number
  readonly taken: number
  readonly lead: Uint8Array
}

export class AofCursor {
  /** Everything before this log offset is written. */
  written: number
  /** Of the current file, in bytes. */
  size: number
  private readonly server: Server
  private readonly origin: () => string | null
  private readonly annotations = new Annotations()
  /** The end of the log when it was last examined, between two commands. */
  private seen: number
  private file: LogPart
  private header: Uint8Array
  /** Must be written before the log's next byte: a header, an annotation. */
  private lead: Uint8Array

  /** @param origin the address of the primary that the log comes from, or null */
  constructor(server: Server, origin: () => string | null, { at, file, size, header }: Segment) {
    this.file = file
    this.written = at
    this.size = size
    this.server = server
    this.origin = origin
    this.seen = at
    this.header = header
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
    if (lead.length > 0 && lead !== this.header) return end
    const annotation = annotations.take()
    this.lead = Buffer.concat([annotation.line, lead])
    this.written = annotation.end ?? written
    return end
  }

  /** The lead, or else some of the log's bytes before the offset `limit`. */
  peek(limit: number): Uint8Array {
    return this.hasLead ? this.lead : this.server.replicationLog.read(this.written, limit - this.written)
  }

  /** That many bytes of the last `peek` are in the file. */
  advance(bytes: number): void {
    const { onDisk, recorded, replicated } = this.server.replicationLog
    if (this.hasLead) this.lead = this.lead.subarray(bytes)
    else {
      if (replicated && recorded) onDisk.add(this.file, this.size, this.written, bytes)
      this.written += bytes
    }
    this.size += bytes
  }

  /** Goes on in another file. */
  enter({ file, size, header }: Segment): void {
    this.file = file
    this.size = size
    this.header = header
    this.lead = header
  }

  mark(): FileMark {
    return { size: this.size, taken: this.annotations.taken, lead: this.lead }
  }

  /** The end of what is synced of a file that has just been entered. */
  firstMark({ size, unsynced, header }: Segment): FileMark {
    const lead = unsynced.length === 0 ? header : Buffer.concat([unsynced, header])
    return { size: size - unsynced.length, taken: this.annotations.taken, lead }
  }

  /** The file was cut back to a mark. */
  rewind({ size, taken, lead }: FileMark): void {
    this.size = size
    this.annotations.rewind(taken)
    this.lead = lead
  }

  /** It will never go back before this log offset. */
  forget(offset: number): void {
    this.annotations.drop(offset)
  }
}
