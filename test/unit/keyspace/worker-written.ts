/** A snapshot by a worker that runs in this thread, whenever the test calls it. */

import type { Records } from '../../../server/keyspace/records.ts'
import { RecordCopies } from '../../../server/keyspace/snapshot/record-copies.ts'
import type { SnapshotWorker } from '../../../server/keyspace/snapshot/snapshot-worker.ts'
import type { ArenaMap } from '../../../server/memory/arena-map.ts'
import { Gate } from '../../../server/memory/gate.ts'
import { type WalkOrder, WorkerImage } from '../../../server/persistence/worker-image.ts'
import type { Shape } from '../../../server/rdb/write/image.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import type { ServerRoom } from '../commands/server-room.ts'
import { LATEST_DIALECT, type Result, roomOfRdb } from './snapshot-scene.ts'

const ROOM = 128 * 1024

export class WorkerWritten implements SnapshotWorker, Result {
  readonly borrows = true
  readonly found = 0
  readonly worker = this
  readonly form: ReturnType<typeof rdbForm>
  /** The number of batches that it has written. */
  batches = 0
  private readonly chunks: Buffer[] = []
  private readonly image: WorkerImage
  private readonly main: RdbWriter
  private readonly copies: RecordCopies[] = []
  private lent: { shape: Shape; refs: Int32Array } | null = null
  private position = 0
  private db = -1

  constructor() {
    const keep = (chunk: Uint8Array, length: number): void => {
      this.chunks.push(Buffer.from(chunk.subarray(0, length)))
    }
    const order = { rdb: { dialect: LATEST_DIALECT }, policy: 'noeviction', now: 0, lfuDecayMinutes: 1 }
    this.image = new WorkerImage(order, keep)
    this.main = new RdbWriter(this.take, { checksum: false, dialect: LATEST_DIALECT })
    this.main.header()
    this.form = rdbForm(this.main)
  }

  private readonly take = (chunk: Uint8Array, length: number): void => {
    this.image.take(Buffer.from(chunk.subarray(0, length)), this.position, this.db)
  }

  begin(tables: WalkOrder['tables'], arena: ArenaMap): void {
    this.image.begin({ tables, arena, gate: new Gate().memory })
  }

  end(): void {
    this.lent = null
  }

  copy(db: number, records: Records): void {
    const copies = new RecordCopies(new ArrayBuffer(ROOM))
    copies.add(db, records)
    this.copies.push(copies)
  }

  whole(position: number, db: number, atOnce: boolean): void {
    this.position = position
    this.db = db
    if (atOnce) this.take(Buffer.alloc(0), 0)
  }

  lend(shape: Shape, refs: Int32Array): void {
    this.lent = { shape, refs }
  }

  takeBack(): boolean {
    const back = this.lent !== null
    this.lent = null
    return back
  }

  /** Writes the entries that it was lent, or copies of records where the stream ends between entries. */
  work(): void {
    const { copies, image, lent } = this
    while (image.isFree && copies.length > 0) image.write(copies.shift()!)
    if (lent === null) return
    this.image.writeLent(lent.shape, lent.refs, () => {
      this.lent = null
      return true
    })
    this.batches++
  }

  loaded(): ServerRoom {
    this.main.flush()
    this.take(Buffer.alloc(0), 0)
    this.work()
    this.image.finish()
    return roomOfRdb(Buffer.concat(this.chunks))
  }
}
