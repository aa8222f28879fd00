/**
 * A file that gets the bytes of a full sync which this server sends, instead of a walk of its own. The walk
 * never waits for it: if the disk falls behind, or the sync ends early, the file is lost and its owner walks
 * later.
 */
import { crc32 } from '../../shared/bytes/crc32.ts'
import type { NewFile } from './disk.ts'
import type { WrittenImage } from './image-file.ts'

/** The most bytes that may wait for the disk. */
const WAITING_MAX = 32 * 1024 * 1024

interface CopyEvents {
  /** Asks for a slice. */
  wake(): void
  /** The file is complete and has its name, or the disk has failed. */
  ended(error: string | null): void
  lost(): void
}

export class ImageCopy implements WrittenImage {
  readonly isWalking = false
  bytesWritten = 0
  sum = 0
  private state: 'open' | 'whole' | 'lost' | 'closing' | 'over' = 'open'
  private readonly file: NewFile
  private readonly events: CopyEvents

  constructor(file: NewFile, events: CopyEvents) {
    this.file = file
    this.events = events
  }

  get isClosing(): boolean {
    return this.state === 'closing'
  }

  write(chunk: Uint8Array, length: number): void {
    if (this.file.waiting > WAITING_MAX) this.end('lost')
    if (this.state !== 'open') return
    this.file.write(chunk, length)
    this.bytesWritten += length
    this.sum = crc32(chunk.subarray(0, length), this.sum)
  }

  /** No more bytes follow. That may be found within a command, so the owner hears of it in a slice. */
  end(state: 'whole' | 'lost'): void {
    if (this.state !== 'open') return
    this.state = state
    this.events.wake()
  }

  slice(): boolean {
    const { events, file, state } = this
    if (state === 'closing' || state === 'over') return false
    if (file.error !== null || state === 'lost') {
      this.stop()
      if (file.error === null) events.lost()
      else events.ended(file.error)
    } else if (state === 'whole') {
      this.state = 'closing'
      file.commit(error => {
        if (this.state === 'over') return
        this.state = 'over'
        events.ended(error)
      })
    }
    return false
  }

  stop(): void {
    if (this.state === 'over') return
    this.state = 'over'
    this.file.abandon()
  }
}
