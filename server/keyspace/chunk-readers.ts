/**
 * Reads ahead in the lists that RESTORE-CHUNK fills, so that RESTORE-FINISH finds its value nearly built. A
 * reader is derived from its list and only saves time: it is in no snapshot, ends at any other change of the
 * list, and a new one begins with the first chunk (docs/internals/paged-values.md).
 */

import { equalBytes } from '../../shared/bytes/text.ts'
import { Allowance } from '../memory/allowance.ts'
import { PayloadStream } from '../rdb/paged/payload-stream.ts'
import { ValueBuilder } from '../rdb/read/build-value.ts'
import type { Limits } from '../values/limits.ts'
import type { Values } from '../values/values.ts'
import type { Database } from './database.ts'
import type { DetachedRecord } from './detached-record.ts'
import { type KeyChanges, listen } from './key-changes.ts'
import { Records } from './records.ts'

/** Each costs every write a comparison. Further lists are read when there is room, or at their end. */
const READERS_MAX = 16
/** The most chunks that are read for each one that arrives. */
const CATCH_UP = 4
/** A value that outgrows its list by more waits for RESTORE-FINISH, which the primary can refuse. */
const AHEAD_FACTOR = 8
const AHEAD_BYTES = 2 ** 20

/** What readers need of the keyspace; see `keyspace.ts`. */
interface Keyspace {
  readonly values: Values
  readonly limits: Limits
  newDetached(): DetachedRecord
}

export class ChunkReaders {
  /** The end of the log when a chunk or its RESTORE-FINISH was last logged; -1 for never. */
  loggedAt = -1
  private readonly keyspace: Keyspace
  private readonly readers = new Set<Reader>()

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace
  }

  /** The bytes that are in memory twice until their list is finished: as chunks, and in the value. */
  doubled(): number {
    let bytes = 0
    if (this.readers.size > 0)
      for (const { bytesRead, stream } of this.readers) bytes += Math.min(bytesRead, stream.footprint)
    return bytes
  }

  /** Runs `push`, which adds a chunk at the end of the list `key` and leaves that looked up. */
  append(db: Database, key: Uint8Array, push: () => void): void {
    const known = this.take(db, key)
    push()
    if (this.readers.size === READERS_MAX) return
    const reader = known ?? this.begin(db, key)
    const { records } = db
    const most = AHEAD_BYTES + AHEAD_FACTOR * records.footprint(records.ref, this.keyspace.values)
    reader.read(CATCH_UP, new Allowance(records.arena, most - reader.stream.footprint, 'too far ahead'))
    this.readers.add(reader)
    listen(db, reader, true)
  }

  /** The value in the list `key`, which was looked up last; or the error reply. */
  finish(
    db: Database,
    key: Uint8Array,
    checksum: boolean,
    allowance: Allowance | null,
  ): DetachedRecord | string {
    const known = this.take(db, key)
    const reader = known === undefined || known.stream.lacksRoom ? this.begin(db, key) : known
    reader.read(Number.POSITIVE_INFINITY, allowance)
    const error = reader.stream.finish(checksum)
    if (error !== null) reader.stream.discard()
    return error ?? reader.value
  }

  private begin(db: Database, key: Uint8Array): Reader {
    return new Reader(this.keyspace, db, Buffer.from(key), reader => {
      this.remove(reader)
      reader.stream.discard()
    })
  }

  private take(db: Database, key: Uint8Array): Reader | undefined {
    const reader = this.readers.values().find(each => each.db === db && each.isOf(key, 0, key.length))
    if (reader !== undefined) this.remove(reader)
    return reader
  }

  private remove(reader: Reader): void {
    this.readers.delete(reader)
    listen(reader.db, reader, false)
  }
}

class Reader implements KeyChanges {
  readonly db: Database
  readonly value: DetachedRecord
  readonly stream: PayloadStream
  bytesRead = 0
  private chunksRead = 0
  private readonly key: Uint8Array
  private readonly values: Values
  private readonly records: Records
  private readonly end: (reader: Reader) => void

  constructor(keyspace: Keyspace, db: Database, key: Uint8Array, end: (reader: Reader) => void) {
    this.db = db
    this.key = key
    this.end = end
    this.values = keyspace.values
    this.records = new Records(db.records.arena)
    this.value = keyspace.newDetached()
    this.stream = new PayloadStream(new ValueBuilder(this.value, keyspace.values, keyspace.limits), key)
  }

  /** Reads up to `most` more chunks of the list, which was looked up last. */
  read(most: number, allowance: Allowance | null): void {
    const { lists } = this.values
    lists.open(this.db)
    const until = Math.min(lists.length(), this.chunksRead + most)
    if (this.chunksRead < until) lists.seek(this.chunksRead)
    for (; this.chunksRead < until; this.chunksRead++) {
      lists.read()
      const { bytes, off, len } = lists.element
      this.stream.push(bytes.subarray(off, off + len), allowance)
      this.bytesRead += len
      lists.next()
    }
  }

  isOf(bytes: Uint8Array, off: number, len: number): boolean {
    return equalBytes(this.key, 0, this.key.length, bytes, off, len)
  }

  changing(ref: number): void {
    const { records } = this
    records.load(ref)
    if (this.isOf(records.bytes, records.keyAt, records.keyLength)) this.end(this)
  }

  removing(ref: number): void {
    this.changing(ref)
  }

  replacing(): void {
    this.end(this)
  }

  settle(): void {}
}
