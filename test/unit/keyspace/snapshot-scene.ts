/**
 * A server whose big values of every type change in every way while a snapshot is taken, and a second one
 * that loads the snapshot.
 */

import { createHash } from 'node:crypto'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { FieldExpireCycle } from '../../../server/keyspace/expiry/field-expire-cycle.ts'
import type { Keyspace } from '../../../server/keyspace/keyspace.ts'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import type { SnapshotWorker } from '../../../server/keyspace/snapshot/snapshot-worker.ts'
import { AofLoader } from '../../../server/persistence/aof/aof-loader.ts'
import { commandForm } from '../../../server/persistence/commands/command-image.ts'
import { type Chunking, CommandWriter } from '../../../server/persistence/commands/command-writer.ts'
import { dialectOf } from '../../../server/rdb/dialect.ts'
import { VERSION_MEMBER_EXPIRY } from '../../../server/rdb/rdb-format.ts'
import { streamState } from '../../../server/rdb/stream/stream-sink.ts'
import type { ImageForm } from '../../../server/rdb/write/image.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { SyncLoader } from '../../../server/replication/sync-loader.ts'
import { Slice } from '../../../server/values/slice.ts'
import { StreamId } from '../../../server/values/stream/stream-id.ts'
import { layoutOf, type } from '../../../server/values/type-numbers.ts'
import type { ValueOwner } from '../../../server/values/value-owner.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { ServerRoom } from '../commands/server-room.ts'

export const PIECE = 64 * 1024
export const LATEST_DIALECT = dialectOf(VERSION_MEMBER_EXPIRY)
const TYPES = ['list', 'set', 'hash', 'zset', 'string', 'stream']

type Words = (string | number)[]

export class Subject {
  readonly random: SeededRandom
  readonly room: ServerRoom
  private readonly fields: FieldExpireCycle

  /** `more` are further commands. */
  constructor(seed: number, more = []) {
    this.random = SeededRandom.fromState(seed)
    this.room = new ServerRoom(
      {
        'set-max-listpack-entries': '16',
        'hash-max-listpack-entries': '16',
        'zset-max-listpack-entries': '16',
        'list-max-listpack-size': this.pick('-2', '-1', '4', '40'),
        'list-compress-depth': this.pick('0', '0', '1', '2'),
        'stream-node-max-entries': this.pick('1', '7', '100'),
      },
      more,
    )
    this.fields = new FieldExpireCycle(this.keyspace)
  }

  get keyspace(): Keyspace {
    return this.room.server.keyspace
  }

  private pick<T>(...of: T[]): T {
    return of[this.random.below(of.length)]!
  }

  /** Runs a command; returns the bytes of its reply. */
  say(...words: Words): string {
    return this.room.raw(words.map(String))
  }

  /** Creates big values of each type, some small ones, and many strings. */
  fill(db: number, size = 1000 + this.random.below(2500)): void {
    this.say('SELECT', db)
    for (let i = 0; i < 2; i++) {
      const all = (of: (n: number) => Words) => Array.from({ length: size }, (_, n) => of(n)).flat()
      this.say('RPUSH', `list${i}`, ...all(n => [`element ${n} ${'x'.repeat(n % 60)}`]))
      this.say('SADD', `set${i}`, ...all(n => [`member ${n} ${'y'.repeat(n % 60)}`]))
      this.say('HSET', `hash${i}`, ...all(n => [`field ${n}`, `value ${n} ${'z'.repeat(n % 50)}`]))
      this.say('ZADD', `zset${i}`, ...all(n => [(n * 7919) % 1009, `scored ${n}`]))
      this.say('SET', `string${i}`, 's'.repeat(300_000 + this.random.below(300_000)))
      this.say('RPUSH', `small${i}`, 1, 2, 3)
      this.fillStream(`stream${i}`, size)
    }
    const timed = Array.from({ length: 200 }, (_, n) => `field ${n * 3}`)
    this.say('HPEXPIRE', 'hash1', 9_000_000, 'FIELDS', timed.length, ...timed)
    this.say('SADDEX', 'set1', 'PX', 9_000_000, 'MEMBERS', timed.length, ...timed)
    for (let i = 0; i < 300; i++) this.say('SET', `key${i}`, i)
    for (const key of ['set0', 'string1', 'small0', 'key1']) this.say('BLESS', 'SET', key, 'NO-EVICT')
  }

  private fillStream(key: string, size: number): void {
    for (let n = 1; n <= size; n++)
      this.say('XADD', key, `${n}-1`, 'field', `entry ${n} ${'w'.repeat(n % 60)}`)
    for (const group of ['one', 'two']) {
      this.say('XGROUP', 'CREATE', key, group, 0)
      for (const consumer of ['a', 'b']) {
        this.say('XREADGROUP', 'GROUP', group, consumer, 'COUNT', 150, 'STREAMS', key, '>')
      }
    }
    if (key !== 'stream1') return
    const released = Array.from({ length: 100 }, (_, n) => `${1 + ((n * 37) % 300)}-1`)
    this.say('XNACK', key, 'two', 'FAIL', 'IDS', released.length, ...released)
    for (let n = 0; n < size / 2; n++) this.say('XADD', key, 'IDMP', `p${n % 30}`, `id ${n}`, '*', 'field', n)
  }

  /** Deletes all but one of the keys that `fill` created. */
  keepOnly(key: string): void {
    for (const other of this.say('KEYS', '*').match(/\w+\d/g)!) if (other !== key) this.say('DEL', other)
  }

  /** A change of any kind to a key that may be big. */
  change(): void {
    const { random } = this
    const i = random.below(2)
    const n = random.below(3500)
    this.say('SELECT', random.below(2))
    const kind = random.below(100)
    if (kind < 20) this.changeList(`list${i}`, n)
    else if (kind < 38) this.changeSet(`set${i}`, n)
    else if (kind < 58) this.changeHash(`hash${i}`, n)
    else if (kind < 78) this.changeSortedSet(`zset${i}`, n)
    else if (kind < 88) this.changeStream(`stream${i}`, n)
    else if (kind < 92) this.say('SET', `key${n % 400}`, n)
    else if (kind < 98) this.changeKey(i, n)
    else if (random.below(20) === 0) this.say(this.pick('FLUSHDB', 'FLUSHALL'))
    else this.say('SWAPDB', 0, 1)
  }

  /** This many words of a kind, with consecutive numbers. */
  private run(word: string, from: number): string[] {
    const count = 1 + this.random.below(this.random.below(10) === 0 ? 800 : 6)
    return Array.from({ length: count }, (_, k) => `${word} ${from + k}`)
  }

  private changeList(key: string, n: number): void {
    const length = Number(this.say('LLEN', key).slice(1)) || 1
    const at = this.random.below(length)
    this.say(
      ...this.pick<Words>(
        [this.pick('RPUSH', 'LPUSH'), key, ...this.run('pushed', n)],
        [this.pick('LPOP', 'RPOP'), key, 1 + this.random.below(200)],
        ['LSET', key, at, `changed ${n}`],
        ['LSET', key, at, 'longer '.repeat(1 + this.random.below(300))],
        ['LREM', key, this.pick(1, -1), `element ${n} ${'x'.repeat(n % 60)}`],
        ['LINSERT', key, this.pick('BEFORE', 'AFTER'), `element ${n} ${'x'.repeat(n % 60)}`, 'inserted'],
        ['LTRIM', key, this.random.below(100), -1 - this.random.below(100)],
        ['LTRIM', key, at, at + this.random.below(this.random.below(4) === 0 ? 4 : length)],
        ['LMOVE', key, this.pick('list0', 'list1'), this.pick('LEFT', 'RIGHT'), this.pick('LEFT', 'RIGHT')],
        ['SORT', key, 'ALPHA', 'LIMIT', 0, 50, 'STORE', this.pick('sorted', 'list0')],
      ),
    )
  }

  private changeSet(key: string, n: number): void {
    const size = Number(this.say('SCARD', key).slice(1))
    this.say(
      ...this.pick<Words>(
        ['SADD', key, ...this.run('member', n)],
        ['SADD', key, ...this.run('added', n)],
        ['SREM', key, ...this.run('added', n)],
        ['SREM', key, ...this.members(n)],
        ['SPOP', key],
        ['BLESS', this.pick('SET', 'CLEAR'), this.pick(key, 'string0', 'key2'), 'NO-EVICT'],
        [
          'SADDEX',
          key,
          'PX',
          1 + this.random.below(100_000),
          'MEMBERS',
          2,
          `field ${n}`,
          ...this.members(n).slice(0, 1),
        ],
        ['SPERSIST', key, 'MEMBERS', 1, `field ${3 * this.random.below(200)}`],
        ['SPOP', key, 1 + this.random.below(100)],
        ['SPOP', key, this.random.below(6) === 0 ? size - this.random.below(20) : 1],
        ['SMOVE', key, this.pick('set0', 'set1'), `member ${n} ${'y'.repeat(n % 60)}`],
        [this.pick('SUNIONSTORE', 'SDIFFSTORE', 'SINTERSTORE'), this.pick('stored', key), key, 'set1'],
      ),
    )
  }

  /** Names of members that `fill` created. */
  private members(from: number): string[] {
    return this.run('member', from).map(word => {
      const n = Number(word.split(' ')[1])
      return `${word} ${'y'.repeat(n % 60)}`
    })
  }

  private changeHash(key: string, n: number): void {
    const { random } = this
    const names = this.run('field', n)
    this.say(
      ...this.pick<Words>(
        ['HSET', key, ...names.flatMap(name => [name, `changed ${n}`])],
        ['HSET', key, `field ${n}`, 'longer '.repeat(1 + random.below(100))],
        ['HSET', key, ...this.run('new', n).flatMap(name => [name, n])],
        ['HINCRBY', key, `new ${n}`, 7],
        ['HDEL', key, ...names],
        ['HDEL', key, ...this.run('new', n)],
        ['HPEXPIRE', key, 1 + random.below(100_000), 'FIELDS', names.length, ...names],
        ['HPEXPIRE', key, 1 + random.below(100_000), 'FIELDS', 1, `field ${3 * random.below(200)}`],
        ['HPERSIST', key, 'FIELDS', 1, `field ${3 * random.below(200)}`],
        ['HGET', key, `field ${3 * random.below(200)}`],
        ['HSETEX', key, 'PX', 50_000, 'FIELDS', 1, `field ${n}`, 'timed'],
      ),
    )
    if (random.below(3) === 0) this.room.pass(random.below(20_000))
    if (random.below(3) === 0) this.fields.step()
  }

  private changeSortedSet(key: string, n: number): void {
    const { random } = this
    const size = Number(this.say('ZCARD', key).slice(1))
    const rank = random.below(size + 1)
    const score = random.below(1009)
    this.say(
      ...this.pick<Words>(
        ['ZADD', key, ...this.run('scored', n).flatMap(name => [random.below(1009), name])],
        ['ZADD', key, ...this.run('new', n).flatMap(name => [random.below(1009), name])],
        ['ZINCRBY', key, this.pick(1, -1, 500, -500, 0), `scored ${n}`],
        ['ZREM', key, ...this.run('scored', n)],
        ['ZREM', key, ...this.run('new', n)],
        [this.pick('ZPOPMIN', 'ZPOPMAX'), key, 1 + random.below(20)],
        ['ZREMRANGEBYRANK', key, rank, rank + random.below(100)],
        ['ZREMRANGEBYRANK', key, random.below(8) === 0 ? 10 : size, -1],
        ['ZREMRANGEBYSCORE', key, score, score + random.below(20)],
        ['ZREMRANGEBYLEX', key, '[scored 1', `[scored 1${random.below(100)}`],
        [this.pick('ZUNIONSTORE', 'ZDIFFSTORE'), this.pick('ranked', key), 2, key, 'zset1'],
        ['ZRANGESTORE', this.pick('ranged', key), key, random.below(100), -1],
      ),
    )
  }

  private changeStream(key: string, n: number): void {
    const group = this.pick('one', 'two', 'three')
    const consumer = this.pick('a', 'b', 'c')
    const id = `${n}-1`
    const ids = this.run('', n % 300).map(word => `${word.trim()}-1`)
    // As the expire cycle does. How far one call gets depends on the deleted streams that are not freed yet.
    const { producers } = this.keyspace.values.streams
    while (!this.keyspace.snapshotRunning && producers.forgetDue(this.room.now, 100));
    this.say(
      ...this.pick<Words>(
        ['XADD', key, 'IDMP', `p${n % 40}`, `id ${n}`, '*', 'field', n],
        ['XADD', key, 'IDMPAUTO', `p${n % 40}`, '*', 'field', n % 80],
        ['XCFGSET', key, 'IDMP-MAXSIZE', this.pick(100, 100, 100, 3)],
        ['XNACK', key, group, this.pick('SILENT', 'FATAL'), 'IDS', ids.length, ...ids, 'FORCE'],
        ['XREADGROUP', 'GROUP', group, consumer, 'COUNT', 20, 'CLAIM', 0, 'STREAMS', key, '>'],
        ['XADD', key, '*', 'field', `added ${n}`],
        ['XADD', key, '*', 'other', 'long '.repeat(1 + this.random.below(300)), 'fields', n],
        ['XADD', key, 'MAXLEN', this.pick('~', '='), 500 + this.random.below(1500), '*', 'field', n],
        ['XDEL', key, ...this.run('', n).map(word => `${word.trim()}-1`)],
        ['XTRIM', key, 'MINID', this.random.below(1000)],
        ['XTRIM', key, 'MAXLEN', this.random.below(10) === 0 ? 0 : 2000],
        ['XREADGROUP', 'GROUP', group, consumer, 'COUNT', 1 + this.random.below(20), 'STREAMS', key, '>'],
        ['XREADGROUP', 'GROUP', group, consumer, 'COUNT', 5, 'STREAMS', key, 0],
        ['XACK', key, group, ...ids],
        ['XCLAIM', key, group, consumer, 0, id, 'FORCE'],
        ['XAUTOCLAIM', key, group, consumer, 0, id, 'COUNT', 10],
        ['XGROUP', 'CREATE', key, group, this.pick('0', '$'), 'MKSTREAM'],
        ['XGROUP', 'SETID', key, group, id],
        [
          ...this.pick<Words>(
            ['XGROUP', 'DESTROY', key, group],
            ['XGROUP', 'DELCONSUMER', key, group, consumer],
          ),
        ],
      ),
    )
  }

  /** A command that changes a key as a whole. */
  private changeKey(i: number, n: number): void {
    const key = `${this.pick(...TYPES)}${i}`
    this.say(
      ...this.pick<Words>(
        ['DEL', key],
        ['UNLINK', key],
        ['SET', key, n],
        ['RENAME', key, this.pick(`renamed${i}`, `${this.pick(...TYPES)}0`)],
        ['COPY', key, `copied${i}`, 'REPLACE'],
        ['MOVE', key, this.random.below(2)],
        ['PEXPIRE', key, this.pick(1, 1_000_000)],
        ['PERSIST', key],
        ['APPEND', `string${i}`, 'more'],
        ['SETRANGE', `string${i}`, n, 'here'],
      ),
    )
    if (this.random.below(4) === 0) this.fill(this.random.below(2), 700)
  }
}

/** Receives a snapshot. */
export interface Result {
  readonly form: ImageForm
  readonly worker?: SnapshotWorker
  /** Makes the worker do some work. */
  work?(): void
  /** A server with the data of the snapshot, which is complete now. */
  loaded(): ServerRoom
}

/** A writer, and what it was told. */
export class Written implements Result {
  readonly writer: RdbWriter
  readonly form: ImageForm
  private readonly chunks: Buffer[] = []

  constructor() {
    const sink = (chunk: Uint8Array, length: number) => {
      this.chunks.push(Buffer.from(chunk.subarray(0, length)))
    }
    this.writer = new RdbWriter(sink, { lzfMaxLength: PIECE, dialect: LATEST_DIALECT })
    this.writer.header()
    this.form = rdbForm(this.writer)
  }

  loaded(): ServerRoom {
    this.writer.eof()
    return roomOfRdb(Buffer.concat(this.chunks))
  }
}

/** A server with the data of an RDB stream. */
export function roomOfRdb(rdb: Uint8Array): ServerRoom {
  const room = new ServerRoom()
  const loader = new SyncLoader(room.server, () => true)
  let at = 0
  while (!loader.done) at += loader.push(rdb, at, Math.min(50_000, rdb.length - at))
  loader.commit()
  return room
}

/** The same for a snapshot as commands. */
export class WrittenCommands implements Result {
  readonly writer: CommandWriter
  readonly form: ImageForm
  private readonly chunks: Buffer[] = []

  constructor(chunking: Chunking | null = null) {
    const sink = (chunk: Uint8Array, length: number) => {
      this.chunks.push(Buffer.from(chunk.subarray(0, length)))
    }
    this.writer = new CommandWriter(sink, true, chunking)
    this.form = commandForm(this.writer)
  }

  get text(): string {
    this.writer.flush()
    return Buffer.concat(this.chunks).latin1Slice()
  }

  loaded(): ServerRoom {
    return roomOfCommands(Buffer.from(this.text, 'latin1'))
  }
}

/** A server with the result of these commands. */
export function roomOfCommands(bytes: Uint8Array): ServerRoom {
  const room = new ServerRoom()
  const loader = new AofLoader(room.engine)
  room.server.setLoading(true)
  for (let at = 0; at < bytes.length; at += 50_000)
    loader.push(bytes, at, Math.min(50_000, bytes.length - at))
  if (loader.finish().torn) throw new Error('the commands are cut short')
  room.server.setLoading(false)
  return room
}

/**
 * A summary of all data: the digest, the expiries of keys and of fields, and the parts of streams other than
 * their entries.
 */
export function contents(keyspace: Keyspace): string {
  const times: string[] = []
  const { records, others } = keyspace
  for (const db of keyspace.databases) {
    db.table.each(ref => {
      records.load(ref)
      const key = `${db.index} ${records.bytes.subarray(records.keyAt, records.keyAt + records.keyLength)}`
      if (records.expireAt >= 0) times.push(`${key} ${records.expireAt}`)
      if (records.isBlessed) times.push(`${key} is blessed`)
      if (records.type(ref) === type.stream) times.push(`${key} ${besideEntries(keyspace, db)}`)
      if (layoutOf(records.meta) !== type.hash) return
      const { hashes } = others
      hashes.open(db)
      for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) {
        const { bytes, off, len } = hashes.element
        if (hashes.expiry !== 0) times.push(`${key} ${bytes.subarray(off, off + len)} ${hashes.expiry}`)
      }
    })
  }
  const told = createHash('sha1').update(times.toSorted().join('\n')).digest('hex')
  return `${dataDigest(keyspace)} ${told}`
}

/**
 * The parts of a stream other than its entries. Pending entries that were deleted are omitted, as in
 * commands, and so are delivery times, because a server whose clock is behind does not accept a later time
 * from commands.
 */
function besideEntries({ others: { streams } }: Keyspace, db: ValueOwner): string {
  streams.open(db)
  const { producers } = streams
  const state = {
    ...streamState(streams),
    // Commands do not restore that.
    usedNack: null,
    groups: [] as string[],
    producers: producers.open() ? Array.from(producers.all.toArray(), ref => producers.read(ref)) : [],
  }
  const name = new Slice()
  const id = new StreamId()
  const text = () => latin1(name.bytes, name.off, name.len)
  for (let ref = streams.groups.first(); ref !== 0; ref = streams.groups.next()) {
    streams.openGroup(ref)
    streams.groupName(name)
    streams.readDelivered(id)
    state.groups.push(`${text()} ${id} ${streams.read} ${streams.consumers.size}`)
    for (let p = streams.pending.first(); p !== 0; p = streams.pending.next()) {
      id.set(streams.pendingId(p))
      if (!streams.cursor.find(id)) continue
      streams.consumerName(name, streams.consumerOf(p))
      state.groups.push(`${text()} ${id} ${streams.deliveries(p)}`)
    }
    for (const p of streams.released.toArray()) state.groups.push(`released ${streams.pendingId(p)}`)
  }
  return JSON.stringify(state, (_, value) => (typeof value === 'bigint' ? String(value) : value))
}

/**
 * Takes a snapshot, with up to `most` changes between two steps; returns the old data and the loaded data.
 */
export function takeSnapshot(
  subject: Subject,
  most: number,
  written: Result = new Written(),
  between = (): void => {},
): { then: string; loaded: string } {
  const { keyspace, random } = subject
  const then = contents(keyspace)
  const snapshot = new Snapshot(keyspace, written.form, 'noeviction', written.worker)
  for (;;) {
    for (let n = random.below(most + 1); n > 0; n--) subject.change()
    if (written.work !== undefined && random.below(4) > 0) written.work()
    between()
    keyspace.reclaim()
    if (!snapshot.step()) break
  }
  return { then, loaded: contents(written.loaded().server.keyspace) }
}

/** Empties a keyspace; returns how many bytes of its arena are still in use. */
export function leaked(keyspace: Keyspace): number {
  keyspace.flushAll()
  while (keyspace.reclaim());
  return keyspace.arena.used
}
