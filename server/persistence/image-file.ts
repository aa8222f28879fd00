/**
 * Writes the current data into a new file: a snapshot that is walked in slices and pauses while too much
 * waits for the disk. Used for saves, and for the bases of append only files.
 */
import { crc32 } from '../../shared/bytes/crc32.ts'
import type { Server } from '../engine/server.ts'
import type { Snapshot } from '../keyspace/snapshot/snapshot.ts'
import type { ImageForm, ImageSink } from '../rdb/write/image.ts'
import type { NewFile, WorkerFile } from './disk.ts'
import { beginSnapshot, walkSlice } from './rdb-start.ts'

/** The walk pauses while at least this many bytes wait for the disk. */
const WAITING_MAX = 4 * 1024 * 1024

/** An image whose beginning, before the entries, has been written. */
export interface OpenImage {
  readonly form: ImageForm
  /** Number of bytes so far. */
  readonly bytesWritten: number
  /** Writes what follows the entries, and everything buffered. */
  finish(sumSoFar: () => number): void
}

interface ImageFileOptions {
  readonly open: (sink: ImageSink) => OpenImage
  /** Called when the file is complete and has its name, or with the error. */
  readonly ended: (error: string | null) => void
  /** The file, if a worker writes it. */
  readonly worker?: WorkerFile | null
}

/** An image that is being written to a file, wherever its bytes come from. */
export interface WrittenImage {
  readonly bytesWritten: number
  /** The CRC32 of the file, once it is complete. */
  readonly sum: number
  /** The file has all its bytes, and is being completed: it may get its name even if it is stopped. */
  readonly isClosing: boolean
  /** Whether it has a walk of its own that has not ended. */
  readonly isWalking: boolean
  slice(budgetUs: number): boolean
  stop(): void
}

export class ImageFile implements WrittenImage {
  isClosing: boolean
  readonly snapshot: Snapshot
  private readonly server: Server
  private readonly file: NewFile
  private readonly worker: WorkerFile | null
  private readonly image: OpenImage
  private readonly ended: (error: string | null) => void
  private ownSum = 0
  private over: boolean
  /** Whether the snapshot has failed, and not the file. */
  private isStarved: boolean

  /**
   * Begins the snapshot; no other may be running. The caller must call `slice` now, and whenever `file` has
   * room again.
   */
  constructor(server: Server, file: NewFile, { open, ended, worker = null }: ImageFileOptions) {
    this.server = server
    this.file = file
    this.worker = worker
    this.image = open((chunk, length) => {
      if (worker === null) this.ownSum = crc32(chunk.subarray(0, length), this.ownSum)
      file.write(chunk, length)
    })
    this.snapshot = beginSnapshot(server, this.image.form, worker)
    this.ended = ended
    this.isClosing = false
    this.over = false
    this.isStarved = false
  }

  get isWalking(): boolean {
    return !this.isClosing && !this.over
  }

  get bytesWritten(): number {
    return this.worker?.size ?? this.image.bytesWritten
  }

  get sum(): number {
    return this.worker?.sum ?? this.ownSum
  }

  /** Works for a slice; true when there is more to do at once, not when it waits for the disk. */
  slice(budgetUs: number): boolean {
    if (this.isClosing || this.over) return false
    const { file } = this
    this.isStarved = this.snapshot.error !== null
    const error = file.error ?? this.snapshot.error
    if (error !== null) {
      this.end(error)
      return false
    }
    if (this.worker?.walking) return false
    const walked = walkSlice(this.server, this.snapshot, () => file.waiting < WAITING_MAX, budgetUs)
    if (walked === 'done') this.close()
    return walked === 'more'
  }

  /** Number of keys written so far, and how many of them the worker found itself. */
  get written(): number {
    return this.snapshot.written + this.found
  }

  get found(): number {
    return this.worker?.found ?? 0
  }

  /** Whether a worker should have written it but never started. */
  get forsaken(): boolean {
    return this.worker !== null && !this.worker.started && !this.isStarved
  }

  /** Whether the file is complete and has its name, or was abandoned. */
  get done(): boolean {
    return this.over
  }

  /** Microseconds until the current delay ends. */
  get delayUs(): number {
    if (this.isClosing || this.over) return 0
    return this.snapshot.delay?.left(this.server.parts.clock.monotonicUs()) ?? 0
  }

  /** Abandons the file without calling `ended`. */
  stop(): void {
    if (this.over) return
    this.over = true
    this.snapshot.stop()
    this.file.abandon()
  }

  private close(): void {
    this.isClosing = true
    this.image.finish(() => this.ownSum)
    this.file.commit(error => {
      if (!this.over) this.end(error)
    })
  }

  private end(error: string | null): void {
    if (error !== null) this.stop()
    this.over = true
    this.isClosing = false
    this.ended(error)
  }
}
