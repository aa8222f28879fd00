/** The primary into which a file is restored: whether it can take the file, and that it keeps it. */

import { chunkListOf, WHOLE_PAYLOAD_MAX } from '../../../server/persistence/commands/chunk-commands.ts'
import { type Features, isWideRelease, lacking, TARGETS, wide } from '../../../server/rdb/dialect.ts'
import { dumpValue } from '../../../server/rdb/dump-payload.ts'
import { featuresOfValue } from '../../../server/rdb/features.ts'
import { dumpLibraries } from '../../../server/rdb/function-payload.ts'
import type { ByteSlice } from '../../../server/rdb/read/rdb-cursor.ts'
import { type, typeOf } from '../../../server/values/type-numbers.ts'
import type { ValueOwner } from '../../../server/values/value-owner.ts'
import type { Values } from '../../../server/values/values.ts'
import { keySlot, slotOfDatabase, slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { type Info, readInfo } from '../../core/connect/info.ts'
import { Session, textOf } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Scope } from '../../core/files/key-filter.ts'
import type { Contents } from '../../core/files/rdb-file.ts'
import type { Address } from '../../core/io/address.ts'
import { randomHex } from '../../core/io/ports.ts'
import { until } from '../../core/operation/patience.ts'
import { count, size, warn } from '../../core/output/output.ts'
import { expectOwnPrimary } from '../../core/sites/refusal.ts'
import { catchUp } from '../backups/catch-up.ts'
import { empty, wayToEmpty } from './emptying.ts'

/** A cache that was full may come out this much above its maxmemory. */
const EXCESS_SHARE = 0.1
/** A time that has not passed on any server. */
const FAR_AHEAD_MS = String(2 ** 45)
const ABOVE_LIMIT = 'is above its proto-max-bulk-len or query buffer limit'

/** The server is a node of a cluster, so each shard is a destination. */
export class InCluster extends Mistake {}

type Slots = ReadonlySet<number> | null

export class Destination {
  readonly session: Session
  readonly target: Target
  /** Its INFO before the restore. */
  readonly before: Info
  /** The longest argument that it accepts. */
  readonly maxBulkBytes: number
  /** Whether strings may be sent in batches; known after `dryRun`. */
  takesMset = false
  /** The command that deletes a key; known after `deletionRefusal`. */
  deleter = 'UNLINK'
  /** Whether large paged values may be sent in chunks; known after `askForChunks`. */
  takesChunks = false
  /** Its record of an unfinished restore, or ''; null if it takes no announcements. */
  pending: string | null = null
  /** The databases that the restore is about; null for all. */
  dbs: Scope['dbs'] = null
  /** Whether its cluster keeps each database other than 0 in one slot. Valkey spreads them all. */
  keepsDatabasesWhole = false
  /** Whether it takes keys whose time has passed, because a later write may renew them. */
  keepsExpired = false
  /** Null outside a cluster. */
  private readonly slots: Slots
  /** Whether it reads wide edges (docs/internals/rdb.md). */
  private readonly isWide: boolean
  /** The replicas that have kept up so far. */
  private replicas: number
  private evictedBefore: number
  /** A request that must wait until the server has been emptied. */
  private postponed: (string | Buffer)[] | null = null

  private constructor(session: Session, target: Target, before: Info, maxBulkBytes: number, slots: Slots) {
    this.target = target
    this.session = session
    this.slots = slots
    this.before = before
    this.isWide = isWideRelease(before.redisVersion, before.valkeyVersion)
    this.evictedBefore = before.memory.evictedKeys
    this.maxBulkBytes = maxBulkBytes
    this.replicas = before.replicas.filter(({ isOnline }) => isOnline).length
  }

  static async open(address: Address, target: Target, slots: Slots = null): Promise<Destination> {
    const session = await Session.open(address, 'server', target)
    try {
      session.patienceMs = target.patienceMs
      return await Destination.of(session, target, slots)
    } catch (error) {
      session.close()
      throw error
    }
  }

  /** After a failure: whether it has ended the connection or stopped being the primary. */
  async isGone(): Promise<boolean> {
    const { session } = this
    session.send(['INFO', 'replication'])
    // Replies to earlier writes may come first.
    for (;;) {
      const reply = await attempt(session.reply())
      if (reply instanceof Mistake) return true
      const { role } = readInfo(textOf(reply))
      if (role !== null) return role !== 'primary'
    }
  }

  private static async of(session: Session, target: Target, slots: Slots): Promise<Destination> {
    const info = await session.info()
    if (info.role === null) throw new Mistake(`${session.where} is a sentinel, not a server.`)
    if (info.isCluster && slots === null) throw new InCluster(`${session.where} is in cluster mode.`)
    expectOwnPrimary(info.site?.role, 'Loading data')
    if (info.role !== 'primary') {
      const primary = `${info.link?.host}:${info.link?.port}`
      throw new Mistake(`${session.where} is a replica; name its primary, ${primary}, or a sentinel.`)
    }
    if (slots !== null && info.isOurs) await session.call('CLIENT', 'CAPA', 'databases')
    const limits = [
      await setting(session, 'proto-max-bulk-len'),
      await setting(session, 'client-query-buffer-limit'),
    ]
    const destination = new Destination(
      session,
      target,
      info,
      Math.min(...limits.map(limit => Number(limit ?? Infinity))),
      slots,
    )
    const pending = await session.call('REPLCONF', 'RESTORE-PENDING', '')
    if (pending.kind !== 'error') destination.pending = textOf(pending)
    return destination
  }

  confine({ dbs, slots }: Scope, flushes: boolean): void {
    const isApart = slots !== null && this.slots?.isDisjointFrom(slots) === true
    if (flushes && slots !== null && !isApart && this.slots?.isSubsetOf(slots) === false)
      throw new Mistake(`${this.session.where} has got slots that were not flushed; use --merge.`)
    const isItsOwn = (db: number): boolean => (this.isSpread(db) ? !isApart : this.has(db))
    this.dbs = dbs?.filter(isItsOwn) ?? (isApart ? [] : null)
  }

  private isSpread(db: number): boolean {
    return db === 0 || !this.keepsDatabasesWhole
  }

  /** Whether keys of that database belong here. */
  private has(db: number): boolean {
    return this.slots === null || this.isSpread(db) || this.slots.has(slotOfDatabase(db))
  }

  /** Waits until its backups have the present state, and returns their timeline; undefined if they lag. */
  async awaitBackups(): Promise<string | undefined> {
    const { info, lag } = await catchUp(this.session)
    return lag === null ? info.backup?.timeline : undefined
  }

  /**
   * From now on it notes the keys that clients delete, and does not let this connection bring them back.
   * Returns false if it has not done so all the time since the last call.
   */
  async watchDeletions(): Promise<boolean> {
    return this.pending === null || textOf(await this.session.call('REPLCONF', 'RESTORE-WATCH', '')) !== '0'
  }

  /** How many of our keys it has deleted again for that reason. */
  async takenBack(): Promise<number> {
    return this.pending === null
      ? 0
      : Number(await this.session.request(['REPLCONF', 'RESTORE-WATCH', 'COUNT'])) || 0
  }

  get isShard(): boolean {
    return this.slots !== null
  }

  takes(db: number, { bytes, off, len }: Pick<ByteSlice, 'bytes' | 'off' | 'len'>): boolean {
    return this.slots === null || this.slots.has(slotOfKey(this.isSpread(db) ? 0 : db, bytes, off, len))
  }

  /** A key of this server that nobody uses. */
  private unusedKey(): string {
    for (;;) {
      const key = randomHex(18)
      if (this.takes(0, { bytes: Buffer.from(key), off: 0, len: key.length })) return key
    }
  }

  /**
   * A larger RESTORE could keep the server so busy that sentinels take it for dead. A stream may be larger:
   * its nodes load quickly, and commands cannot say when its consumers were seen.
   */
  maxPayloadBytes({ records }: ValueOwner): number {
    return Math.min(
      this.maxBulkBytes / 2,
      typeOf(records.meta) === type.stream ? Infinity : WHOLE_PAYLOAD_MAX,
    )
  }

  /** A value as RESTORE takes it here. Valkey has a form of its own for hash fields that expire. */
  payloadOf(values: Values, home: ValueOwner): Uint8Array {
    const isValkeys = this.before.valkeyVersion !== undefined && featuresOfValue(values, home).fieldExpiry
    const target = isValkeys ? TARGETS['valkey-9'] : TARGETS.auto
    return dumpValue(values, home, true, this.isWide ? wide(target) : target)
  }

  /** By the server's clock, when the restore began. */
  hasPassed(expireAtMs: number): boolean {
    return !this.keepsExpired && expireAtMs >= 0 && expireAtMs < this.before.timeMs
  }

  /** What it holds, in words; null for nothing. */
  async holdings(): Promise<string | null> {
    const { dbs } = this
    const { databases } = await this.session.info()
    const held = databases.filter(({ db, keys }) => keys > 0 && (dbs === null || dbs.includes(db)))
    const keys = count(
      held.reduce((sum, { keys }) => sum + keys, 0),
      'key',
    )
    // The user may be thinking only of database 0, or of the one that was flushed last.
    const isPlain = held.every(({ db }) => db === 0) || dbs?.length === 1
    const numbers = held.map(({ db }) => db).join(', ')
    if (held.length > 0) return isPlain ? keys : `${keys} in database${held.length > 1 ? 's' : ''} ${numbers}`
    if (dbs !== null) return null
    const libraries = await this.session.call('FUNCTION', 'LIST')
    return 'items' in libraries && libraries.items.length > 0 ? 'functions' : null
  }

  /** Asks, without changing anything, whether everything that the restore will send would be accepted. */
  async dryRun(contents: Contents, needs: Needs, flushes: boolean): Promise<void> {
    const { session } = this
    const getsRoom = flushes || this.pending !== null
    for (const db of contents.byDb.keys().filter(db => this.has(db))) {
      if (!this.isSpread(db) && !this.before.isOurs)
        throw this.cannot(`it has the slot of database ${db}, which only a node of Holdfast can hold here`)
      const error = await session.errorOf('SELECT', String(db))
      if (error === null) continue
      const unknown = this.isSpread(db) ? null : await session.errorOf('CLIENT', 'CAPA', 'databases')
      throw this.cannot(`it refuses database ${db} (${unknown ?? error})`)
    }
    if (needs.longestString > this.maxBulkBytes) {
      throw this.cannot(`a string of ${size(needs.longestString)} ${ABOVE_LIMIT}`)
    }
    const refusal = needs.longestPaged > 0 ? await this.askForChunks() : null
    if (refusal !== null && needs.longestPaged > this.maxBulkBytes) {
      const value = `a value of ${size(needs.longestPaged)} ${ABOVE_LIMIT}`
      throw this.cannot(`${value}, and it does not take it in chunks (${refusal})`)
    }
    const key = this.unusedKey()
    // RESTORE reads a value whose time has passed, and does not store it.
    for (const { what, features, payload } of needs.samples.values()) {
      const error = await session.errorOf('RESTORE', key, '1', Buffer.from(payload), 'ABSTTL')
      if (error === null || (getsRoom && error.startsWith('OOM'))) continue
      const isForm = /payload version|Bad data format/.test(error)
      throw this.cannot(isForm ? this.whyUnreadable(what, features) : error)
    }
    if (needs.memberExpiry)
      await this.expectAbleTo('let set members expire', 'SPEXPIREAT', key, FAR_AHEAD_MS, 'MEMBERS', '1', '')
    if (needs.blessing) await this.expectAbleTo('keep keys from eviction', 'BLESS', 'SET', key, 'NO-EVICT')
    await this.expectWrites(key, needs.fieldExpiry, flushes)
  }

  /** Runs a write on a missing key. A server that has the command refuses it while a replica lacks it. */
  private async expectAbleTo(what: string, ...request: string[]): Promise<void> {
    const error = await this.session.errorOf(...request)
    if (error !== null && !/^ERR no such key|^OOM /.test(error))
      throw this.cannot(`it cannot ${what} (${error.replace(/, with args .*/s, '')})`)
  }

  /** The part of `dryRun` that needs no data, and that will not pass while the data is being built. */
  async refuseDenied(flushes: boolean): Promise<void> {
    if (this.dbs?.length === 0) return
    const refusal = await attempt(this.expectWrites(this.unusedKey(), false, flushes))
    if (refusal instanceof Mistake && /NOPERM|unknown command/.test(refusal.message)) throw refusal
  }

  private async expectWrites(key: string, fieldExpiry: boolean, flushes: boolean): Promise<void> {
    const { session } = this
    const getsRoom = flushes || this.pending !== null
    await session.ask('MULTI')
    const errors = [
      await session.errorOf('SET', key, ''),
      fieldExpiry ? await session.errorOf('HPEXPIREAT', key, '1', 'FIELDS', '1', '') : null,
    ]
    this.takesMset = !this.isShard && (await session.errorOf('MSET', key, '')) === null
    await session.ask('DISCARD')
    const error = errors.find(each => each !== null && !(getsRoom && each.startsWith('OOM')))
    if (error) throw this.cannot(error)
    const unflushed = flushes ? await this.flushRefusal() : null
    if (unflushed !== null)
      throw this.cannot(`--replace cannot delete its keys (${unflushed}); --merge restores without that`)
  }

  /** Returns why single keys cannot be deleted, or null. */
  async deletionRefusal(): Promise<string | null> {
    const key = this.unusedKey()
    if ((await this.session.errorOf('UNLINK', key)) === null) return null
    this.deleter = 'DEL'
    return (await this.session.errorOf('DEL', key))?.replace(/, with args .*/s, '') ?? null
  }

  cannot(why: string): Mistake {
    return new Mistake(`${this.session.where} cannot take the file, and is unchanged: ${sentence(why)}`)
  }

  /** Why `empty` would fail, or null. */
  async flushRefusal(): Promise<string | null> {
    const way = await wayToEmpty(this.session, this.dbs, this.unusedKey())
    return typeof way === 'string' ? null : way.refusal
  }

  /** Returns why it takes no chunks, or null. A server that would take them finds these two out of order. */
  async askForChunks(): Promise<string | null> {
    const { session } = this
    const key = this.unusedKey()
    const list = chunkListOf(keySlot(Buffer.from(key), 0, key.length), key)
    const errors = [
      await session.errorOf('RESTORE-CHUNK', list, '1', ''),
      await session.errorOf('RESTORE-FINISH', list, list),
    ]
    const refusal = errors.find(error => !/^OOM |is out of order|no such list of chunks/.test(error ?? ''))
    this.takesChunks = refusal === undefined
    return refusal?.replace(/, with args .*/s, '') ?? null
  }

  private whyUnreadable(what: string, features: Features): string {
    const refusal = `${this.before.product} cannot read values such as ${what}`
    const isValkey = this.before.valkeyVersion !== undefined
    const later = lacking(TARGETS['redis-7.2'], features).map(({ words }) => words)
    if (later.length === 0) return refusal
    if (features.memberExpiry)
      return `${refusal}, because it has no set members that expire; restore into Holdfast or Redis 8.12`
    if (features.arrays) return `${refusal}, because it has no arrays; restore into Holdfast or Redis 8.8`
    const remedy = features.fieldExpiry
      ? 'restore into Holdfast, Redis 7.4 or Valkey 9, or a later one'
      : 'restore into Holdfast or Redis 8.8, or, to keep the entries without that state, restore into ' +
        `Holdfast and let this server replicate it${isValkey ? '' : ' with repl-dialect set to its version'}`
    return `${refusal}, because it has no ${later.join(' or no ')}; ${remedy}`
  }

  /** Loads all libraries or none. @param flushes deletes the others */
  async loadFunctions(libraries: readonly Uint8Array[] | null, flushes: boolean): Promise<void> {
    if (libraries === null) return
    const isEmpty = libraries.length === 0
    if (isEmpty && !flushes) return
    const payload = Buffer.from(dumpLibraries(libraries))
    const request = [
      'FUNCTION',
      ...(isEmpty ? ['FLUSH'] : ['RESTORE', payload, flushes ? 'FLUSH' : 'REPLACE']),
    ]
    const error = await this.session.errorOf(...request)
    // Before Redis 7 there are no functions to delete.
    if (error === null || (isEmpty && error.startsWith('ERR unknown command'))) return
    if (flushes && error.startsWith('OOM')) this.postponed = request
    else if (this.before.isOurs && error.startsWith('ERR unknown command'))
      warn(`${this.session.where} has FUNCTION renamed away, and keeps the functions that it has.`)
    else
      throw new Mistake(sentence(`${this.session.where} refused the functions, and is unchanged: ${error}`))
  }

  /**
   * Deletes the keys in the background: sentinels would take a server that is busy with it for dead. Under a
   * maxmemory the new keys must wait until the memory is free.
   */
  async empty(): Promise<void> {
    const { session } = this
    const way = await wayToEmpty(session, this.dbs, this.unusedKey())
    if (typeof way !== 'string')
      throw new Mistake(sentence(`${session.where} deletes no keys: ${way.refusal}`))
    await empty(session, this.dbs, way)
    await this.awaitFreed()
  }

  /** After keys have been deleted. */
  async awaitFreed(): Promise<void> {
    const { session } = this
    const freeing = async (): Promise<string | null> =>
      (await session.info()).memory.isFreeing ? 'it frees memory' : null
    if (this.before.memory.max > 0)
      await attempt(until(freeing, { waitMs: session.patienceMs, strict: true }))
    await this.ignoreEvictions()
    const error = this.postponed && (await session.errorOf(...this.postponed))
    this.postponed = null
    if (error) throw new Mistake(sentence(`${session.where} refused FUNCTION: ${error}`))
  }

  /** Those so far have taken no restored key. A full cache evicts until the restore is announced. */
  async ignoreEvictions(): Promise<void> {
    this.evictedBefore = (await this.session.info()).memory.evictedKeys
  }

  /** Lets the replicas catch up, so that the primary does not drop them for their backlog. */
  async awaitReplicas(): Promise<void> {
    if (this.replicas === 0) return
    const reply = await this.session.call(
      'WAIT',
      String(this.replicas),
      String(Math.ceil(this.session.patienceMs / 2)),
    )
    this.replicas = Math.min(this.replicas, Number(textOf(reply)) || 0)
  }

  /** Waits until the data is on the replicas and on disk; returns where it is, in words. */
  async secure(): Promise<string[]> {
    await this.awaitReplicas()
    const after = await this.session.info()
    if (after.role !== 'primary') throw new Mistake(`${this.session.where} has stopped being the primary.`)
    this.expectKeysToStay(after)
    const behind = this.before.replicas.length - this.replicas
    if (behind > 0)
      warn(`Not confirmed by ${count(behind, 'replica')}; avoid a failover until all are in sync.`)
    const onDisk = after.files.hasAof ? await this.syncAof() : await this.save()
    return [
      onDisk ? 'on its disk' : '',
      this.replicas > 0 ? `on ${count(this.replicas, 'replica')}` : '',
    ].filter(Boolean)
  }

  /** Holdfast allows more than its maxmemory until this connection ends. */
  private expectKeysToStay({ memory }: Info): void {
    const { where } = this.session
    const evicted = memory.evictedKeys - this.evictedBefore
    if (evicted > 0) throw new Mistake(`${where} has evicted ${count(evicted, 'key')} for its maxmemory.`)
    const maxmemory = memory.max || Infinity
    const excess = memory.counted - memory.clients - maxmemory
    if (!(excess > 0)) return
    const above = `${where} is ${size(excess)} above its maxmemory`
    if (memory.policy === 'noeviction') warn(`${above}, and refuses writes.`)
    else if (excess < EXCESS_SHARE * maxmemory) warn(`${above}, and will evict keys.`)
    else throw new Mistake(`${above}, and will evict keys.`)
  }

  /** Before Redis 7.2 there is no WAITAOF. */
  private async syncAof(): Promise<boolean> {
    if ((await setting(this.session, 'appendfsync')) === 'no') return false
    const reply = await this.session.call('WAITAOF', '1', '0', String(Math.ceil(this.session.patienceMs / 2)))
    return 'items' in reply && textOf(reply.items[0]) === '1'
  }

  /** A server with save points would otherwise come back from a crash with its previous file. */
  private async save(): Promise<boolean> {
    const { session } = this
    if (!(await setting(session, 'save'))) return false
    const saving = async (): Promise<Info | string> => {
      const info = await session.info()
      return info.files.isSaving || info.files.isRewriting ? 'it saves' : info
    }
    const idle = (): Promise<Info> => until(saving, { waitMs: Infinity, strict: true })
    await idle()
    const error = await session.errorOf('BGSAVE')
    const hasBegun = error === null || error.includes('already in progress')
    if (hasBegun && (await idle()).files.hasSaved) return true
    warn(`${session.where} could not save the restored data; its log says why.`)
    return false
  }
}

/** What a file demands of a server. */
export interface Needs {
  keys: number
  longestString: number
  /** The longest payload of the paged values that are above `maxPayloadBytes`; 0 if none is. */
  longestPaged: number
  /** Large hashes have no sample, and need a command for their fields' times. */
  fieldExpiry: boolean
  memberExpiry: boolean
  blessing: boolean
  /** A key's name and its payload for RESTORE, for each type and each set of features. */
  readonly samples: Map<string, { what: string; features: Features; payload: Uint8Array }>
}

export function isPaged({ records }: ValueOwner): boolean {
  return typeOf(records.meta) === type.module || typeOf(records.meta) === type.array
}

/** Null if the server does not tell. */
export async function setting(session: Session, name: string): Promise<string | null> {
  const reply = await session.call('CONFIG', 'GET', name)
  return 'items' in reply && reply.items.length === 2 ? textOf(reply.items[1]) : null
}
