/** Reads a file in pieces, one ahead of the piece that is being processed. */
import { type Viewed, viewedBuffer } from '../../../shared/bytes/view.ts'
import { FileError, type OpenFile } from '../../../shared/ports/files.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'

/** The checksum is computed after each block of this many bytes. */
export const STEP: number = 64 * 1024
export const PIECE: number = 16 * STEP

export interface Piece {
  readonly bytes: Viewed
  /** How many bytes of the buffer belong to the file. */
  readonly length: number
  /** The CRC64 of the file up to the end of each block in `bytes`, in two halves; null: not computed. */
  readonly sums: Int32Array | null
}

export interface FilePieces {
  /**
   * The next bytes, null at the end. Those given before are overwritten.
   * @throws FileError
   */
  next(): Task<Piece | null>
  /** Stops reading and closes the file. */
  close(): void
}

export class PlainPieces implements FilePieces {
  private readonly file: OpenFile
  private position: number
  private readonly buffers: [Viewed, Viewed]
  /** The result of reading into the first buffer; null until there is one. */
  private arrived: number | FileError | null
  private wake: () => void

  /** Begins at `position` of a file that has `size` bytes. */
  constructor(file: OpenFile, size: number, position = 0) {
    const length = Math.min(PIECE, Math.max(STEP, size))
    this.file = file
    this.position = position
    this.buffers = [viewedBuffer(length), viewedBuffer(length)]
    this.arrived = null
    this.wake = () => {}
    this.read()
  }

  *next(): Task<Piece | null> {
    while (this.arrived === null) {
      yield* waitFor(resume => {
        this.wake = resume
      })
    }
    const length = this.arrived
    if (length instanceof FileError) throw length
    if (length === 0) return null
    this.position += length
    const [bytes] = this.buffers
    this.buffers.reverse()
    this.read()
    return { bytes, length, sums: null }
  }

  close(): void {
    this.file.close()
  }

  private read(): void {
    this.arrived = null
    this.file.read(this.buffers[0], this.position, (error, length) => {
      this.arrived = error ?? length
      this.wake()
    })
  }
}
