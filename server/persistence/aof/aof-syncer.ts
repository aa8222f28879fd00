/**
 * Syncs the append only file, and knows how much of it is durable. After a failed sync it is unknown what
 * the system has kept: what the log still has is written again; otherwise `suspect` asks for a new base.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { AofAppender, WriterParts } from './aof-appender.ts'
import type { FileMark } from './aof-cursor.ts'

interface SyncEvents {
  /** The log has everything from this offset on. */
  keptFrom(): number
  synced(): void
  /** The file is cut back to what is durable. */
  rewound(): void
}

export class AofSyncer {
  /** Everything before this log offset is durable. */
  durable: number
  /** Written bytes may be lost although a later sync succeeded. */
  suspect = false
  /** How long the last sync took, including any time in which this thread was busy. */
  lastMs = 0
  busy = false
  /** After a failed sync, until the file is cut back to what is durable. */
  rewinding = false
  /** The end of what is durable of the current file. */
  private mark: FileMark
  private readonly parts: WriterParts
  private readonly appender: AofAppender
  private readonly events: SyncEvents

  constructor(parts: WriterParts, appender: AofAppender, events: SyncEvents) {
    this.parts = parts
    this.appender = appender
    this.events = events
    this.durable = parts.cursor.written
    this.mark = parts.cursor.firstMark()
  }

  /** A new file's first lines count too: they have the offset of its base. */
  get isBehind(): boolean {
    const { size, written } = this.parts.cursor
    return this.durable < written || this.mark.size < size
  }

  /** The cursor has entered another file. */
  entered(): void {
    this.mark = this.parts.cursor.firstMark()
  }

  /** Calls `ended` whatever the result. */
  sync(ended?: () => void): void {
    const { cursor, sumFile, server } = this.parts
    const { clock, observe } = server.parts
    const [written, mark, beganUs] = [cursor.written, cursor.mark(), clock.monotonicUs()]
    this.busy = true
    sumFile.syncWith(cursor.segment.file, error => {
      this.busy = false
      if (this.appender.gone) return ended?.()
      this.lastMs = (clock.monotonicUs() - beganUs) / 1000
      observe.fsync(this.lastMs / 1000)
      if (error === null) this.succeeded(written, mark)
      else this.failed(error)
      ended?.()
    })
  }

  private succeeded(written: number, mark: FileMark): void {
    const { cursor, failures, sumFile } = this.parts
    assert(written >= this.durable, 'what is synced stays synced')
    this.durable = written
    this.mark = mark
    cursor.segment.sums.durable = mark
    sumFile.noteDurable()
    failures.sync = null
    this.events.synced()
  }

  private failed(error: string): void {
    const { failures } = this.parts
    const isNew = failures.sync === null
    failures.sync = error
    this.rewind()
    this.parts.failed(`Fail to fsync the AOF file: ${error}`, isNew)
  }

  /** Goes back to what is durable, if the log still has the rest. */
  rewind(): void {
    const { appender, parts } = this
    const { cursor, server } = parts
    server.replicationLog.onDisk.clear()
    this.rewinding = !appender.busy && this.events.keptFrom() <= this.durable
    this.suspect ||= !this.rewinding
    if (!this.rewinding) return
    cursor.written = this.durable
    cursor.segment.sums.cutTo(this.mark)
    appender.afterSums(() =>
      appender.truncate(this.mark.size, refusal => {
        if (refusal !== null) return parts.failed(`Fail to fsync the AOF file: ${refusal}`, false)
        this.rewinding = false
        cursor.rewind(this.mark)
        this.events.rewound()
      }),
    )
  }
}
