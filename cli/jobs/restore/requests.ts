/**
 * Turns the keys of an RDB file into requests, and sends them in batches. A string becomes SET, or a part
 * of an MSET, and a collection RESTORE. A collection that is too large for one argument becomes the commands
 * that build it, and such a paged value becomes chunks.
 */

import { ChunkCommands, chunkListOf } from '../../../server/persistence/commands/chunk-commands.ts'
import { commandForm } from '../../../server/persistence/commands/command-image.ts'
import { CommandWriter } from '../../../server/persistence/commands/command-writer.ts'
import { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { type Session, textOf } from '../../core/connect/session.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { keyText, type Visited } from '../../core/files/rdb-file.ts'
import { randomHex } from '../../core/io/ports.ts'
import { type Destination, isPaged } from './destination.ts'
import { keepsExisting, type RestoreFlags } from './flags.ts'

/** How many requests may be unanswered while the next ones are made. */
const WINDOW = 1024
/** How far the replicas may fall behind. */
const AHEAD_BYTES = 16 * 1024 * 1024
/** The most keys of an MSET, and the most bytes of each. Together they fit into a writer's buffer. */
const PAIRS_MAX = 100
const PAIR_BYTES_MAX = 512

export class Requests extends CommandWriter {
  /** How many keys the target had already, with `keepsExisting`. */
  kept = 0
  sent = 0
  expired = 0
  readonly destination: Destination
  private confirmedBytes = 0
  private readonly keepsExisting: boolean
  private readonly isUndo: boolean
  private readonly session: Session
  /** The key of each request whose reply has not been read. */
  private unanswered: Uint8Array[] = []
  private key: Uint8Array = new Uint8Array(0)
  /** Those of them that stand for a RENAME or RENAMENX, with the key of the value's other requests. */
  private readonly renames = new WeakMap<Uint8Array, Uint8Array>()
  /** Those that stand for a BLESS, whose key may have expired by then. */
  private readonly blessings = new WeakSet<Uint8Array>()
  /** The keys to bless unless their replies say that the target had them, with their databases. */
  private readonly undecided = new Map<Uint8Array, number>()
  private db = -1
  private hasSentChunks = false
  /** The arguments of the next MSET, their number, and its first key. */
  private readonly pairs = this.sibling((chunk, length) => this.raw(chunk, 0, length))
  private pairCount = 0
  private firstPaired: Uint8Array = this.key

  constructor(destination: Destination, flags: RestoreFlags) {
    const { session } = destination
    super((chunk, length) => session.write(Buffer.from(chunk.subarray(0, length))))
    this.session = session
    this.keepsExisting = keepsExisting(flags)
    this.isUndo = flags.beforeFlush === true
    this.destination = destination
  }

  override request(argc: number, name: string): void {
    this.unanswered.push(this.key)
    super.request(argc, name)
  }

  add(visited: Visited): void {
    if (this.destination.hasPassed(visited.expireAtMs)) return void this.expired++
    this.sent++
    this.addValue(visited)
    if (!visited.isBlessed) return
    if (this.keepsExisting) this.undecided.set(this.key, visited.db)
    else this.bless(visited.key.copy(), visited.db)
  }

  remove({ db, key }: Visited): void {
    this.select(key.copy(), db)
    this.words(this.destination.deleter, this.key)
  }

  private bless(key: Uint8Array, db: number): void {
    this.endPairs()
    this.select(key, db)
    this.blessings.add(key)
    this.words('BLESS', 'SET', key, 'NO-EVICT')
  }

  private select(key: Uint8Array, db: number): void {
    this.key = key
    if (db !== this.db) this.words('SELECT', String(db))
    this.db = db
  }

  private addValue(visited: Visited): void {
    const { db, value, expireAtMs } = visited
    if (db !== this.db) this.endPairs()
    else if (value instanceof ByteSlice && expireAtMs < 0 && visited.bytes <= PAIR_BYTES_MAX) {
      if (this.destination.takesMset && !this.keepsExisting) return this.addPair(visited.key, value)
    }
    const key = visited.key.copy()
    this.select(key, db)
    if (value instanceof ByteSlice) {
      const bytes = value.bytes.subarray(value.off, value.off + value.len)
      this.words(
        'SET',
        key,
        bytes,
        ...(this.keepsExisting ? ['NX'] : []),
        ...(expireAtMs < 0 ? [] : ['PXAT', String(expireAtMs)]),
      )
      return
    }
    const { values, owner } = value
    const payload = this.destination.payloadOf(values, owner)
    const { meta } = owner.records
    const isLarge = payload.length > this.destination.maxPayloadBytes(owner)
    if (isLarge && isPaged(owner) && this.destination.takesChunks) return this.addChunks(payload, expireAtMs)
    if (!isLarge || isPaged(owner)) {
      this.words('RESTORE', key, String(Math.max(0, expireAtMs)), payload, ...this.replace, 'ABSTTL')
      return
    }
    // Half a value under its own name would pass for a newer one if --merge follows an interrupted undo.
    const name = this.isUndo ? Buffer.from(chunkListOf(keySlot(key, 0, key.length), 'undo')) : key
    this.words('UNLINK', name)
    const image = commandForm(this)(values)
    image.head(
      { meta, expireAt: expireAtMs, isBlessed: false, bytes: name, keyAt: 0, keyLength: name.length },
      -1,
      -1,
    )
    image.write(owner)
    if (!this.isUndo) return
    this.key = Uint8Array.from(key)
    this.renames.set(this.key, key)
    this.words(this.keepsExisting ? 'RENAMENX' : 'RENAME', name, key)
    this.key = key
    this.words('UNLINK', name)
  }

  private get replace(): string[] {
    return this.keepsExisting ? [] : ['REPLACE']
  }

  /**
   * Sends what has been added, and reads the replies: all, or all but the last few, so that the server has
   * work meanwhile.
   */
  async settle(all: boolean): Promise<void> {
    this.endPairs()
    this.flush()
    const due = this.unanswered.splice(0, this.unanswered.length - (all ? 0 : WINDOW))
    for (const [n, key] of due.entries()) {
      const reply = await this.session.reply()
      if (this.isUndo && reply.kind !== 'status') {
        const text = textOf(reply)
        const isKept =
          reply.kind === 'null' || text.startsWith('BUSYKEY') || (text === '0' && this.renames.has(key))
        if (isKept) {
          this.kept++
          this.undecided.delete(this.renames.get(key) ?? key)
        }
        // A value may expire while it is being built.
        if (isKept || (text === 'ERR no such key' && this.renames.has(key))) continue
      }
      if (reply.kind !== 'error' || (this.blessings.has(key) && textOf(reply) === 'ERR no such key')) continue
      // The server drops the requests of a closed connection, and so would keep a list of chunks.
      if (this.hasSentChunks) await attempt(this.session.values(due.length - n - 1 + this.unanswered.length))
      throw new Mistake(sentence(`${this.session.where} refused the key ${keyText(key)}: ${reply.bytes}`))
    }
    if (!all || this.undecided.size === 0) return
    for (const [key, db] of this.undecided) this.bless(key, db)
    this.undecided.clear()
    await this.settle(true)
  }

  /** Like `settle`, and waits for the replicas if they may be far behind. */
  async pace(): Promise<void> {
    const isAhead = this.bytesWritten - this.confirmedBytes > AHEAD_BYTES
    await this.settle(isAhead)
    if (!isAhead) return
    await this.destination.awaitReplicas()
    this.confirmedBytes = this.bytesWritten
  }

  private addChunks(payload: Uint8Array, expireAtMs: number): void {
    const chunks = new ChunkCommands(this, this.key, randomHex(18))
    chunks.add(payload, payload.length)
    chunks.finish(...this.replace, ...(expireAtMs < 0 ? [] : ['PXAT', String(expireAtMs)]))
    // The list is left only after an error.
    this.words('UNLINK', chunks.list)
    this.hasSentChunks = true
  }

  private addPair(key: ByteSlice, value: ByteSlice): void {
    if (this.pairCount === 0) this.firstPaired = key.copy()
    this.pairs.bytes(key.bytes, key.off, key.len)
    this.pairs.bytes(value.bytes, value.off, value.len)
    if (++this.pairCount === PAIRS_MAX) this.endPairs()
  }

  private endPairs(): void {
    if (this.pairCount === 0) return
    this.key = this.firstPaired
    this.request(1 + 2 * this.pairCount, 'MSET')
    this.pairs.flush()
    this.pairCount = 0
  }

  private words(name: string, ...args: (string | Uint8Array)[]): void {
    this.request(args.length + 1, name)
    for (const arg of args) {
      if (typeof arg === 'string') this.text(arg)
      else this.bytes(arg, 0, arg.length)
    }
  }
}
