/**
 * Reads a file in pieces with other threads, while earlier pieces are processed. A large file gets a thread
 * of its own, which also computes the checksums: they take an eighth of the time of loading an RDB file.
 */
import type { FileHandle } from 'node:fs/promises'
import type { Worker } from 'node:worker_threads'
import { type Viewed, viewedBuffer, withView } from '../../shared/bytes/view.ts'
import { startWorker } from '../../shared/io/typescript-modules.ts'
import { workers } from './worker/workers.ts'

/** The checksum is computed after each block of this many bytes. */
export const STEP = 64 * 1024
const PIECE = 16 * STEP
/** Files of at least this many bytes get a thread. */
const LARGE = 32 * 1024 * 1024
/** How many pieces the thread may read ahead. */
const AHEAD = 4

export interface Piece {
  readonly bytes: Viewed
  /** How many bytes of the buffer belong to the file. */
  readonly length: number
  /** The CRC64 of the file up to the end of each block in `bytes`, in two halves; null: not computed. */
  readonly sums: Int32Array | null
}

/** What the thread is to read, and the size of the blocks for checksums. */
export interface ReadingOrder {
  readonly fd: number
  readonly step: number
}

/** A filled buffer, returned by the thread. */
export interface FilledPiece {
  readonly memory: ArrayBuffer
  readonly length: number
  readonly sums: Int32Array
}

export interface FilePieces {
  /**
   * The next bytes, null at the end. Those given before are overwritten.
   * @throws the system's error
   */
  next(): Promise<Piece | null>
  /** Stops reading; afterwards the file may be closed. */
  end(): Promise<void>
}

export function piecesOf(file: FileHandle, size: number): FilePieces {
  return size >= LARGE && workers.areUseful ? new SummedPieces(file) : new PlainPieces(file, 0)
}

class PlainPieces implements FilePieces {
  private readonly file: FileHandle
  private position: number
  private readonly buffers: [Viewed, Viewed]
  private coming: Promise<{ bytesRead: number }>

  constructor(file: FileHandle, position: number) {
    this.file = file
    this.position = position
    this.buffers = [viewedBuffer(PIECE), viewedBuffer(PIECE)]
    this.coming = this.read()
  }

  async next(): Promise<Piece | null> {
    const { bytesRead } = await this.coming
    if (bytesRead === 0) return null
    this.position += bytesRead
    const [bytes] = this.buffers
    this.buffers.reverse()
    this.coming = this.read()
    return { bytes, length: bytesRead, sums: null }
  }

  async end(): Promise<void> {
    await this.coming.catch(() => {})
  }

  private read(): Promise<{ bytesRead: number }> {
    const coming = this.file.read(this.buffers[0], 0, PIECE, this.position)
    // The error is reported when the piece is requested, if it ever is.
    coming.catch(() => {})
    return coming
  }
}

class SummedPieces implements FilePieces {
  private readonly file: FileHandle
  private readonly thread: Worker
  private readonly filled: FilledPiece[]
  private position: number
  /** The memory of the last piece that was returned. */
  private given: ArrayBuffer | null
  private wake: () => void
  /** Continues reading if the thread fails; an error of the file itself occurs again. */
  private rest: FilePieces | null

  constructor(file: FileHandle) {
    this.file = file
    this.filled = []
    this.position = 0
    this.given = null
    this.wake = () => {}
    this.rest = null
    const program = new URL('./reading-thread.ts', import.meta.url)
    const workerData: ReadingOrder = { fd: file.fd, step: STEP }
    this.thread = startWorker(program, { name: 'reading', env: {}, workerData })
    this.thread.on('message', (piece: FilledPiece) => {
      this.filled.push(piece)
      this.wake()
    })
    this.thread.on('error', () => this.readOn())
    this.thread.on('exit', () => this.readOn())
    for (let i = 0; i < AHEAD; i++) this.order(new ArrayBuffer(PIECE))
  }

  async next(): Promise<Piece | null> {
    if (this.given !== null) this.order(this.given)
    this.given = null
    while (this.filled.length === 0) {
      if (this.rest !== null) return this.rest.next()
      await new Promise<void>(resolve => {
        this.wake = resolve
      })
    }
    const { memory, length, sums } = this.filled.shift()!
    if (length === 0) return null
    this.position += length
    this.given = memory
    return { bytes: withView(Buffer.from(memory)), length, sums }
  }

  async end(): Promise<void> {
    this.thread.removeAllListeners()
    await this.thread.terminate()
    await this.rest?.end()
  }

  private order(memory: ArrayBuffer): void {
    this.thread.postMessage(memory, [memory])
  }

  private readOn(): void {
    const at = this.filled.reduce((sum, { length }) => sum + length, this.position)
    this.rest ??= new PlainPieces(this.file, at)
    this.wake()
  }
}
