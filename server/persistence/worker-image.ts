/**
 * The image of a snapshot as the worker makes it, from three sources: buckets that it visits itself, copies
 * of records from the main thread, and bytes that the main thread has already encoded (the beginning of the
 * image, large values). Such bytes may end in the middle of an entry. Output of the other sources then has to
 * wait, unless the rest of the entry is so short that it is held back instead.
 */

import { KeyspaceState } from '../keyspace/keyspace-state.ts'
import {
  BucketReader,
  COPIES_BYTES,
  ENOUGH_BYTES,
  type TableMap,
} from '../keyspace/snapshot/bucket-reader.ts'
import { CollectionCopies } from '../keyspace/snapshot/collection-copies.ts'
import { EntryStream, Uses } from '../keyspace/snapshot/entry-stream.ts'
import { CopiedRecord, hasStructure, RecordCopies } from '../keyspace/snapshot/record-copies.ts'
import { Arena } from '../memory/arena.ts'
import { type ArenaMap, eachSegment } from '../memory/arena-map.ts'
import { Gate } from '../memory/gate.ts'
import { ChunkList } from '../rdb/write/chunk-list.ts'
import type { ImageForm, ImageSink, Shape } from '../rdb/write/image.ts'
import { rdbForm } from '../rdb/write/rdb-image.ts'
import { RdbWriter, type RdbWriterOptions } from '../rdb/write/rdb-writer.ts'
import { defaultLimits } from '../values/limits.ts'
import { readRoot } from '../values/value-owner.ts'
import { Values } from '../values/values.ts'
import { commandForm } from './commands/command-image.ts'
import { CommandWriter } from './commands/command-writer.ts'

/** The most bytes of an incomplete entry that are held back. */
const HELD_MAX = 256 * 1024

/** What the worker needs to encode entries exactly like the main thread. */
export interface ImageOrder {
  /** Options of an image in RDB; null for one in commands. */
  readonly rdb: RdbWriterOptions | null
  /** For an image in commands: see `CommandWriter`. */
  readonly mayUseEval?: boolean
  /** The maxmemory-policy, and the clocks from which idle times and frequencies are computed. */
  readonly policy: string
  readonly now: number
  readonly lfuDecayMinutes: number
}

/** What it needs to visit buckets. */
export interface WalkOrder {
  readonly tables: readonly TableMap[]
  readonly arena: ArenaMap
  readonly gate: SharedArrayBuffer
}

export class WorkerImage {
  private readonly stream: EntryStream
  private readonly writeEnd: () => void
  private readonly record: CopiedRecord
  /**
   * Number of bytes received from the main thread; those held back; the database selected at their beginning.
   */
  private received: number
  private held: ChunkList
  private heldBytes: number
  private mainDb: number
  /** Whether the stream ends inside an entry of the main thread. */
  private inside: boolean
  private reader: BucketReader | null
  private gate: Gate | null
  private collections: CollectionCopies | null
  private readonly read: RecordCopies
  /** Number of records that the worker has found and written itself. */
  found: number

  constructor({ rdb, mayUseEval, policy, now, lfuDecayMinutes }: ImageOrder, sink: ImageSink) {
    const state = new KeyspaceState({ below: () => 0, hex: () => '' })
    state.setNow(now)
    state.lfuDecayMinutes = lfuDecayMinutes
    const { form, finish } = rdb === null ? openCommands(sink, mayUseEval) : openRdb(sink, rdb)
    this.stream = new EntryStream(form(new Values(new Arena(), defaultLimits)), new Uses(state, policy))
    this.writeEnd = finish
    this.record = new CopiedRecord()
    this.received = 0
    this.held = new ChunkList()
    this.heldBytes = 0
    this.mainDb = -1
    // What precedes the entries must come first.
    this.inside = true
    this.reader = null
    this.gate = null
    this.collections = null
    this.read = new RecordCopies(new ArrayBuffer(COPIES_BYTES))
    this.found = 0
  }

  get bytesWritten(): number {
    return this.stream.image.bytesWritten
  }

  begin({ tables, arena: map, gate }: WalkOrder): void {
    const arena = new Arena()
    eachSegment(map, (segment, bytes) => arena.show(segment, bytes))
    const entrance = new Gate(gate)
    this.collections?.free()
    this.collections = new CollectionCopies(arena, () => !entrance.isClosing)
    this.reader = new BucketReader(arena, tables, this.collections)
    this.gate = entrance
  }

  /** Whether the stream ends with a complete entry, so that `walk` and `write` may be called. */
  get isFree(): boolean {
    return !this.inside
  }

  /** Writes the records of some buckets; false when none is left, or the main thread has ended the walk. */
  walk(): boolean {
    const { gate, read, reader } = this
    if (reader === null) return false
    read.used = 0
    read.count = 0
    let more = false
    if (gate!.enter()) {
      try {
        more = reader.read(read)
      } finally {
        gate!.leave()
      }
    }
    this.write(read)
    this.found += read.count
    return more
  }

  /**
   * Takes the next bytes from the main thread. Its bytes up to position `whole` are complete entries, with
   * database `db` selected at their end.
   */
  take(bytes: Uint8Array, whole: number, db: number): void {
    const from = this.received
    this.received += bytes.length
    let rest = 0
    // Before the first entry comes the beginning of the stream, where no database is selected.
    if (whole >= from && db >= 0) {
      rest = whole - from
      this.release()
      this.stream.image.raw(bytes, 0, rest)
      this.mainDb = db
      this.stream.selected = db
      this.inside = false
    }
    const left = bytes.length - rest
    if (left === 0) return
    if (this.inside) {
      this.stream.image.raw(bytes, rest, left)
      return
    }
    this.held.append(bytes.subarray(rest), left)
    this.heldBytes += left
    if (this.heldBytes > HELD_MAX) this.release()
  }

  /** Writes the bytes of the main thread that were held back; it continues from there. */
  private release(): void {
    if (this.inside) return
    if (this.mainDb >= 0) this.stream.select(this.mainDb)
    while (this.held.shift(this.stream.image));
    this.heldBytes = 0
    this.inside = true
  }

  /**
   * Writes entries from the middle of a collection that the main thread is writing, if they can be copied and
   * `claim` then confirms that they have not changed.
   */
  writeLent(shape: Shape, refs: Int32Array, claim: () => boolean): void {
    const { collections, gate, stream } = this
    if (collections === null || !gate!.enter()) return
    let copied = false
    try {
      copied = collections.take(shape.head.meta, refs)
    } finally {
      gate!.leave()
    }
    if (!copied || !claim()) return
    this.release()
    collections.writeTaken(stream.image, shape)
  }

  /** Writes copied records. */
  write(copies: RecordCopies): void {
    for (let at = 0; at < copies.used;) at = this.writeSome(copies, at)
  }

  /**
   * Writes the copied records from byte `from` on, about as many as `walk`; returns where the rest begins.
   */
  writeSome(copies: RecordCopies, from: number): number {
    const { collections, record, stream } = this
    const until = Math.min(copies.used, from + ENOUGH_BYTES)
    let at = from
    while (at < until) {
      at = record.load(copies, at)
      stream.head(record.db, record)
      if (hasStructure(record))
        collections!.write(stream.image, record, readRoot(record.valueBytes, record.valueAt))
      else stream.image.write(record)
    }
    return at
  }

  /** All sources have ended: writes the end. */
  finish(): void {
    this.writeEnd()
  }

  /** Frees the large buffers without waiting for the garbage collector. Nothing may be written afterwards. */
  free(): void {
    this.collections?.free()
    this.read.memory.transfer(0)
  }
}

interface OpenForm {
  readonly form: ImageForm
  /** Writes what follows the entries, and everything buffered. */
  readonly finish: () => void
}

function openRdb(sink: ImageSink, options: RdbWriterOptions): OpenForm {
  const writer = new RdbWriter(sink, options)
  return { form: rdbForm(writer), finish: () => writer.eof() }
}

function openCommands(sink: ImageSink, mayUseEval?: boolean): OpenForm {
  const writer = new CommandWriter(sink, mayUseEval)
  return { form: commandForm(writer), finish: () => writer.flush() }
}
