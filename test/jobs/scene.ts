/* What the judge knows without asking a tool: the hosts that it has set up, and all that its jobs have changed. */
import { join } from 'node:path'
import { demand, Violation } from '../simulation/checkers/violation.ts'
import { SeededRandom } from '../simulation/world/random.ts'
import { Connection } from './connection.ts'
import type { Plan, Variant } from './plan.ts'
import { type Host, type Kind, portOf, type Testbed, type Unit } from './testbed.ts'
import { ClusterWriter, Writer } from './writer.ts'

export interface Site {
  /** The directory of `holdfast init`. */
  readonly output: string
  hosts: Host[]
  /** Hosts of applications, which have only a proxy. */
  readonly applications: Host[]
  /** What `init` gets with `--set`. */
  readonly directives: Map<string, string>
}

export interface Member {
  readonly host: Host
  readonly unit: Unit
  readonly address: string
}

export type Info = Record<string, string | undefined>

const BRISK_FOR_MS = 250

export class Scene {
  readonly bed: Testbed
  /** Jobs change its number of shards. */
  variant: Variant
  readonly random: SeededRandom
  active!: Site
  standby: Site | null = null
  /** Hosts without power, or cut off. */
  readonly lost = new Set<Host>()
  /** The commands that the servers lack. */
  renamed: readonly string[]
  password = ''
  /** In an unfinished rotation, the other valid password. */
  formerPassword: string | null = null
  quorumWrites = 'durable'
  /** Whether the operator gives `init` that mode too. */
  tellsMode = false
  /** The passwords of users, and the logins that must fail. */
  readonly users = new Map<string, string>()
  readonly revoked: [user: string, password: string][] = []
  /** Fields of INFO that every server must show. */
  readonly settings = new Map<string, string>()
  /** Keys besides those of the writers; null for one that must not exist. */
  readonly strings = new Map<string, string | null>()
  readonly writers: Writer[] = []
  writersRest = false
  mayLoseWrites = false
  briskUntil = 0
  /** The periods in which something was really wrong, so that an alarm is due. */
  readonly troubles: { from: number; to: number }[] = []
  private names = 0

  constructor(bed: Testbed, { seed, variant }: Plan) {
    this.bed = bed
    this.variant = variant
    this.renamed = variant.renamed
    this.random = new SeededRandom(seed)
  }

  get sites(): Site[] {
    return this.standby === null ? [this.active] : [this.active, this.standby]
  }

  newName(prefix: string): string {
    return `${prefix}-${++this.names}`
  }

  members(site: Site, kind?: Kind): Member[] {
    return [...site.hosts, ...site.applications].flatMap(host =>
      host.units
        .filter(unit => unit.kind === (kind ?? unit.kind))
        .map(unit => ({ host, unit, address: `${host.name}:${portOf(unit)}` })),
    )
  }

  /** Those of both sites that can be asked. */
  reachable(kind: Kind, sites = this.sites): Member[] {
    return sites.flatMap(site => this.members(site, kind)).filter(member => this.isUp(member))
  }

  isUp({ host, unit }: Member): boolean {
    return unit.isRunning && !this.lost.has(host)
  }

  connect({ host, unit }: Member): Connection {
    const ca = this.variant.tls ? join(this.active.output, 'ca.crt') : null
    return new Connection(this.bed, host, portOf(unit), ca)
  }

  /** The replies on a new connection, after its login. */
  async ask(member: Member, ...requests: string[][]): Promise<unknown[]> {
    const connection = this.connect(member)
    const replies = await connection.ask([['AUTH', this.password], ...requests])
    connection.close()
    return replies.slice(1)
  }

  async info(member: Member, ...sections: string[]): Promise<Info> {
    const [text] = await this.ask(member, ['INFO', ...sections])
    return Object.fromEntries(`${text}`.matchAll(/^(\w+):(.*)/gm).map(([, name, value]) => [name, value]))
  }

  /** The servers of the active site that say so themselves: one for each shard. */
  async primaries(): Promise<Member[]> {
    let found: Member[]
    await this.until('one primary', async () => {
      found = []
      for (const server of this.reachable('server', [this.active]))
        if ((await this.info(server, 'replication')).role === 'master') found.push(server)
      return found.length === (this.variant.shards || 1) ? null : `there are ${found.length} primaries`
    })
    return found
  }

  async primary(): Promise<Member> {
    return this.random.pick(await this.primaries())
  }

  /** A host of the site; that of the primary more often than the others. */
  async someHost(site: Site): Promise<Host> {
    const isPrimary = site === this.active && this.random.chance(0.4)
    return isPrimary ? (await this.primary()).host : this.random.pick(site.hosts)
  }

  /** Sends a request as an application does: to a proxy. */
  async request(...words: string[]): Promise<unknown> {
    const [reply] = await this.ask(this.reachable('proxy', [this.active])[0], words)
    demand(!(reply instanceof Error), 'writers', () => `${words.join(' ')}: ${reply}`)
    return reply
  }

  /** Breaks the rule unless `lack` returns null in time. */
  async until(
    rule: string,
    lack: () => Promise<string | null> | string | null,
    withinMs = 60_000,
  ): Promise<void> {
    const start = this.bed.nowMs()
    for (let lacking = await lack(); lacking !== null; lacking = await lack()) {
      const waitedMs = this.bed.nowMs() - start
      if (waitedMs >= withinMs) throw new Violation(rule, `after ${withinMs / 1000} s, ${lacking}`)
      await this.bed.sleep(200 + waitedMs / 4)
    }
  }

  startWriter(host: Host): void {
    const proxy = this.reachable('proxy').find(each => each.host === host)
    this.writers.push(new Writer(this, proxy))
    this.writers.at(-1).wake()
  }

  startClusterWriter(): void {
    this.writers.push(new ClusterWriter(this, this.reachable('server')[0]))
    this.writers.at(-1).wake()
  }

  retireWriter(host: Host): void {
    for (const writer of this.writers) if (writer.host === host) writer.retire()
  }

  /** Something is about to happen, which should meet writes in flight. */
  stir(): void {
    this.briskUntil = this.bed.nowMs() + BRISK_FOR_MS
    for (const writer of this.writers) writer.wake()
  }

  /** Their connections stay open. */
  async withoutWriters(work: () => Promise<void>): Promise<void> {
    this.writersRest = true
    await this.until('writers', () =>
      this.writers.some(each => each.isWaiting) ? 'a write still waits' : null,
    )
    await work()
    this.writersRest = false
  }
}
