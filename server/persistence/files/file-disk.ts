/** Complete new files, as persistence sees them (`server/persistence/disk.ts`), written one at a time. */
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { AtomicFile, type Replacement } from '../../../shared/disk/atomic-file.ts'
import { failureOf } from '../../../shared/disk/attempt.ts'
import type { Files } from '../../../shared/ports/files.ts'
import type { Turns } from '../../scheduler/turns.ts'
import type { Disk, DraftDisk, DraftFile, NewFile, WorkerFile } from '../disk.ts'
import type { ImageOrder } from '../worker-image.ts'
import { type FileEvents, GrowingFile } from './growing-file.ts'

export interface FileThreads {
  /** A snapshot that a worker writes to a file, which it creates after `open`; null if none is free. */
  imageFile(
    turns: Turns,
    order: ImageOrder,
    place: Replacement,
    events: FileEvents,
  ): (WorkerFile & { open(): void }) | null
}

/** Size of one read in bytes. */
const PIECE = 256 * 1024

/** A file that begins when those before it are over. */
interface Queued {
  begin: (() => void) | null
  over: boolean
}

export class FileDisk implements Disk, DraftDisk {
  private readonly turns: Turns
  private readonly files: Files
  private readonly threads: FileThreads | null
  /** Whether growing files are synced periodically (`rdb-save-incremental-fsync`). */
  private readonly syncsEarly: () => boolean
  /** An abandoned file with the same name as the next may still be about to be removed. */
  private readonly queue: Queued[]

  constructor(turns: Turns, files: Files, threads: FileThreads | null, syncsEarly: () => boolean) {
    this.turns = turns
    this.files = files
    this.threads = threads
    this.syncsEarly = syncsEarly
    this.queue = []
  }

  create(temporary: string, name: string, onRoom: () => void): NewFile {
    const place = this.place(temporary, name)
    return this.enqueue(onRoom, events => new GrowingFile(this.turns, this.files, place, events))
  }

  draft(temporary: string, onRoom: () => void): DraftFile {
    const place = { ...this.place(temporary, temporary) }
    const file = this.enqueue(onRoom, events => new GrowingFile(this.turns, this.files, place, events))
    const commitAs: DraftFile['commitAs'] = (name, done) => {
      place.name = this.files.resolve(name)
      file.commit(done)
    }
    return Object.assign(file, { commitAs })
  }

  createByWorker(temporary: string, name: string, onRoom: () => void, order: ImageOrder): WorkerFile | null {
    const place = this.place(temporary, name)
    return this.enqueue(onRoom, events => this.threads?.imageFile(this.turns, order, place, events) ?? null)
  }

  /** Calls `done` when each file so far has its final name, or is removed. */
  whenIdle(done: () => void): void {
    this.queue.push({ begin: done, over: true })
    this.advance()
  }

  createNow(temporary: string, name: string): NewFile {
    const { files } = this
    return new AtomicFile(files, { temporary: files.resolve(temporary), name: files.resolve(name) })
  }

  readNow(name: string, take: (bytes: Uint8Array, length: number) => void): string | null {
    return failureOf(() => {
      const file = this.files.openNow(name, 'read')
      try {
        const piece = viewedBuffer(PIECE)
        for (let n = file.readNow(piece); n > 0; n = file.readNow(piece)) take(piece, n)
      } finally {
        file.closeNow()
      }
    })
  }

  /** The paths are absolute, because the working directory may change while the file is being written. */
  private place(temporary: string, name: string): Replacement {
    const { files } = this
    return { temporary: files.resolve(temporary), name: files.resolve(name), syncsEarly: this.syncsEarly() }
  }

  private enqueue<File extends { open(): void } | null>(
    room: () => void,
    make: (events: FileEvents) => File,
  ): File {
    const queued: Queued = { begin: null, over: false }
    const over = (): void => {
      queued.over = true
      this.advance()
    }
    const file = make({ room, over })
    if (file === null) return file
    queued.begin = () => file.open()
    this.queue.push(queued)
    this.advance()
    return file
  }

  private advance(): void {
    for (let first = this.queue[0]; first !== undefined; first = this.queue[0]) {
      const { begin, over } = first
      first.begin = null
      if (over) this.queue.shift()
      begin?.()
      if (!over) return
    }
  }
}
