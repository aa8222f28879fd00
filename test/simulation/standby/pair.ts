/* Two sites of three real servers each, without sentinels, for scenarios that are written step by step. */
import { Trio } from '../quorum/trio.ts'
import type { Machine } from '../world/machine.ts'

export class Pair extends Trio {
  readonly east: Machine[]
  readonly west: Machine[]
  private readonly configs = new Map<Machine, string>()

  /** Both are founded, and know nothing of each other. */
  constructor(config = 'quorum-writes receipt') {
    super('', 0)
    this.east = this.found('east', 0, config)
    this.west = this.found('west', 1, config)
  }

  /** West is the standby of east, which has the key `k`. */
  static joined(config?: string): Pair {
    const it = new Pair(config)
    it.demand(it.east[0], 'SET k first')
    it.insist(it.east[0], it.joining())
    it.untilFollowing(it.west)
    return it
  }

  private found(id: string, net: number, config: string): Machine[] {
    const servers = [1, 2, 3].map(n => {
      const role = n === 1 ? '' : `replicaof 10.${net}.1.1 6379\n`
      const text = `appendonly yes\ndeployment-id ${id}\n${config}\n${role}`
      const server = this.world.boot(`10.${net}.1.${n}`, text)
      this.configs.set(server, text)
      return server
    })
    this.servers.push(...servers)
    this.insist(servers[0], this.founding(servers))
    this.world.run(1000)
    return servers
  }

  joining(standby = this.west): string {
    return `SITE JOIN ${JSON.stringify(standby[0].node.deployment.record)}`
  }

  override wipe(server: Machine): void {
    server.replaceDisk(this.configs.get(server))
  }

  /** A field of INFO, without `site_`. */
  site(server: Machine, name: string): string | undefined {
    return this.ask(server, 'INFO replication')?.split(`\nsite_${name}:`)[1]?.split('\r')[0]
  }

  roles(servers: Machine[]): string {
    return [...new Set(servers.map(each => this.site(each, 'role')))].join()
  }

  eventually(holds: () => unknown, what = String(holds)): void {
    for (let ms = 0; !holds(); ms += 20) {
      if (ms > 20_000) throw new Error(`never: ${what}\n${this.world.trace.slice(-60).join('\n')}`)
      this.world.run(20)
    }
  }

  /** Repeats a request for as long as the reply says so. */
  insist(server: Machine, line: string): void {
    let reply = ''
    this.eventually(() => !/^-(TRYAGAIN|LOADING)/.test((reply = this.ask(server, line))), line)
    if (reply !== '+OK') throw new Error(`${server.host} ${line}: ${reply}`)
  }

  /** Waits until one of these is the active primary, and serves. */
  primary(servers = this.servers): Machine {
    const serves = ({ isReady, node }: Machine) =>
      isReady && node.pairing.site?.leads && !node.pairing.site.hold
    this.eventually(() => servers.some(serves), 'a primary')
    return servers.find(serves)
  }

  untilFollowing(servers: Machine[]): void {
    const follows = ({ isReady, node }: Machine) =>
      isReady && node.pairing.site?.stream && !node.pairing.site.refusal && node.replication.linkUp()
    this.eventually(() => servers.every(follows), 'a standby that follows')
    this.world.run(300)
  }

  order(server: Machine, verb: 'SWITCH' | 'PROMOTE', more = ''): void {
    this.insist(server, `SITE ${verb} ${this.site(server, 'epoch')}${more}`)
  }

  /** Cuts these off from the other servers, with all that is under way. */
  sever(...side: Machine[]): void {
    this.isolate(...side)
    for (const server of side) this.reset(server)
  }

  get fullSyncs(): number {
    return this.world.trace.filter(line => line.includes('Full resync requested')).length
  }
}
