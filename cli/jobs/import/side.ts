/** The source or the target as one keyspace: a request goes to the shard and the database of its key. */
import { randomUUID } from 'node:crypto'
import { SLOT_COUNT, slotOfDatabase, slotOfName } from '../../../shared/bytes/key-slot.ts'
import { type Info, readInfo } from '../../core/connect/info.ts'
import type { Session } from '../../core/connect/session.ts'
import { errorIn, listIn, Pipeline, pairsIn, type Value } from '../../core/connect/values.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sleep, wallMs } from '../../core/io/ports.ts'
import type { Pace } from './pace.ts'
import type { Shard, ShardFinder } from './shards.ts'

/** A failover, a move of slots or a lost connection: the import finds its servers again, and goes on. */
export class Disturbed extends Mistake {}

const PASSING = /^(MOVED|ASK|TRYAGAIN|CLUSTERDOWN|LOADING|MASTERDOWN|READONLY|BUSY|NOREPLICAS|UNBLOCKED) /
/** How many databases are tried on a server that does not list them. */
const DATABASES_MAX = 1024
/** The ways to say that there is no such database. */
const NO_DATABASE = /out of range|invalid DB|not allowed|supported/i
const PROBE = { tries: 3, pauseMs: 100 }

/** Whether the server has no such command. Any other error leaves the answer unknown. */
export function isLacking(error: string): boolean {
  return /^ERR.*((unknown|unsupported) (sub)?command|command.* not (available|supported))/i.test(error)
}

/** Whether it lacks the command, or forbids it to this user. Asking again would not help. */
export function isLasting(error: string): boolean {
  return isLacking(error) || /^NOPERM|^ERR.*(not allowed|not permitted|disabled|restricted)/i.test(error)
}

/** An error without the arguments that it repeats. */
export function brief(error: string): string {
  return error.split(', with args')[0]!
}

export class Side {
  readonly shards: readonly Shard[]
  readonly sessions: readonly Session[]
  readonly where: string
  readonly isCluster: boolean
  /** What it allows; known after `examine`. */
  readonly can = {
    dump: false,
    measure: false,
    tellExpiryTime: false,
    expireFields: false,
    expireMembers: false,
    bless: false,
    spareAccessTimes: false,
  }
  /** The version of Redis that it claims; NaN if it does not tell. */
  major = Number.NaN
  /** How far its clock is ahead of ours. */
  aheadMs = 0
  private readonly bandwidth: Pace
  private readonly owners = new Uint16Array(SLOT_COUNT)
  private readonly selected: number[]
  private readonly usable = new Set([0])
  /** A cluster of Holdfast has each database other than 0 on one shard. That of Valkey spreads them all. */
  private keepsDatabasesWhole = false
  private paidBytes = 0
  private commands = 0
  private sentBytes = 0

  constructor(shards: readonly Shard[], sessions: readonly Session[], bandwidth: Pace) {
    this.shards = shards
    this.sessions = sessions
    this.bandwidth = bandwidth
    this.isCluster = shards[0]!.slots !== null
    this.where = `${this.isCluster ? 'the cluster of ' : ''}${sessions[0]!.where}`
    this.selected = sessions.map(() => 0)
    for (const [at, { slots }] of shards.entries()) for (const slot of slots ?? []) this.owners[slot] = at
  }

  get now(): number {
    return wallMs() + this.aheadMs
  }

  get traffic(): { commands: number; sentBytes: number; receivedBytes: number } {
    return { commands: this.commands, sentBytes: this.sentBytes, receivedBytes: this.paidBytes }
  }

  /** Before any request in a database other than 0. Without INFO, the shards that lack one tell by MOVED. */
  async locateDatabases(): Promise<void> {
    if (!this.isCluster) return
    await this.askAll('CLIENT', 'CAPA', 'databases')
    this.keepsDatabasesWhole = (await this.infos('server')).some(({ isOurs }) => isOurs)
    for (const session of this.keepsDatabasesWhole ? [] : this.sessions) {
      const there = new Pipeline().add(['SELECT', '1']).add(['SCAN', '0', 'COUNT', '1']).add(['SELECT', '0'])
      if (errorIn((await session.exchange(there))[1])?.startsWith('MOVED ')) this.keepsDatabasesWhole = true
    }
  }

  async examine(): Promise<void> {
    const key = randomUUID()
    const refusal = async (...words: string[]) =>
      errorIn(await this.probe(this.shardOf(0, key), ...words)) ?? ''
    const allows = async (...words: string[]) => /^$|^NOPERM.* access /.test(await refusal(...words))
    this.can.dump = await allows('DUMP', key)
    this.can.measure = await allows('MEMORY', 'USAGE', key)
    this.can.tellExpiryTime = await allows('PEXPIRETIME', key)
    this.can.expireFields = !isLacking(await refusal('HPEXPIRETIME', key))
    this.can.expireMembers = !isLacking(await refusal('SPEXPIRETIME', key))
    this.can.bless = !isLacking(await refusal('BLESS', 'GET', key))
    const before = wallMs()
    const { redisVersion, timeMs } = (await this.infos('server'))[0]!
    this.major = Number.parseInt(String(redisVersion ?? pairsIn(await this.probe(0, 'HELLO')).version), 10)
    const [seconds, micros] = Number.isNaN(timeMs) ? listIn(await this.probe(0, 'TIME')) : []
    const ms = Math.floor(timeMs || 1000 * Number(seconds) + Number(micros) / 1000)
    // The least difference that explains the answer, however late that came.
    this.aheadMs = ms - Math.min(Math.max(ms, before), wallMs()) || 0
  }

  shardOf(db: number, key: string): number {
    if (this.sessions.length === 1) return 0
    return this.owners[db !== 0 && this.keepsDatabasesWhole ? slotOfDatabase(db) : slotOfName(key)]!
  }

  /** Those that may have keys of a database. */
  shardsOf(db: number): number[] {
    return db !== 0 && this.keepsDatabasesWhole ? [this.shardOf(db, '')] : [...this.sessions.keys()]
  }

  async exchange(shard: number, db: number, requests: Pipeline, room?: number): Promise<Value[]> {
    // Requests behind a SELECT that fails would run in another database.
    if (!this.usable.has(db)) await this.expectDatabase(db)
    const session = this.sessions[shard]!
    const selecting =
      this.selected[shard] === db ? ['OK'] : session.exchange(new Pipeline().add(['SELECT', `${db}`]))
    this.selected[shard] = db
    this.commands += requests.count
    this.sentBytes += requests.length
    const [[selected], replies] = await Promise.all([selecting, session.exchange(requests, room)])
    for (const reply of replies) this.expectCalm(session, errorIn(reply))
    if (selected !== 'OK') throw new Disturbed(`${session.where} refused database ${db}.`)
    const unpaid = this.sessions.reduce((sum, each) => sum + each.receivedBytes, -this.paidBytes)
    this.paidBytes += unpaid
    await this.bandwidth.spend(unpaid)
    return replies
  }

  async ask(shard: number, db: number, ...words: string[]): Promise<Value> {
    return (await this.exchange(shard, db, new Pipeline().add(words)))[0]!
  }

  /** Asks again after an error that may pass. */
  async probe(shard: number, ...words: string[]): Promise<Value> {
    for (let tries = 1; ; tries++) {
      const reply = await this.ask(shard, 0, ...words)
      const error = errorIn(reply)
      if (error === null || tries === PROBE.tries) return reply
      if (isLasting(error) || error.includes('wrong number of arg')) return reply
      await sleep(PROBE.pauseMs)
    }
  }

  askAll(...words: string[]): Promise<Value[]> {
    return Promise.all(this.sessions.map((_, shard) => this.probe(shard, ...words)))
  }

  /** The reply to a command for each key. */
  askEach(db: number, command: readonly string[], keys: readonly string[], room?: number): Promise<Value[]> {
    const words = [...command, '']
    const batch = new Batch(this, db)
    for (const key of keys) {
      words[command.length] = key
      batch.add(key, words)
    }
    return batch.send(room)
  }

  /** Empty if INFO is refused. */
  async info(shard: number, ...section: string[]): Promise<Info> {
    const text = await this.probe(shard, 'INFO', ...section)
    return readInfo(typeof text === 'string' ? text : '')
  }

  infos(...section: string[]): Promise<Info[]> {
    return Promise.all(this.sessions.map((_, shard) => this.info(shard, ...section)))
  }

  /** The databases of all shards that have keys; null if a shard does not tell. */
  async keyspace(): Promise<Info['databases'] | null> {
    const texts = await this.askAll('INFO', 'keyspace')
    if (!texts.every(text => /^(# Keyspace|db\d+:)/m.test(String(text)))) return null
    return texts.flatMap(text => readInfo(String(text)).databases)
  }

  /** In these databases; NaN if it does not tell. */
  async keyCount(dbs: readonly number[]): Promise<number> {
    const lines = (await this.keyspace()) ?? []
    let sum = lines.reduce((sum, { db, keys }) => sum + (dbs.includes(db) ? keys : 0), 0)
    for (const db of lines.length > 0 ? [] : dbs)
      for (const shard of this.shardsOf(db)) sum += Number(await this.ask(shard, db, 'DBSIZE'))
    return sum
  }

  /** Those that may have keys. */
  async databases(): Promise<number[]> {
    const lines = await this.keyspace()
    const found = new Set(lines?.map(({ db }) => db))
    if (found.size > 0) return [...found].sort((a, b) => a - b)
    for (let db = 0; db < DATABASES_MAX; db++) {
      const error = await this.whyNotDatabase(db)
      if (error !== null) {
        if (lines !== null || isLacking(error) || NO_DATABASE.test(error)) break
        throw new Mistake(
          `${this.where} refuses INFO and SELECT (${brief(error)}), so its databases are unknown; ` +
            'a source URL that ends in /0 copies only database 0.',
        )
      }
      for (const shard of this.shardsOf(db)) if ((await this.ask(shard, db, 'DBSIZE')) !== '0') found.add(db)
    }
    return [...found]
  }

  async expectInPlace(finder: ShardFinder): Promise<void> {
    const moved = await attempt(finder.haveMoved(this.shards, this.sessions[0]!))
    if (moved instanceof Mistake) throw new Disturbed(moved.message)
    if (moved) throw new Disturbed(`The keys of ${this.where} have moved to another server.`)
  }

  async expectDatabase(db: number): Promise<void> {
    const error = await this.whyNotDatabase(db)
    if (error === null) return
    const remedy = 'a source URL that ends in /0 copies only database 0'
    throw new Mistake(`Database ${db} is refused by ${this.where} (${brief(error)}); ${remedy}.`)
  }

  async whyNotDatabase(db: number): Promise<string | null> {
    if (this.usable.has(db)) return null
    for (const shard of this.shardsOf(db)) {
      const there = new Pipeline().add(['SELECT', String(db)]).add(['SELECT', '0'])
      const error = errorIn((await this.exchange(shard, 0, there))[0])
      if (error !== null) return error
    }
    this.usable.add(db)
    return null
  }

  /** Whether a hash may have fields that expire. */
  async hasTimedFields(db: number): Promise<boolean> {
    if (!this.can.expireFields) return false
    const hasNone = ({ databases }: Info): boolean =>
      databases.some(each => each.db === db && each.withExpiringFields === 0)
    return !(await Promise.all(this.shardsOf(db).map(shard => this.info(shard, 'keyspace')))).every(hasNone)
  }

  /** Whether a key may have the mark of BLESS. */
  async hasBlessedKeys(): Promise<boolean> {
    return this.can.bless && (await this.infos()).some(({ blessedKeys }) => blessedKeys !== 0)
  }

  get expiryCommand(): string {
    return this.can.tellExpiryTime ? 'PEXPIRETIME' : 'PTTL'
  }

  /** The reply to `expiryCommand` as that of PEXPIRETIME. */
  expiryIn(reply: string): string {
    return this.can.tellExpiryTime || reply[0] === '-' ? reply : String(BigInt(reply) + BigInt(this.now))
  }

  async *scan(dbs: readonly number[], count: number): AsyncGenerator<[db: number, keys: string[]]> {
    for (const db of dbs)
      for (const shard of this.shardsOf(db)) {
        const { where } = this.sessions[shard]!
        let cursor = '0'
        do {
          const reply = await this.ask(shard, db, 'SCAN', cursor, 'COUNT', String(count))
          if (!Array.isArray(reply))
            throw new Mistake(sentence(`${where} refused SCAN: ${brief(errorIn(reply) ?? '')}`))
          cursor = reply[0] as string
          yield [db, listIn(reply[1])]
        } while (cursor !== '0')
      }
  }

  private expectCalm({ where }: Session, error: string | null): void {
    if (error !== null && PASSING.test(error)) throw new Disturbed(sentence(`${where} answered ${error}`))
  }
}

/** Requests for keys of one database. Their replies come in the order in which they were added. */
export class Batch {
  /** The key of each request. */
  readonly keys: string[] = []
  private readonly side: Side
  readonly db: number
  private readonly parts: { readonly requests: Pipeline; readonly places: number[] }[]

  constructor(side: Side, db: number) {
    this.side = side
    this.db = db
    this.parts = side.sessions.map(() => ({ requests: new Pipeline(), places: [] }))
  }

  get bytes(): number {
    return this.parts.reduce((sum, { requests }) => sum + requests.length, 0)
  }

  add(key: string, words: readonly string[]): void {
    const { requests, places } = this.parts[this.side.shardOf(this.db, key)]!
    requests.add(words)
    places.push(this.keys.push(key) - 1)
  }

  async send(room?: number): Promise<Value[]> {
    const all = new Array<Value>(this.keys.length)
    const sending = this.parts.map(async ({ requests, places }, shard) => {
      if (places.length === 0) return
      const replies = await this.side.exchange(shard, this.db, requests, room)
      for (let at = 0; at < places.length; at++) all[places[at]!] = replies[at]!
    })
    await Promise.all(sending)
    return all
  }
}
