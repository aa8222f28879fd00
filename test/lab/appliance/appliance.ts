// Three hosts with a server and a sentinel each, and the condition under which they count as healthy.
import { join } from 'node:path'
import { until } from '../clock.ts'
import type { Host, Network } from '../network.ts'
import type { System } from '../systems.ts'
import { fields } from './connection.ts'
import { Daemon } from './daemon.ts'

export const masterName = 'mymaster'
/** The ports of `holdfast up`, which the examples in docs/applications.md use. */
const serverPort = 6379
const firstSentinelPort = 26379

export interface Settings {
  /** For configuration files, data, logs and journals. */
  directory: string
  downAfterMs: number
  /** Further lines for every server. */
  directives: readonly string[]
}

export class Appliance {
  readonly system: System
  readonly servers: Daemon[]
  readonly sentinels: Daemon[]
  /** The primary when the appliance was last found healthy. */
  primary: Daemon

  private constructor(system: System, hosts: readonly Host[], settings: Settings) {
    const { directory, downAfterMs, directives } = settings
    const first = `${hosts[0]!.address} ${serverPort}`
    const config = ['save ""', 'repl-diskless-sync-delay 0', ...system.directives, ...directives]
    this.system = system
    this.servers = hosts.map((host, at) => {
      const lines = at === 0 ? config : [...config, `replicaof ${first}`]
      return new Daemon(host, serverPort, system.server, join(directory, `server-${at + 1}`), lines)
    })
    this.sentinels = hosts.map(
      (host, at) =>
        new Daemon(host, firstSentinelPort + at, system.sentinel, join(directory, `sentinel-${at + 1}`), [
          `sentinel monitor ${masterName} ${first} 2`,
          `sentinel down-after-milliseconds ${masterName} ${downAfterMs}`,
          `sentinel failover-timeout ${masterName} 10000`,
        ]),
    )
    this.primary = this.servers[0]!
  }

  static async start(system: System, network: Network, settings: Settings): Promise<Appliance> {
    const hosts = await Promise.all([network.addHost(), network.addHost(), network.addHost()])
    const appliance = new Appliance(system, hosts, settings)
    for (const server of appliance.servers) server.start()
    // Otherwise the sentinels learn of the replicas only with their second INFO, after 10 s.
    await until(async () => {
      expectRunning(appliance.servers)
      const { connected_slaves } = await appliance.primary.connection.info()
      return connected_slaves === '2' ? undefined : 'the replicas have not connected'
    })
    for (const sentinel of appliance.sentinels) sentinel.start()
    await until(() => appliance.defect())
    return appliance
  }

  /** Why the appliance is not healthy, or undefined. */
  async defect(): Promise<string | undefined> {
    expectRunning([...this.servers, ...this.sentinels])
    return (await this.defectOfServers()) ?? (await this.defectOfSentinels())
  }

  private async defectOfServers(): Promise<string | undefined> {
    const infos = await Promise.all(this.servers.map(server => server.connection.info()))
    const roles = infos.map(info => info.role ?? 'unknown')
    if (roles.toSorted().join() !== 'master,slave,slave') return `the servers' roles are ${roles.join(', ')}`
    this.primary = this.servers[roles.indexOf('master')]!
    for (const [at, info] of infos.entries()) {
      const leads = this.servers[at] === this.primary
      const wanted: Record<string, string> = leads
        ? { connected_slaves: '2', master_failover_state: 'no-failover' }
        : { master_host: this.primary.host.address, master_link_status: 'up' }
      if (this.system.quorum) {
        Object.assign(wanted, {
          quorum_state: leads ? 'leader' : 'follower',
          quorum_members: '3',
          quorum_intact: '1',
        })
      }
      const wrong = Object.keys(wanted).find(name => info[name] !== wanted[name])
      if (wrong !== undefined) return `server ${at + 1} has ${wrong}:${info[wrong]}`
    }
    return undefined
  }

  private async defectOfSentinels(): Promise<string | undefined> {
    const wanted = `${this.primary.host.address} master slave slave sentinel sentinel`
    for (const [at, { connection }] of this.sentinels.entries()) {
      const primary = fields(await connection.ask('SENTINEL', 'MASTER', masterName))
      const replicas = await connection.ask('SENTINEL', 'REPLICAS', masterName)
      const peers = await connection.ask('SENTINEL', 'SENTINELS', masterName)
      const others = [replicas, peers].flat().map(other => fields(other).flags)
      // A sentinel remembers a peer's last opinion for some seconds.
      const seen = [primary.ip, primary.flags, ...others].join(' ').replaceAll(',master_down', '')
      if (seen !== wanted) return `sentinel ${at + 1} sees '${seen}' instead of '${wanted}'`
    }
    return undefined
  }
}

function expectRunning(daemons: readonly Daemon[]): void {
  const ended = daemons.find(daemon => !daemon.isRunning)
  if (ended !== undefined) throw new Error(`the process at ${ended.host.address}:${ended.port} has exited`)
}
