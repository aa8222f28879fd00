// A cluster of three shards with three nodes each. As a deployment it is the shard of the lab's list.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { readTarget } from '../../cli/core/connect/target.ts'
import { Connections } from '../../cli/core/deployment/connections.ts'
import { Operation } from '../../cli/core/operation/operation.ts'
import { create } from '../../cli/jobs/cluster/grow.ts'
import { clusterProblems } from '../../cli/jobs/cluster/problems.ts'
import { SLOT_COUNT, slotOfName } from '../../shared/bytes/key-slot.ts'
import { Daemon } from './appliance/daemon.ts'
import { now, until } from './clock.ts'
import { type Deployment, expectRunning, findPrimary, type Settings } from './deployment.ts'
import { listKey } from './history.ts'
import type { Network } from './network.ts'
import type { System } from './systems.ts'

/** Their slots are in the first, second and third shard. */
const keys = ['b', 'c', 'a']
const askEveryMs = 2
const patienceMs = 60_000

const addressOf = ({ host, port }: Daemon) => ({ host: host.address, port })

export class LabCluster implements Deployment {
  readonly system: System
  readonly servers: Daemon[]
  readonly allServers: Daemon[]
  readonly sentinels = []
  primary: Daemon
  readonly shards: Daemon[][]
  private readonly live: Operation
  private kills = 0

  private constructor(system: System, shards: Daemon[][]) {
    const seeds = shards.flat().map(({ host, port }) => `${host.address}:${port}`)
    const slot = slotOfName(listKey)
    this.system = system
    this.servers = shards[Math.floor((slot * shards.length) / SLOT_COUNT)]!
    this.allServers = shards.flat()
    this.primary = this.servers[0]!
    this.shards = shards
    this.live = new Operation(
      new Connections(readTarget(seeds.join(), { timeout: patienceMs / 1000 }, 'server'), { insists: true }),
      {},
    )
  }

  /** @param hostCount with 3, each host has one node of every shard */
  static async start(system: System, network: Network, settings: Settings, hostCount: 3 | 9) {
    const { directory, downAfterMs, directives, diskLibrary } = settings
    const hosts = await Promise.all(Array.from({ length: hostCount }, () => network.addHost()))
    const config = [
      'cluster-enabled yes',
      `cluster-node-timeout ${2 * downAfterMs}`,
      'cluster-allow-replica-migration no',
      'repl-diskless-sync-delay 0',
      ...system.directives,
      ...directives,
    ]
    const shards = keys.map((_, shard) =>
      [0, 1, 2].map(at => {
        const path = join(directory, `node-${shard + 1}-${at + 1}`)
        const host = hosts[(3 * shard + ((shard + at) % 3)) % hostCount]!
        return new Daemon(host, 7001 + shard, system.server, path, config, diskLibrary)
      }),
    )
    for (const node of shards.flat()) node.start()
    for (const node of shards.flat()) await untilAnswers(node)
    const cluster = new LabCluster(system, shards)
    await create(
      cluster.live,
      shards.map(nodes => nodes.map(addressOf)),
    )
    return cluster
  }

  async defect(): Promise<string | undefined> {
    expectRunning(this.allServers)
    const primary = await findPrimary(this)
    if (typeof primary === 'string') return primary
    this.primary = primary
    for (const { connection, host } of this.allServers) {
      const lines = String(await connection.ask('CLUSTER', 'NODES'))
        .trim()
        .split('\n')
      const wrong = lines.find(line => {
        const [, address = '', flags = ''] = line.split(' ')
        const server = this.servers.find(({ host }) => address.startsWith(`${host.address}:`))
        const role = server === undefined ? 'master|slave' : server === primary ? 'master' : 'slave'
        return !new RegExp(`^(myself,)?(${role})$`).test(flags)
      })
      if (wrong !== undefined) return `${host.address} sees '${wrong}'`
    }
    return undefined
  }

  handOver(): Promise<unknown> {
    return failOver(this)
  }

  /** Kills the primary of the next shard, and returns the ms until a replica of it acknowledges a write. */
  async killPrimary(): Promise<number> {
    const shard = this.kills++ % keys.length
    await until(
      async () =>
        clusterProblems(await this.live.cluster()).find(({ code }) => code !== 'primaries-gathered')?.message,
    )
    const write = (node: Daemon) => node.connection.ask('SET', keys[shard]!, this.kills)
    const nodes = this.shards[shard]!
    let replies: unknown[] = []
    // It also opens the connections.
    await until(async () => {
      replies = await Promise.all(nodes.map(write))
      return replies.includes('OK') ? undefined : `shard ${shard + 1} takes no writes: ${replies}`
    })
    const primary = nodes[replies.indexOf('OK')]!
    // Heartbeats come once a second, and the kill must not keep step with them.
    await sleep(1000 + 1000 * Math.random())
    const killedAt = now()
    const killed = primary.kill()
    let writtenAt: number | undefined
    const ask = async (node: Daemon): Promise<void> => {
      while (writtenAt === undefined && now() - killedAt < patienceMs) {
        if ((await write(node)) === 'OK') writtenAt ??= now()
        else await sleep(askEveryMs)
      }
    }
    await Promise.all([killed, ...nodes.filter(node => node !== primary).map(ask)])
    if (writtenAt === undefined)
      throw new Error(`shard ${shard + 1} took no write within a minute of the kill`)
    primary.start()
    await untilAnswers(primary)
    await until(async () => clusterProblems(await this.live.cluster())[0]?.message)
    return writtenAt - killedAt
  }
}

export function failOver({ primary, servers }: Deployment): Promise<unknown> {
  const replicas = servers.filter(server => server !== primary)
  return replicas[Math.floor(Math.random() * replicas.length)]!.connection.ask('CLUSTER', 'FAILOVER')
}

export function untilAnswers(node: Daemon): Promise<void> {
  return until(async () => {
    const reply = await node.connection.ask('PING')
    return reply === 'PONG' ? undefined : `${node.host.address}:${node.port} does not answer: ${reply}`
  })
}
