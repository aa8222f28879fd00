/**
 * Whether the keys and their indexes fit below a primary's maxmemory, before anything is changed. Their
 * memory is computed as Holdfast lays them out; for Redis and Valkey that is an estimate, without indexes.
 */
import type { Entry } from '../../../server/engine/metadata/format.ts'
import { INLINE_MAX } from '../../../server/keyspace/records.ts'
import { blockSize, largeSize, SMALL_MAX } from '../../../server/memory/size-classes.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { collectionType } from '../../../server/rdb/types/all.ts'
import { typeOf } from '../../../server/values/type-numbers.ts'
import { LARGE } from '../../../server/values/value-owner.ts'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { textOf } from '../../core/connect/session.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { readSnapshots } from '../../core/files/cluster-backup.ts'
import { keyFilter } from '../../core/files/key-filter.ts'
import type { Visited } from '../../core/files/rdb-file.ts'
import { size } from '../../core/output/output.ts'
import type { Destination } from './destination.ts'
import { keepsExisting, type RestoreFlags } from './flags.ts'
import type { Opened } from './origin.ts'

/** Of a record: its head, an expiry, its place in their index, and the reference to a long string. */
const [HEAD_BYTES, EXPIRY_BYTES, INDEX_BYTES, BLOB_BYTES] = [8, 12, 4, 12]
/** A table doubles when its buckets have about this many keys. */
const [BUCKET_BYTES, BUCKET_KEYS] = [64, 10.5]
/** What a key, an expiry and a member of a table take more in Redis up to 7, and in later ones and Valkey. */
const PEER_BYTES = { old: { key: 56, expiry: 24, member: 48 }, new: { key: 20, expiry: 8, member: 8 } }
/** The data of a full server may come out this much larger. The server allows a restore more than both. */
const [SLACK_SHARE, LAST_VALUE_MAX] = [0.03, 16 * 2 ** 20]
/** The indexes are built whole only if this many times the result of a sample might not fit. */
const [SAMPLE_KEYS, SAMPLE_MARGIN] = [2000, 2]

function allocated(bytes: number): number {
  return bytes > SMALL_MAX ? largeSize(bytes) : blockSize(bytes)
}

function membersOf({ values, owner }: Exclude<Visited['value'], ByteSlice>): number {
  const { meta } = owner.records
  const collection = collectionType(typeOf(meta))
  if ((meta & LARGE) === 0 || !collection.hasMembers) return 0
  collection.open(values, owner)
  return collection.length(values)
}

/** The memory that keys will take on one primary. */
export class Footprint {
  records = 0
  largest = 0
  /** The keys of each table: a database has one, or a slot. */
  private readonly counts = new Map<number, number>()
  private readonly destination: Destination
  private readonly isLimited: boolean
  private readonly extra = { key: 0, expiry: 0, member: 0 }

  constructor(destination: Destination) {
    const { before } = destination
    this.destination = destination
    this.isLimited = before.memory.max > 0
    if (!before.isOurs) this.extra = PEER_BYTES[/ [2-7]\./.test(before.product) ? 'old' : 'new']
  }

  get tables(): number {
    const bytesOf = (keys: number): number =>
      BUCKET_BYTES * 2 ** Math.max(1, Math.ceil(Math.log2(keys / BUCKET_KEYS)))
    return this.counts.values().reduce((sum, keys) => sum + bytesOf(keys), 0)
  }

  get keys(): number {
    return this.counts.values().reduce((sum, keys) => sum + keys, 0)
  }

  add(visited: Visited): void {
    if (!this.isLimited) return
    const { db, key } = visited
    const table = this.destination.isShard && db === 0 ? keySlot(key.bytes, key.off, key.len) : -db
    const bytes = this.bytesOf(visited)
    this.counts.set(table, (this.counts.get(table) ?? 0) + 1)
    this.records += bytes
    this.largest = Math.max(this.largest, bytes)
  }

  bytesOf({ key, value, bytes, expireAtMs }: Visited): number {
    const named = key.len + (expireAtMs < 0 ? 0 : EXPIRY_BYTES)
    const beside = this.extra.key + (expireAtMs < 0 ? 0 : INDEX_BYTES + this.extra.expiry)
    if (!(value instanceof ByteSlice)) return beside + bytes + this.extra.member * membersOf(value)
    if (value.len <= INLINE_MAX) return beside + allocated(HEAD_BYTES + named + value.len)
    return beside + allocated(HEAD_BYTES + named + BLOB_BYTES) + allocated(value.len)
  }
}

/**
 * @param freedBytes of the keys that are deleted one by one
 * @throws Mistake
 */
export async function expectRoom(
  destination: Destination,
  footprint: Footprint,
  opened: Opened,
  metadata: readonly Entry[],
  flags: RestoreFlags,
  freedBytes: number,
): Promise<void> {
  const { session, dbs, pending } = destination
  const { records, tables, largest } = footprint
  if (records === 0) return
  const info = await session.info()
  const { memory } = info
  const backlogSize = info.backlogSize || 0
  const maxmemory = memory.max || Infinity
  const evicts = memory.policy !== 'noeviction'
  // A full server has taken one write too many, or has evicted just enough.
  const mayBeFull = pending !== null && (!evicts || opened.points !== undefined)
  const slack = mayBeFull
    ? SLACK_SHARE * maxmemory + tables / 2 + (evicts ? 0 : Math.min(largest, LAST_VALUE_MAX))
    : 0
  const backlog = Math.min(memory.backlog, backlogSize)
  const isLogged = info.hasBacklog && !(mayBeFull && (!evicts || flags.beforeFlush))
  const keyBytes = records + tables + (isLogged ? Math.min(records, backlogSize - backlog) : 0)
  const idle = memory.base + memory.clients + backlog
  const isEmptied = info.keys === 0 || (flags.replace && dbs === null)
  let others = isEmptied ? idle : memory.counted || 0
  const definitions = info.isOurs ? metadata.filter(({ kind }) => kind === 'index') : []
  let indexed = 0
  if (definitions.length > 0 && idle + keyBytes <= maxmemory + slack) {
    const { indexBytes } = await import('./index-room.ts')
    const every = Math.ceil(footprint.keys / SAMPLE_KEYS)
    indexed = await indexBytes(opened.file, definitions, destination, every, true)
    if (every > 1 && others + keyBytes + SAMPLE_MARGIN * indexed > maxmemory)
      indexed = await indexBytes(opened.file, definitions, destination, 1, flags.quiet === true)
  }
  const bytes = keyBytes + indexed
  if (idle + bytes > maxmemory + slack) others = idle
  else if (others + bytes > maxmemory + slack) {
    const present = (await session.infoIfAllowed('search')).memory.indexes
    others -= flags.replace
      ? (await bytesInDbs(destination)) + (dbs!.includes(0) ? present : 0)
      : freedBytes + (await bytesInBoth(destination, footprint, Math.min(present, indexed), opened, flags))
  }
  if (others + bytes <= maxmemory + slack) return
  const what = indexed > 0 ? 'the keys and their indexes' : 'the keys'
  const need = `${what} take about ${size(Math.ceil(bytes))} beside the ${size(Math.ceil(others))} that stay`
  throw new Mistake(
    `${session.where} cannot take ${opened.points ? 'the backup' : 'the file'}, and is unchanged: ${need}, ` +
      `and its maxmemory is ${size(maxmemory)}${evicts ? ', so it would evict keys' : ''}.`,
  )
}

/** What emptying its databases frees. */
async function bytesInDbs({ session, dbs }: Destination): Promise<number> {
  let bytes = 0
  for (const db of dbs!) {
    await session.call('SELECT', String(db))
    let cursor = '0'
    do {
      const reply = await session.call('SCAN', cursor, 'COUNT', '1000')
      const [next, page] = 'items' in reply ? reply.items : []
      if (page === undefined || !('items' in page)) break
      const keys = page.items.filter(key => 'bytes' in key)
      for (const key of keys) session.send(['MEMORY', 'USAGE', key.bytes])
      for (const _ of keys) bytes += Number(textOf(await session.reply())) || 0
      cursor = textOf(next)
    } while (cursor !== '0')
  }
  return bytes
}

/**
 * Of each key that both the file and the server have, the memory of the value that gives way, and its share
 * of the indexes that both have.
 */
async function bytesInBoth(
  destination: Destination,
  footprint: Footprint,
  indexed: number,
  { file }: Opened,
  flags: RestoreFlags,
): Promise<number> {
  const { session } = destination
  const { keys, tables } = footprint
  const asked: number[] = []
  let [bytes, db] = [0, -1]
  const visit = (visited: Visited): void => {
    if (!destination.takes(visited.db, visited.key) || destination.hasPassed(visited.expireAtMs)) return
    if (visited.db !== db) {
      db = visited.db
      session.send(['SELECT', String(db)])
      asked.push(0)
    }
    session.send(['MEMORY', 'USAGE', Buffer.from(visited.key.copy())])
    asked.push(footprint.bytesOf(visited) + tables / keys)
  }
  const settle = async (): Promise<void> => {
    for (const ours of asked.splice(0)) {
      const theirs = Number(textOf(await session.reply()))
      if (theirs > 0) bytes += (keepsExisting(flags) ? ours : theirs) + indexed / keys
    }
  }
  await readSnapshots(file, settle, visit, { db: flags.onlyDb, names: keyFilter(flags.match) })
  return bytes
}
