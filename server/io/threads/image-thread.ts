/**
 * The main thread's side of a snapshot's worker, whatever the image is used for: `snapshot-file.ts` and
 * `snapshot-stream.ts` are the two uses, and `snapshot-job.ts` is the worker's side.
 */
import type { Worker } from 'node:worker_threads'
import { copyOf } from '../../../shared/bytes/text.ts'
import type { Records } from '../../keyspace/records.ts'
import type { TableMap } from '../../keyspace/snapshot/bucket-reader.ts'
import { RecordCopies } from '../../keyspace/snapshot/record-copies.ts'
import type { ArenaMap } from '../../memory/arena-map.ts'
import { Gate } from '../../memory/gate.ts'
import type { ImageWorker } from '../../persistence/image-worker.ts'
import type { ImageOrder } from '../../persistence/worker-image.ts'
import type { Shape } from '../../rdb/write/image.ts'
import type { Turns } from '../../scheduler/turns.ts'
import { discard } from '../process/discard.ts'
import { COUNTERS, Counter, claimBatch, type FromWorker, PIECES_MAX, type ToWorker } from './messages.ts'
import { addressesOf } from './shared-memory.ts'
import { type WorkerUser, workers } from './workers.ts'

/** Copies are sent to the worker in buffers of this many bytes. */
const PIECE = 256 * 1024
/** Bounds the wait at `PIECES_MAX`, so that a disk that hangs does not block the server. */
const PATIENCE_MS = 4
/**
 * How many waiting bytes a batch of entries counts as: enough to pause everything else until it is written.
 */
const BATCH = 4 * 1024 * 1024
const NOTHING = new Uint8Array(0)

export abstract class ImageThread implements ImageWorker, WorkerUser {
  /** In the form of commands, elements are counted before they are sent. */
  readonly borrows: boolean
  waiting: number
  walking: boolean
  started: boolean
  size: number
  sum = 0
  /** No further messages are expected. */
  protected over: boolean
  private readonly turns: Turns
  /** Null once the job has ended there. */
  private thread: Worker | null
  protected readonly counters: Int32Array
  private gate: Gate | null
  private copies: RecordCopies
  private readonly spare: ArrayBuffer[]
  /** Number of buffers of copies that were sent. */
  private pieces: number
  /** Those that do not count as `waiting`: only more bytes from this thread let the worker write them. */
  private parked = 0
  /** See `Counter.lent`. */
  private batches: number
  /** How many bytes of the image are complete entries, and the database selected there. */
  private position: number
  private db: number

  /** @throws when no thread can be started */
  constructor(turns: Turns, { rdb }: ImageOrder) {
    this.borrows = rdb !== null
    this.waiting = 0
    this.walking = false
    this.started = false
    this.size = 0
    this.over = false
    this.turns = turns
    this.counters = new Int32Array(new SharedArrayBuffer(4 * COUNTERS))
    this.gate = null
    this.copies = new RecordCopies(new ArrayBuffer(PIECE))
    this.spare = []
    this.pieces = 0
    this.batches = 0
    this.position = 0
    this.db = -1
    this.thread = workers.acquire(this)
  }

  /** Called when `waiting` is 0 again, or the walk has ended. */
  protected abstract room(): void
  /** Called when the image is complete and in its place, or with the reason why it never will be. */
  protected abstract ended(error: string | null): void
  /** Called when the thread has finished with the job, in whatever way. */
  protected abstract gone(): void

  protected post(message: ToWorker, ...transfer: ArrayBuffer[]): void {
    this.thread?.postMessage(message, transfer)
  }

  begin(tables: readonly TableMap[], { chunks, starts, pages }: ArenaMap): void {
    this.gate = new Gate()
    this.walking = tables.length > 0
    const gate = this.gate.memory
    this.post({ kind: 'walk', tables, addresses: addressesOf(chunks), starts, pages, gate })
  }

  get found(): number {
    return Atomics.load(this.counters, Counter.found)
  }

  get copiedBytes(): number {
    return (this.pieces - Atomics.load(this.counters, Counter.pieces)) * PIECE
  }

  end(): void {
    this.gate!.close()
    this.walking = false
  }

  copy(db: number, records: Records): void {
    if (!this.copies.hasRoom) this.sendCopies()
    this.copies.add(db, records)
  }

  private sendCopies(): void {
    const { memory, used, count } = this.copies
    if (count === 0) return
    this.waiting += PIECE
    this.post({ kind: 'copies', memory, used, count }, memory)
    this.pieces++
    this.copies = new RecordCopies(this.spare.pop() ?? new ArrayBuffer(PIECE))
    const written = Atomics.load(this.counters, Counter.pieces)
    if (this.pieces - written <= PIECES_MAX || Atomics.load(this.counters, Counter.held) === 1) return
    Atomics.wait(this.counters, Counter.pieces, written, PATIENCE_MS)
  }

  lend(shape: Shape, refs: Int32Array): void {
    this.batches += 2
    Atomics.store(this.counters, Counter.lent, this.batches)
    this.waiting += BATCH
    this.post({ kind: 'lent', shape, refs, number: this.batches })
  }

  takeBack(): boolean {
    return claimBatch(this.counters, this.batches)
  }

  whole(position: number, db: number, atOnce: boolean): void {
    this.position = position
    this.db = db
    if (atOnce) this.write(NOTHING, 0)
  }

  write(chunk: Uint8Array, length: number): void {
    const bytes = copyOf(chunk, 0, length)
    this.waiting += length
    this.post({ kind: 'bytes', bytes, whole: this.position, db: this.db }, bytes.buffer)
  }

  finish(): void {
    this.sendCopies()
    this.write(NOTHING, 0)
    this.post({ kind: 'finish' })
  }

  abandon(): void {
    this.over = true
    this.post({ kind: 'abandon' })
  }

  hear(message: FromWorker): void {
    this.started = true
    if (message.kind === 'ended') {
      workers.release(this.thread!)
      this.size = message.size
      this.sum = message.sum
      this.close(message.error)
    }
    if (this.over) return
    this.turns.begin()
    switch (message.kind) {
      case 'taken':
        this.seen(message.bytes)
        break
      case 'returned':
        this.seen(BATCH)
        break
      case 'written':
        if (this.spare.length < PIECES_MAX) this.spare.push(message.memory)
        else discard(message.memory)
        if (this.parked > 0) this.parked--
        else this.seen(PIECE)
        break
      case 'parked':
        for (; this.parked < message.pieces; this.parked++) this.seen(PIECE)
        break
      case 'walked':
        this.walking = false
        this.room()
    }
  }

  private seen(bytes: number): void {
    this.waiting -= bytes
    if (this.waiting === 0) this.room()
  }

  lost(error: Error | null): void {
    this.close(`the thread that writes it ${error === null ? 'has ended' : `failed: ${error.message}`}`)
  }

  private close(error: string | null): void {
    this.thread = null
    for (const memory of this.spare.splice(0)) discard(memory)
    this.gone()
    if (this.over) return
    this.over = true
    this.turns.begin()
    this.ended(error)
  }
}
