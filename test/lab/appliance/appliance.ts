// Three hosts with a server and a sentinel each, and the condition under which they count as healthy.

import { join } from 'node:path'
import { type Founder, foundRecord } from '../../support/record.ts'
import { until } from '../clock.ts'
import { type Deployment, expectRunning, findPrimary, type Settings } from '../deployment.ts'
import type { Host, Network } from '../network.ts'
import type { System } from '../systems.ts'
import { fields } from './connection.ts'
import { Daemon } from './daemon.ts'

const masterName = 'mymaster'
/** The ports of `holdfast up`, which the examples in docs/migration.md use. */
const serverPort = 6379
const firstSentinelPort = 26379

function founderOf({ connection, host, port }: Daemon): Founder {
  return { host: host.address, port, ask: (...request) => connection.ask(...request) }
}

export class Appliance implements Deployment {
  readonly system: System
  readonly servers: Daemon[]
  readonly sentinels: Daemon[]
  readonly allServers: Daemon[]
  primary: Daemon

  private constructor(system: System, hosts: readonly Host[], settings: Settings) {
    const { directory, downAfterMs, directives, diskLibrary } = settings
    const first = `${hosts[0]!.address} ${serverPort}`
    const config = ['repl-diskless-sync-delay 0', ...system.directives, ...directives]
    this.system = system
    this.servers = hosts.map((host, at) => {
      const lines = at === 0 ? config : [...config, `replicaof ${first}`]
      const path = join(directory, `server-${at + 1}`)
      return new Daemon(host, serverPort, system.server, path, lines, diskLibrary)
    })
    this.allServers = this.servers
    this.sentinels = hosts.map(
      (host, at) =>
        new Daemon(host, firstSentinelPort + at, system.sentinel, join(directory, `sentinel-${at + 1}`), [
          `sentinel monitor ${masterName} ${first} 2`,
          `sentinel down-after-milliseconds ${masterName} ${downAfterMs}`,
          `sentinel failover-timeout ${masterName} 10000`,
          ...(system.quorum ? [`sentinel deployment-id ${masterName} lab`] : []),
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
    if (system.quorum) await foundRecord(appliance.servers.map(founderOf), appliance.sentinels.map(founderOf))
    await until(() => appliance.defect())
    return appliance
  }

  async defect(): Promise<string | undefined> {
    expectRunning([...this.servers, ...this.sentinels])
    const primary = await findPrimary(this)
    if (typeof primary === 'string') return primary
    this.primary = primary
    return this.defectOfSentinels()
  }

  handOver(): Promise<unknown> {
    const { connection } = this.sentinels[Math.floor(Math.random() * this.sentinels.length)]!
    return connection.ask('SENTINEL', 'FAILOVER', masterName, ...this.system.handover)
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
