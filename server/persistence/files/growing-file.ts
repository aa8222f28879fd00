/**
 * A new file that is written without waiting for the disk, one call at a time. It is synced while it grows,
 * so that little is left in the system's cache at its end.
 */
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { type Replacement, SYNC_EVERY } from '../../../shared/disk/atomic-file.ts'
import { BackgroundFile } from '../../../shared/disk/background-file.ts'
import type { FileError, Files } from '../../../shared/ports/files.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { NewFile } from '../disk.ts'

/** Size of one write in bytes. */
const PIECE = 256 * 1024
/**
 * How many written buffers are kept for reuse: as many as ever wait (4 MiB), and the one being filled. Each
 * new buffer is external memory for V8, and after some 30 MiB of it V8 collects all garbage, for 10 ms and
 * more.
 */
const SPARE = 18

/** Callbacks for the progress of the file. */
export interface FileEvents {
  /** See `Disk.create`. */
  room(): void
  /** No further changes are made to the file. */
  over(): void
}

export class GrowingFile implements NewFile {
  waiting: number
  error: string | null
  private readonly place: Replacement
  private readonly turns: Turns
  private readonly files: Files
  private readonly events: FileEvents
  private readonly draft: BackgroundFile
  /** Full buffers; while `busy`, the first is being written. */
  private readonly queue: Uint8Array[]
  private readonly spare: Uint8Array[]
  /** The buffer that is being filled, and how many bytes it holds. */
  private filling: Uint8Array
  private filled: number
  private busy: boolean
  private unsynced: number
  private syncsAhead = false
  private done: ((error: string | null) => void) | null
  private abandoned: boolean
  private removed: boolean

  constructor(turns: Turns, files: Files, place: Replacement, events: FileEvents) {
    this.waiting = 0
    this.error = null
    this.place = place
    this.turns = turns
    this.files = files
    this.events = events
    this.draft = new BackgroundFile(files, place)
    this.queue = []
    this.spare = []
    this.filling = this.piece()
    this.filled = 0
    this.busy = true
    this.unsynced = 0
    this.done = null
    this.abandoned = false
    this.removed = false
  }

  /** Creates the temporary file; earlier writes are buffered until then. */
  open(): void {
    if (this.abandoned) this.next(null)
    else this.draft.open(error => this.next(error))
  }

  write(chunk: Uint8Array, length: number): void {
    if (this.error !== null) return
    let from = 0
    while (from < length) {
      const n = Math.min(length - from, PIECE - this.filled)
      this.filling.set(chunk.subarray(from, from + n), this.filled)
      this.filled += n
      from += n
      if (this.filled === PIECE) this.enqueue()
    }
  }

  syncAhead(): void {
    this.enqueue()
    this.syncsAhead = true
    if (!this.busy && this.error === null) this.go()
  }

  commit(done: (error: string | null) => void): void {
    this.enqueue()
    this.done = done
    if (!this.busy) this.go()
  }

  abandon(): void {
    this.abandoned = true
    this.queue.length = 0
    if (!this.busy) this.remove()
  }

  private piece(): Uint8Array {
    return this.spare.pop() ?? viewedBuffer(PIECE)
  }

  private enqueue(): void {
    if (this.filled === 0) return
    this.waiting += this.filled
    this.queue.push(this.filling.subarray(0, this.filled))
    this.filling = this.piece()
    this.filled = 0
    if (!this.busy) this.go()
  }

  /** Called when a system call has ended. */
  private next(error: FileError | null): void {
    this.busy = false
    if (error !== null && this.error === null) {
      this.error = error.message
      this.queue.length = 0
      this.waiting = 0
    }
    if (this.abandoned) this.remove()
    else if (this.error !== null) this.fail()
    else this.go()
  }

  /** Starts the next system call. */
  private go(): void {
    const bytes = this.queue[0]
    if (bytes !== undefined) this.writePiece(bytes)
    else if (this.unsynced >= SYNC_EVERY && this.done === null && this.place.syncsEarly) this.sync()
    else if (this.done !== null) this.settle()
    else if (this.syncsAhead) {
      this.syncsAhead = false
      this.busy = true
      this.draft.sync(error => this.next(error))
    }
  }

  private writePiece(bytes: Uint8Array): void {
    this.busy = true
    this.draft.write(bytes, error => (error === null ? this.written(bytes) : this.next(error)))
  }

  private written(bytes: Uint8Array): void {
    this.queue.shift()
    this.waiting -= bytes.length
    this.unsynced += bytes.length
    if (this.spare.length < SPARE && bytes.byteLength === PIECE) this.spare.push(bytes)
    if (this.queue.length === 0) this.tell(this.events.room)
    if (this.unsynced >= SYNC_EVERY && this.place.syncsEarly && !this.abandoned) this.sync()
    else this.next(null)
  }

  private sync(): void {
    this.busy = true
    this.unsynced = 0
    this.draft.file!.sync('data', error => this.next(error))
  }

  private settle(): void {
    this.busy = true
    this.draft.commit(
      error => (error !== null || this.abandoned ? this.next(error) : this.end(null)),
      () => !this.abandoned,
    )
  }

  private end(error: string | null): void {
    const { done } = this
    this.done = null
    if (error === null) this.events.over()
    if (done !== null) this.tell(() => done(error))
  }

  private fail(): void {
    const { error } = this
    this.abandoned = true
    this.remove()
    if (this.done !== null) this.end(error)
    else this.tell(this.events.room)
  }

  private tell(what: () => void): void {
    this.turns.begin()
    what()
  }

  private remove(): void {
    const { events, files, place } = this
    if (this.removed) return
    this.removed = true
    this.draft.close(() => files.remove(place.temporary, () => events.over()))
  }
}
