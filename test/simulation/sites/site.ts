/* Numbered hosts, each with a real server, sentinel and proxy, with files like those of `holdfast init`. */
import { ReplyParser } from '../../../shared/resp/reply-parser.ts'
import { VirtualClient } from '../world/client.ts'
import type { Host } from '../world/host.ts'
import { Machine } from '../world/machine.ts'
import { ProxyMachine } from '../world/proxy-machine.ts'
import { SENTINEL_PORT, SentinelMachine } from '../world/sentinel-machine.ts'
import { World } from '../world/world.ts'

const portOf = (host: Host): number => (host instanceof SentinelMachine ? SENTINEL_PORT : 6379)

function mapOf(words: string[]): Record<string, string> {
  return Object.fromEntries(words.flatMap((word, i) => (i % 2 === 0 ? [[word, words[i + 1]]] : [])))
}

export class Site {
  readonly world: World
  readonly servers: Machine[] = []
  readonly sentinels: SentinelMachine[] = []
  readonly proxies: ProxyMachine[] = []
  private readonly mode: string
  private readonly id: string
  private readonly net: number

  /** @param id '' for none */
  constructor(mode = 'receipt', id = 'one', beside?: Site) {
    this.world = beside?.world ?? new World(Number(process.env.HOLDFAST_SEED ?? 1))
    this.mode = mode
    this.id = id
    this.net = beside === undefined ? 0 : 1
  }

  /** Starts hosts 1 to 3. */
  start(): this {
    for (const n of [1, 2, 3]) this.install(n, [1, 2, 3])
    this.world.run(1500)
    return this
  }

  found(members = this.entries([1, 2, 3]), generation = 1): this {
    const record = JSON.stringify({ id: this.id, generation, version: 1, members })
    this.until(() => this.ask(this.servers[1], `DEPLOYMENT FOUND ${record}`) === 'OK')
    this.world.run(1500)
    return this
  }

  /** Starts a host with empty disks. Its files name `hosts`, the first as the primary. */
  install(n: number, hosts: number[]): void {
    const { world, id } = this
    const at = (kind: number, host: number): string => `10.${this.net}.${kind}.${host}`
    const primary = `${at(1, hosts[0])} 6379`
    const identity = `deployment-id "${id}"`
    const server = [
      identity,
      `quorum-writes ${this.mode}`,
      'quorum-lease 300',
      'appendonly yes',
      'repl-diskless-sync-delay 0',
      'shutdown-on-sigterm failover',
      n === hosts[0] ? '' : `replicaof ${primary}`,
    ]
    const sentinel = [
      `monitor m ${primary} ${(hosts.length >> 1) + 1}`,
      `deployment-id m "${id}"`,
      'down-after-milliseconds m 500',
      'failover-timeout m 2000',
    ]
    this.servers[n] = new Machine(world, at(1, n), `${server.join('\n')}\n`)
    this.sentinels[n] = new SentinelMachine(
      world,
      at(2, n),
      sentinel.map(line => `sentinel ${line}\n`).join(''),
    )
    this.sentinels[n].periods = { publish: 500, info: 2000, tiltPeriod: 300 }
    this.proxies[n] = new ProxyMachine(
      world,
      at(3, n),
      hosts.map(each => ({ host: at(2, each) })),
      identity,
    )
    this.boot(n)
  }

  host(n: number): Host[] {
    return [this.servers[n], this.sentinels[n], this.proxies[n]]
  }

  boot(...hosts: number[]): void {
    for (const each of hosts.flatMap(n => this.host(n))) each.boot()
  }

  lose(...hosts: number[]): void {
    for (const each of hosts.flatMap(n => this.host(n))) each.losePower()
  }

  entries(hosts: number[]) {
    return hosts.flatMap(n => [
      {
        kind: 'server',
        host: this.servers[n].host,
        port: 6379,
        role: 'voter',
        id: this.servers[n].node.quorum.memberId,
      },
      { kind: 'sentinel', host: this.sentinels[n].host, port: SENTINEL_PORT, id: this.sentinels[n].myid },
      { kind: 'proxy', host: this.proxies[n].host, port: 6379 },
    ])
  }

  /** The number of the host with the latest confirmed record. */
  get primary(): number {
    const versions = Array.from(this.servers, each =>
      each?.isReady && each.node.deployment.state === 'confirmed' ? each.node.deployment.record.version : 0,
    )
    return versions.indexOf(Math.max(...versions))
  }

  /** Writes the next version of the record, as soon as a primary takes it. */
  change(edit: (members) => object[]): void {
    this.until(() => {
      const server = this.servers[this.primary]
      const record = server?.node.deployment.record
      const next = record && { ...record, version: record.version + 1, members: edit(record.members) }
      return next && this.ask(server, `DEPLOYMENT SET ${JSON.stringify(next)}`) === 'OK'
    })
    this.world.run(1200)
  }

  mark(hosts: Host[], fields: object): void {
    this.change(all =>
      all.map(each => (hosts.some(({ host }) => host === each.host) ? { ...each, ...fields } : each)),
    )
  }

  /** Only the record tells anybody of the new host. */
  add(n: number): void {
    this.change(all => [
      ...all,
      ...this.entries([n]).map(each => ({ ...each, role: each.role && 'learner' })),
    ])
    this.mark([this.servers[n]], { role: 'voter' })
  }

  remove(n: number): void {
    this.change(all => all.filter(each => !this.host(n).some(({ host }) => host === each.host)))
  }

  /** The old host dies first. The files of the new one name only itself. */
  replace(old: number, fresh: number): void {
    this.lose(old)
    this.install(fresh, [fresh, fresh, fresh])
    this.add(fresh)
    this.remove(old)
  }

  until(holds: () => boolean): void {
    for (let n = 0; n < 150; n++) {
      if (holds()) return
      this.world.run(100)
    }
    throw new Error(`never: ${holds}\n${this.world.trace.slice(-40).join('\n')}`)
  }

  /** Undefined if the connection closes. */
  ask(to: Host, line: string) {
    const client = new VirtualClient(this.world, to.host, portOf(to))
    const text = client.ask(line)
    const replies = []
    client.close()
    if (text !== null)
      new ReplyParser({ replyBytes: 1 << 20 }, reply => replies.push(reply)).feed(
        Buffer.from(`${text}\r\n`),
        text.length + 2,
      )
    return replies[0]
  }

  master(n: number): Record<string, string> {
    return mapOf(this.ask(this.sentinels[n], 'SENTINEL MASTER m'))
  }

  rows(n: number, what: 'SENTINELS' | 'REPLICAS' | 'PROXIES'): Record<string, string>[] {
    return this.ask(this.sentinels[n], `SENTINEL ${what} m`).map(mapOf)
  }

  /** The hosts of that list: by their numbers, or by address if they are of another site. */
  known(n: number, what: 'SENTINELS' | 'REPLICAS'): string {
    return this.rows(n, what)
      .map(({ ip }) => (ip.startsWith(`10.${this.net}.`) ? ip.split('.')[3] : ip))
      .sort()
      .join()
  }
}
