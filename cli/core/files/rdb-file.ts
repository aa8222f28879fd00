/**
 * Reads an RDB file key by key, with the server's own reader. Each value is built, shown to a visitor and
 * freed, so memory is bounded by the largest value.
 */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { type Entry, MALFORMED, METADATA_FIELD, readField } from '../../../server/engine/metadata/format.ts'
import { searchEntries } from '../../../server/engine/metadata/redis-indexes.ts'
import { Keyspace } from '../../../server/keyspace/keyspace.ts'
import { isBeyondUs, RdbError } from '../../../server/rdb/rdb-error.ts'
import { MAGIC_COMPRESSED } from '../../../server/rdb/rdb-format.ts'
import { ValueBuilder } from '../../../server/rdb/read/build-value.ts'
import type { RdbEntry } from '../../../server/rdb/read/rdb-codec.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { type RdbHandler, RdbReader } from '../../../server/rdb/read/rdb-reader.ts'
import { valueCodecs } from '../../../server/rdb/read/value-codecs.ts'
import { GRAPH_FIELD } from '../../../server/rdb/search/graph-field.ts'
import { typeName } from '../../../server/rdb/types/all.ts'
import type { ValueOwner } from '../../../server/values/value-owner.ts'
import type { Values } from '../../../server/values/values.ts'
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { COMMON_VERSION } from '../../../shared/command/version.ts'
import { systemRandom } from '../../../shared/io/system.ts'
import { orCannot } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import { wallMs } from '../io/ports.ts'
import { sizeArenas } from './arena-size.ts'
import type { KeyFilter } from './key-filter.ts'
import { KeysByType } from './keys-by-type.ts'

const PIECE_BYTES = 256 * 1024
const KEY_SHOWN_MAX = 100
const IGNORED_MAX = 32

/** A key with its value. The object and its bytes are valid during the visit. */
export interface Visited {
  db: number
  key: ByteSlice
  /** Milliseconds since 1970, -1 for never. */
  expireAtMs: number
  /** It is never evicted (BLESS). */
  isBlessed: boolean
  /** The least memory that the key and its value take. */
  bytes: number
  /** A string's bytes, or the record of a collection. */
  value: ByteSlice | { readonly values: Values; readonly owner: ValueOwner }
}

/** The keys that are visited and counted. */
export interface Selection {
  readonly db?: number | undefined
  readonly names?: KeyFilter | null
  readonly holds?: (db: number, key: ByteSlice) => boolean
}

/** What has been read of a file. */
export class Contents {
  version = 0
  readonly aux = new Map<string, string>()
  keys = 0
  /** Keys with an expiry, and those of them whose time has passed. */
  expiring = 0
  expired = 0
  readonly byType = new Map<string, number>()
  readonly byDb = new Map<number, number>()
  readonly libraries: Uint8Array[] = []
  readonly metadata: Entry[] = []
  /** Keys of types that Holdfast lacks, which the counts above leave out, and other data that it skips. */
  readonly unsupported = new KeysByType()
  readonly ignored = new Set<string>()
  /** Where the RDB data ends. */
  length = 0
  hasChecksum = false
  isCompressed = false
  damage: RdbError | null = null
  private readonly lastName = viewedBuffer(KEY_SHOWN_MAX + 1)
  private lastLength = -1
  /** The latest keys of one type and database, which `byType` and `byDb` have after `sumUp`. */
  private run = { typeName: '', db: 0, keys: 0 }

  /** The beginning of the last key that was read whole. */
  get lastKey(): Uint8Array | null {
    return this.lastLength < 0 ? null : this.lastName.subarray(0, this.lastLength)
  }

  count(typeName: string, { db, key, expireAtMs }: Visited, nowMs: number): void {
    if (typeName !== this.run.typeName || db !== this.run.db) {
      this.sumUp()
      this.run = { typeName, db, keys: 0 }
    }
    this.run.keys++
    this.keys++
    if (expireAtMs >= 0) this.expiring++
    if (expireAtMs >= 0 && expireAtMs < nowMs) this.expired++
    this.lastLength = Math.min(key.len, this.lastName.length)
    copyBytes(key.bytes, key.off, this.lastName, 0, this.lastLength)
  }

  sumUp(): void {
    const { typeName, db, keys } = this.run
    if (keys === 0) return
    this.byType.set(typeName, (this.byType.get(typeName) ?? 0) + keys)
    this.byDb.set(db, (this.byDb.get(db) ?? 0) + keys)
    this.run.keys = 0
  }
}

/** A file that is read more than once: it stays the same one even if its name is given to another. */
export class OpenFile implements Disposable {
  readonly path: string
  readonly size: number
  readonly isCopy: boolean
  /** Whether `readRdb` tries a later version than it knows. */
  isRelaxed = false
  private readonly fd: number

  /** @param copy the descriptor of a file that holds the contents, to read instead */
  constructor(path: string, copy?: number) {
    this.path = path
    this.isCopy = copy !== undefined
    this.fd = copy ?? orCannot(`read ${path}`, () => openSync(path, 'r'))
    const stat = fstatSync(this.fd)
    this.size = stat.size
    if (stat.isFile()) return
    closeSync(this.fd)
    throw new Mistake(`Cannot read ${path}: it is not a regular file.`)
  }

  /** Fewer bytes at the end of the file. */
  read(position: number, length = PIECE_BYTES): Buffer {
    const bytes = Buffer.allocUnsafeSlow(length)
    return bytes.subarray(
      0,
      orCannot(`read ${this.path}`, () => readSync(this.fd, bytes, { position })),
    )
  }

  /** Up to the size that it had when it was opened, because a server may still append to it. */
  *pieces(from = 0): Generator<Buffer> {
    for (let at = from, piece = this.read(at); piece.length > 0 && at < this.size; piece = this.read(at)) {
      at += piece.length
      yield piece
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.fd)
  }
}

/** Four bytes of Zstandard can stand for 128 KiB, so a piece ends by what it has expanded to. */
const COMPRESSED_STEP = 256

/**
 * Reads up to the end of the RDB data, or up to damage, which is part of the result.
 * @param afterPiece gets the number of bytes read; the next piece waits for it
 * @param contents those of earlier files, to add to
 */
export async function readRdb(
  file: OpenFile,
  afterPiece: (done: number) => void | Promise<void>,
  visit: (key: Visited) => void = () => {},
  selection: Selection = {},
  contents: Contents = new Contents(),
): Promise<Contents> {
  const reader = readerFor(contents, visit, selection, file.isRelaxed)
  contents.isCompressed = file.read(0, MAGIC_COMPRESSED.length).toString('latin1') === MAGIC_COMPRESSED
  const step = contents.isCompressed ? COMPRESSED_STEP : PIECE_BYTES
  try {
    while (!reader.done) {
      const piece = file.read(contents.length)
      if (piece.length === 0) reader.finish()
      const enough = reader.offset + PIECE_BYTES
      for (let at = 0; at < piece.length && reader.offset < enough && !reader.done; at += step)
        contents.length += reader.push(piece.subarray(at, at + step))
      await afterPiece(contents.length)
    }
    contents.hasChecksum =
      !contents.isCompressed &&
      contents.version >= 5 &&
      file.read(contents.length - 8, 8).some(byte => byte !== 0)
  } catch (error) {
    if (!(error instanceof RdbError)) throw error
    contents.damage = error
  }
  contents.sumUp()
  return contents
}

function readerFor(
  contents: Contents,
  visit: (key: Visited) => void,
  { db, names, holds }: Selection,
  isRelaxed: boolean,
): RdbReader {
  sizeArenas()
  const keyspace = new Keyspace(1, systemRandom)
  const { values, limits } = keyspace
  const owner = keyspace.newDetached()
  const idle = keyspace.arena.used
  const now = wallMs()
  const [name, record] = [new ByteSlice(), { values, owner }]
  const visited: Visited = { db: 0, key: name, expireAtMs: -1, isBlessed: false, bytes: 0, value: record }
  const found = (
    type: string,
    key: ByteSlice,
    expireAtMs: number,
    bytes: number,
    value: Visited['value'],
  ) => {
    if ((db ?? visited.db) !== visited.db || names?.(key.bytes, key.off, key.len) === false) return
    if (holds?.(visited.db, key) === false) return
    visited.key = key
    visited.expireAtMs = expireAtMs
    visited.bytes = bytes
    visited.value = value
    contents.count(type, visited, now)
    visit(visited)
  }
  const collection = ({ key, expireAtMs, isBlessed = false }: RdbEntry) => {
    visited.isBlessed = isBlessed
    name.bytes = key
    name.len = key.length
    found(typeName(record.values, owner), name, expireAtMs, keyspace.arena.used - idle, record)
    owner.discard()
    while (keyspace.reclaim());
  }
  const handler: RdbHandler = {
    header(version) {
      contents.version = version
    },
    aux(name, value) {
      if (name === GRAPH_FIELD) return
      if (name !== METADATA_FIELD) return void contents.aux.set(name, value)
      const entry = readField(value)
      if (entry === null) throw new RdbError(MALFORMED, reader.offset)
      contents.metadata.push(entry)
    },
    selectDb(number) {
      visited.db = number
    },
    resizeDb() {},
    string(key, value, expireAtMs, _idleSeconds, _freq, isBlessed) {
      visited.isBlessed = isBlessed
      found('string', key, expireAtMs, key.len + value.len, value)
    },
    functionLibrary: code => contents.libraries.push(code),
    end() {},
  }
  // A server skips collections without elements, too.
  const codecs = valueCodecs(new ValueBuilder(owner, values, limits), collection, () => {})
  const reader: RdbReader = new RdbReader(handler, {
    codecs,
    isRelaxed,
    onUnsupported: found => contents.unsupported.add(found.type, `"${found.key}"`, visited.db),
    onIgnored: what => contents.ignored.size < IGNORED_MAX && contents.ignored.add(what),
    ...searchEntries(entry => contents.metadata.push(entry)),
  })
  return reader
}

/** The name of a key for a message: in quotes, and not too long. */
export function keyText(key: Uint8Array): string {
  const text = Buffer.from(key.subarray(0, KEY_SHOWN_MAX)).toString()
  return `"${text}${key.length > KEY_SHOWN_MAX ? '...' : ''}"`
}

/** The program that wrote a file, such as `Valkey 9.1.0`. */
export function writerOf({ aux }: Contents): string {
  if (aux.has('valkey-ver')) return `Valkey ${aux.get('valkey-ver')}`
  if (aux.get('redis-ver') === COMMON_VERSION) return `Holdfast or Redis ${COMMON_VERSION}`
  return aux.has('redis-ver') ? `Redis ${aux.get('redis-ver')}` : 'an unknown program'
}

/** One sentence about a file that could not be read to its end. */
export function damageText(path: string, { damage, lastKey }: Contents): string {
  const { fault, message, offset } = damage!
  if (fault === 'signature' || (fault === 'short' && offset === 0)) return `${path} is not an RDB file.`
  const after = lastKey === null || fault === 'checksum' ? '' : `, after the key ${keyText(lastKey)}`
  return `${path} ${isBeyondUs(damage!) ? 'cannot be read' : 'is damaged'}: ${message}${after}.`
}
