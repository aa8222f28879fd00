/** Both sides of an import, connected, and the means that they allow. A disturbance ends it. */
import { randomUUID } from 'node:crypto'
import type { Info } from '../../core/connect/info.ts'
import { errorIn, type Value } from '../../core/connect/values.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { count } from '../../core/output/output.ts'
import { Destination } from '../restore/destination.ts'
import { expectAnnounced } from './claim.ts'
import type { ImportFlags } from './flags.ts'
import { Pace } from './pace.ts'
import { type Portions, portionsFor } from './portions.ts'
import type { ShardFinder } from './shards.ts'
import { type Batch, brief, Disturbed, Side } from './side.ts'
import type { Source } from './source.ts'

/** How far the target's replicas may fall behind. */
const AHEAD_BYTES = 16 * 1024 * 1024
/** Errors of the target that are not about one key. */
const FATAL = /^(OOM|NOPERM|NOAUTH|MISCONF) /

export class Route implements Disposable {
  readonly origin: Source
  readonly flags: ImportFlags
  readonly rate: Pace
  readonly destinations: Destination[] = []
  /** These are known after `open`. */
  source!: Side
  target!: Side
  portions!: Portions
  sourceInfos: Info[] = []
  /** Whether values travel as payloads of DUMP. */
  dumps = false
  countsEntries = false
  /** The ID by which the target knows of the import. */
  announced: string | null = null
  private readonly finder: ShardFinder
  private unconfirmedBytes = 0

  constructor(origin: Source, finder: ShardFinder, flags: ImportFlags) {
    this.origin = origin
    this.finder = finder
    this.flags = flags
    this.rate = new Pace(flags.rate)
  }

  async open(): Promise<void> {
    const { origin, finder, destinations } = this
    this.source = await origin.open()
    const to = await finder.find()
    for (const { address, slots } of to) {
      const destination = await Destination.open(address, finder.target, slots)
      destinations.push(destination)
      destination.session.keepAlive()
      destination.dbs = origin.db === null ? null : [origin.db]
    }
    this.target = new Side(
      to,
      destinations.map(({ session }) => session),
      new Pace(),
    )
    await Promise.all([this.source.locateDatabases(), this.target.locateDatabases()])
    // Otherwise every key would count as just used when the source evicts.
    const replies = await this.source.askAll('CLIENT', 'NO-TOUCH', 'ON')
    this.source.can.spareAccessTimes = replies.every(reply => reply === 'OK')
    this.sourceInfos = await this.source.infos()
    if (this.sourceInfos.some(info => info.isShuttingDown))
      throw new Disturbed('The source is shutting down.')
    await this.apportion(this.sourceInfos)
    await this.expectTwoSides()
    await Promise.all([this.source.examine(), this.target.examine()])
    this.dumps = this.source.can.dump && this.flags.method !== 'commands'
    this.countsEntries = this.source.major >= 7 && this.target.major >= 7
  }

  /** Holdfast lists only the keys that the login may use, where Redis lists all and refuses to read them. */
  async hidesKeys(): Promise<boolean> {
    const { source, origin } = this
    if (!this.sourceInfos[0]!.isOurs) return false
    const db = origin.db ?? 0
    const refusal = errorIn(await source.ask(source.shardOf(db, ''), db, 'TYPE', ''))
    return refusal?.startsWith('NOPERM No permissions to access a key') === true
  }

  async apportion(infos: readonly Info[]): Promise<void> {
    const { source } = this
    const tellsSize = infos.every(info => !Number.isNaN(info.memory.used))
    this.portions = portionsFor(infos, tellsSize ? 0 : await source.keyCount(await this.databases(source)))
  }

  get batchKeys(): number {
    return this.rate.portion(this.portions.keys)
  }

  get isBroken(): boolean {
    return this.origin.isBroken || this.destinations.some(({ session }) => !session.isOpen)
  }

  /** A cluster takes several keys in a request only if they share a slot. */
  get usesMget(): boolean {
    return !this.source.isCluster && !this.target.isCluster && !(this.portions.isFull && this.dumps)
  }

  /** Those of a side that the import is about. */
  async databases(side: Side): Promise<number[]> {
    return this.origin.db === null ? side.databases() : [this.origin.db]
  }

  /** Sends writes to the target, and returns the first error for each key that has one. */
  async write(batch: Batch): Promise<Map<string, string>> {
    if (this.flags.follow && batch.keys.length > 0) await expectAnnounced(this.target, this.announced)
    const refused = new Map<string, string>()
    for (const [at, reply] of (await batch.send()).entries()) {
      const error = errorIn(Array.isArray(reply) ? reply.find((each: Value) => errorIn(each)) : reply)
      if (error === null) continue
      if (FATAL.test(error)) throw new Mistake(sentence(`The target refused a write: ${error}`))
      refused.getOrInsert(batch.keys[at]!, brief(error))
    }
    this.unconfirmedBytes += batch.bytes
    if (this.unconfirmedBytes > AHEAD_BYTES) {
      this.unconfirmedBytes = 0
      for (const [shard, info] of (await this.expectNoEvictions()).entries()) {
        const replicas = info.replicas.filter(({ isOnline, lagSeconds }) => isOnline && lagSeconds < 5)
        const waitMs = Math.ceil(this.finder.target.patienceMs / 2)
        if (replicas.length > 0) await this.target.ask(shard, 0, 'WAIT', `${replicas.length}`, `${waitMs}`)
      }
    }
    return refused
  }

  async expectSteady(): Promise<void> {
    await this.origin.expectSteady()
    await this.expectNoEvictions()
    await expectAnnounced(this.target, this.announced)
    await this.target.expectInPlace(this.finder)
  }

  [Symbol.dispose](): void {
    for (const { session } of this.destinations) session.close()
  }

  private async expectNoEvictions(): Promise<Info[]> {
    const infos = await this.target.infos()
    for (const [shard, { before, session }] of this.destinations.entries()) {
      const { runId, role, memory } = infos[shard]!
      if (runId !== before.runId || role !== 'primary')
        throw new Disturbed(`The target at ${session.where} has another primary.`)
      const evicted = memory.evictedKeys - before.memory.evictedKeys
      if (evicted > 0)
        throw new Mistake(`${session.where} has evicted ${count(evicted, 'key')}; raise its maxmemory.`)
    }
    return infos
  }

  /** Addresses do not tell: a proxy, a sentinel and a replica all lead to the same data. */
  private async expectTwoSides(): Promise<void> {
    const name = `holdfast-import-${randomUUID()}`
    const ids = new Set(this.sourceInfos.flatMap(info => [info.runId, info.replicationId]).filter(Boolean))
    if (ids.size === 0) await this.source.askAll('CLIENT', 'SETNAME', name)
    const isSame =
      this.destinations.some(({ before }) => ids.has(before.runId) || ids.has(before.replicationId)) ||
      this.source.where === this.target.where ||
      (ids.size === 0 && String(await this.target.askAll('CLIENT', 'LIST')).includes(name))
    if (isSame) throw new Mistake('The source is the target itself, or one of its replicas.')
  }
}
