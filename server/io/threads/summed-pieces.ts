/**
 * Reads a large file in a thread of its own, which also computes the checksums: they take an eighth of the
 * time of loading an RDB file.
 */
import type { Worker } from 'node:worker_threads'
import { withView } from '../../../shared/bytes/view.ts'
import { startWorker } from '../../../shared/io/typescript-modules.ts'
import type { OpenFile } from '../../../shared/ports/files.ts'
import { type FilePieces, PIECE, type Piece, PlainPieces, STEP } from '../../persistence/files/file-pieces.ts'
import { type Task, waitFor } from '../../scheduler/task.ts'

/** How many pieces the thread may read ahead. */
const AHEAD = 4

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

export class SummedPieces implements FilePieces {
  private readonly file: OpenFile
  private readonly size: number
  private readonly thread: Worker
  private readonly filled: FilledPiece[]
  private position: number
  /** The memory of the last piece that was returned. */
  private given: ArrayBuffer | null
  private wake: () => void
  /** Continues reading if the thread fails; an error of the file itself occurs again. */
  private rest: FilePieces | null

  constructor(file: OpenFile, size: number) {
    this.file = file
    this.size = size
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

  *next(): Task<Piece | null> {
    if (this.given !== null) this.order(this.given)
    this.given = null
    while (this.filled.length === 0) {
      if (this.rest !== null) return yield* this.rest.next()
      yield* waitFor(resume => {
        this.wake = resume
      })
    }
    const { memory, length, sums } = this.filled.shift()!
    if (length === 0) return null
    this.position += length
    this.given = memory
    return { bytes: withView(Buffer.from(memory)), length, sums }
  }

  close(): void {
    this.thread.removeAllListeners()
    void this.thread.terminate().then(() => this.file.close())
  }

  private order(memory: ArrayBuffer): void {
    this.thread.postMessage(memory, [memory])
  }

  private readOn(): void {
    const at = this.filled.reduce((sum, { length }) => sum + length, this.position)
    this.rest ??= new PlainPieces(this.file, this.size, at)
    this.wake()
  }
}
