/**
 * One snapshot in the worker thread: visits buckets and makes the image (`persistence/worker-image.ts`), as a
 * file, for the sockets of replicas, or in pieces for the main thread. `image-thread.ts` is the other side.
 * The job frees large buffers itself, because an idle thread collects no garbage.
 */

import type { MessagePort } from 'node:worker_threads'
import { crc32 } from '../../../shared/bytes/crc32.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import { withView } from '../../../shared/bytes/view.ts'
import { AtomicFile } from '../../../shared/disk/atomic-file.ts'
import { SystemFiles } from '../../../shared/io/disk/files.ts'
import { SyncCount } from '../../../shared/io/disk/sync-count.ts'
import { yieldProcessor } from '../../../shared/io/libc.ts'
import { RecordCopies } from '../../keyspace/snapshot/record-copies.ts'
import { sumLine } from '../../log/frame.ts'
import { WorkerImage } from '../../persistence/worker-image.ts'
import { discard } from '../process/discard.ts'
import { Confinement } from './affinity.ts'
import { Counter, claimBatch, type FromWorker, type JobOrder, PIECES_MAX, type ToJob } from './messages.ts'
import { ReplicaSockets } from './replica-sockets.ts'
import { chunksAt } from './shared-memory.ts'

/** The most bytes of pieces that may be made before the main thread has room for them. */
const AHEAD_MAX = 256 * 1024
/** Pieces of work between two looks at the messages: about a millisecond. */
const ROUND = 8
/** After others have had its processor, the thread does not yield for this share of their time. */
const KEPT_SHARE = 0.1

export class SnapshotJob {
  private readonly port: MessagePort
  /** See `Counter`. */
  private readonly counters: Int32Array
  private readonly image: WorkerImage
  private readonly confinement = new Confinement()
  /**
   * The destination of the image: a file, sockets, or else the main thread, with the bytes that are ahead.
   */
  private readonly file: AtomicFile | null = null
  private readonly sockets: ReplicaSockets | null = null
  private ahead = 0
  private sum = 0
  private size = 0
  private readonly isCommands: boolean
  /** Copies from the main thread that wait, and how many bytes of the first have been written. */
  private readonly copies: RecordCopies[] = []
  private copiesAt = 0
  private walking = false
  /** Everything has arrived from the main thread. */
  private finishing = false
  private scheduled = false
  private over = false
  /** From when the thread may yield again, by `performance.now`. */
  private yieldsAt = 0

  constructor(port: MessagePort, job: JobOrder) {
    this.port = port
    this.counters = job.counters
    this.isCommands = job.order.rdb === null
    if (job.kind === 'file') this.file = new AtomicFile(new SystemFiles(new SyncCount(job.syncs)), job)
    else if (job.sockets.length > 0) {
      Atomics.store(job.counters, Counter.adopted, 1)
      const sent = (bytes: number): void => this.say({ kind: 'sent', bytes })
      this.sockets = new ReplicaSockets(job.sockets, sent, () => this.schedule())
    }
    this.image = new WorkerImage(job.order, (chunk, length) => this.send(chunk, length))
  }

  hear(message: ToJob): void {
    if (this.over) {
      if (message.kind === 'copies') discard(message.memory)
      return
    }
    const { image } = this
    switch (message.kind) {
      case 'walk': {
        const { addresses, starts, pages, tables, gate } = message
        image.begin({ tables, gate, arena: { chunks: chunksAt(addresses), starts, pages } })
        this.walking = tables.length > 0
        break
      }
      case 'bytes':
        image.take(withView(Buffer.from(message.bytes.buffer)), message.whole, message.db)
        this.say({ kind: 'taken', bytes: message.bytes.length })
        message.bytes.buffer.transfer(0)
        break
      case 'lent':
        image.writeLent(message.shape, message.refs, () => claimBatch(this.counters, message.number))
        this.say({ kind: 'returned' })
        break
      case 'copies':
        this.copies.push(new RecordCopies(message.memory, message.used, message.count))
        break
      case 'resume':
        this.ahead -= message.bytes
        break
      case 'leave':
        this.sockets?.leave(message.socket)
        break
      case 'finish':
        this.finishing = true
        break
      case 'abandon':
        this.fail('abandoned')
    }
    if (!image.isFree && this.copies.length > 0) this.say({ kind: 'parked', pieces: this.copies.length })
    this.schedule()
  }

  private say(message: FromWorker, ...transfer: ArrayBuffer[]): void {
    if (!this.over) this.port.postMessage(message, transfer)
  }

  private send(chunk: Uint8Array, length: number): void {
    if (this.file !== null) this.sum = crc32(chunk.subarray(0, length), this.sum)
    this.size += length
    const destination = this.file ?? this.sockets
    if (destination !== null) return destination.write(chunk, length)
    const bytes = copyOf(chunk, 0, length)
    this.ahead += length
    this.say({ kind: 'piece', bytes }, bytes.buffer)
  }

  private get hasRoom(): boolean {
    return this.sockets?.hasRoom ?? this.ahead < AHEAD_MAX
  }

  private get hasWork(): boolean {
    return this.image.isFree && (this.walking || this.copies.length > 0)
  }

  private schedule(): void {
    if (this.over) return
    if (this.file?.error) return this.fail(this.file.error)
    const { hasRoom } = this
    Atomics.store(this.counters, Counter.held, hasRoom ? 0 : 1)
    if (this.scheduled || !hasRoom) return
    this.scheduled = true
    setImmediate(SnapshotJob.work, this)
  }

  /** Does one round of work; messages are received in between. */
  private static work(job: SnapshotJob): void {
    job.scheduled = false
    if (job.over) return
    if (job.hasWork) {
      for (let n = 0; n < ROUND && job.hasWork && job.hasRoom; n++) job.piece()
      job.confinement.check()
      job.schedule()
    } else if (job.finishing) job.finish()
  }

  private piece(): void {
    // With more copies waiting, the main thread would soon have to wait too.
    if (this.copies.length < PIECES_MAX / 4) this.yield()
    if (this.copies.length > 0) this.writeCopies()
    else this.walk()
  }

  /**
   * Lets a thread run that waits for this processor. A low priority is not enough: the scheduler may leave
   * the serving thread or a client waiting until its next tick, up to 4 ms.
   */
  private yield(): void {
    const before = performance.now()
    if (before < this.yieldsAt) return
    yieldProcessor()
    const now = performance.now()
    this.yieldsAt = now + KEPT_SHARE * (now - before)
  }

  private writeCopies(): void {
    const first = this.copies[0]!
    this.copiesAt = this.image.writeSome(first, this.copiesAt)
    if (this.copiesAt < first.used) return
    this.copies.shift()
    this.copiesAt = 0
    Atomics.add(this.counters, Counter.pieces, 1)
    Atomics.notify(this.counters, Counter.pieces)
    this.say({ kind: 'written', memory: first.memory }, first.memory)
  }

  private walk(): void {
    this.walking = this.image.walk()
    Atomics.store(this.counters, Counter.found, this.image.found)
    if (!this.walking) this.say({ kind: 'walked' })
  }

  private finish(): void {
    this.finishing = false
    this.image.finish()
    const line = sumLine(this.sum)
    if (this.isCommands) this.send(line, line.length)
    if (this.file !== null) this.file.commit(error => this.end(error))
    else if (this.sockets !== null) this.sockets.end(() => this.end(null))
    else this.end(null)
  }

  private fail(error: string): void {
    this.file?.abandon()
    this.sockets?.abandon()
    this.end(error)
  }

  private end(error: string | null): void {
    if (this.over) return
    this.confinement.end()
    this.say({ kind: 'ended', error, size: this.size, sum: this.sum })
    this.over = true
    for (const { memory } of this.copies.splice(0)) discard(memory)
    this.image.free()
  }
}
