// A cluster of three shards on three hosts, each with one node of every shard, and the kill of a primary.
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { create } from '../../cli/cluster/grow.ts'
import { LiveCluster } from '../../cli/cluster/live-cluster.ts'
import { clusterProblems } from '../../cli/cluster/problems.ts'
import { readTarget } from '../../cli/tools/connect/target.ts'
import { Daemon } from './appliance/daemon.ts'
import { now, until } from './clock.ts'
import type { Network } from './network.ts'
import type { System } from './systems.ts'

/** Their slots are in the first, second and third shard. */
const keys = ['b', 'c', 'a']
const askEveryMs = 2
const patienceMs = 60_000

const addressOf = ({ host, port }: Daemon) => ({ host: host.address, port })

export class LabCluster {
  private readonly shards: Daemon[][]
  private readonly live: LiveCluster
  private kills = 0

  private constructor(shards: Daemon[][]) {
    const seeds = shards.flat().map(({ host, port }) => `${host.address}:${port}`)
    this.shards = shards
    this.live = new LiveCluster(readTarget(seeds.join(), { timeout: patienceMs / 1000 }, 'server'))
  }

  static async start(system: System, network: Network, directory: string, nodeTimeoutMs: number) {
    const hosts = [await network.addHost(), await network.addHost(), await network.addHost()]
    const config = [
      'cluster-enabled yes',
      `cluster-node-timeout ${nodeTimeoutMs}`,
      'cluster-allow-replica-migration no',
      'repl-diskless-sync-delay 0',
      'appendonly yes',
      ...system.directives,
    ]
    const shards = keys.map((_, shard) =>
      hosts.map((_, at) => {
        const path = join(directory, `node-${shard + 1}-${at + 1}`)
        return new Daemon(hosts[(shard + at) % hosts.length]!, 7001 + shard, system.server, path, config)
      }),
    )
    for (const node of shards.flat()) node.start()
    for (const node of shards.flat()) await untilAnswers(node)
    const cluster = new LabCluster(shards)
    await create(
      cluster.live,
      shards.map(nodes => nodes.map(addressOf)),
    )
    return cluster
  }

  /** Kills the primary of the next shard, and returns the ms until a replica of it acknowledges a write. */
  async killPrimary(): Promise<number> {
    const shard = this.kills++ % keys.length
    await until(async () => clusterProblems(await this.live.read())[0]?.message)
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
    await until(async () => clusterProblems(await this.live.read())[0]?.message)
    return writtenAt - killedAt
  }
}

function untilAnswers(node: Daemon): Promise<void> {
  return until(async () => {
    const reply = await node.connection.ask('PING')
    return reply === 'PONG' ? undefined : `${node.host.address}:${node.port} does not answer: ${reply}`
  })
}
