// A deployment with the settings of `holdfast up`, data and a steady writer, whose servers are killed.
import { setTimeout as sleep } from 'node:timers/promises'
import { Appliance } from '../appliance/appliance.ts'
import type { Daemon } from '../appliance/daemon.ts'
import { now, until } from '../clock.ts'
import { LabCluster } from '../cluster.ts'
import { type Deployment, type DeploymentName, expectRunning, findPrimary } from '../deployment.ts'
import { listKey, longestPause } from '../history.ts'
import type { Network } from '../network.ts'
import type { System } from '../systems.ts'
import { fill, patienceMs } from './data.ts'
import { type Batch, SteadyWriter } from './steady-writer.ts'
import { controlPort, directivesOfUp } from './up-settings.ts'

/** In this order: `primary` ends as soon as its victim calls itself ready, and `again` follows at once. */
export const crashNames = ['replica', 'primary', 'again', 'all'] as const
export type CrashName = (typeof crashNames)[number]

export interface Recovery {
  crash: CrashName
  fullSyncs: number
  /** The longest load of a victim's files. */
  loadMs: number
  /** From the victims' start until all servers are ready and have caught up. */
  threeCopiesMs: number
  /** From the kill to the first write that was sent after it and acknowledged. */
  firstWriteMs: number
  /** The longest time without an acknowledged write, until there are three copies. */
  stoppedMs: number
  writesPerSecond: number
  /** The writes of acknowledged batches that a server lacks. Those of `primary` count under `again`. */
  lost?: number
  defect?: string | undefined
}

/** A victim starts again when writes go on without it, or after this. */
const mostAbsenceMs = 5000
/** A replica has caught up if it is behind by no more than this. */
const mostLagMs = 250

const writesIn = (batches: readonly Batch[]) => batches.reduce((sum, { writes }) => sum + writes, 0)

export class Crashes {
  private readonly deployment: Deployment
  private readonly writer: SteadyWriter
  private readonly lost = new Set<Batch>()

  private constructor(deployment: Deployment) {
    this.deployment = deployment
    this.writer = new SteadyWriter(deployment.servers)
  }

  static async start(
    system: System,
    network: Network,
    name: DeploymentName,
    directory: string,
    downAfterMs: number,
  ) {
    const settings = { directory, downAfterMs, directives: directivesOfUp(system, directory) }
    return new Crashes(
      await (name === 'cluster'
        ? LabCluster.start(system, network, settings, 9)
        : Appliance.start(system, network, settings)),
    )
  }

  async fill(keys: number): Promise<void> {
    this.writer.keys = 0
    await until(() => this.deployment.defect())
    await fill(this.deployment, keys)
    this.writer.keys = keys
  }

  async run(crash: CrashName): Promise<Recovery> {
    const { deployment, writer } = this
    const { servers } = deployment
    if (crash !== 'again') {
      await sleep(1000 + 500 * Math.random())
      await until(async () => (await deployment.defect()) ?? this.missingCopy(), patienceMs)
    }
    const primary = servers.find(({ host }) => host.address === writer.batches.at(-1)!.server)!
    const replica = servers.find(server => server !== primary)!
    const victims = { replica: [replica], primary: [primary], again: [primary], all: servers }[crash]
    const syncsBefore = await fullSyncsOf(servers.filter(server => !victims.includes(server)))

    const killed = now()
    await Promise.all(victims.map(victim => victim.kill()))
    while (crash !== 'all' && !writer.hasWrittenSince(killed) && now() < killed + mostAbsenceMs)
      await sleep(10)
    const started = now()
    for (const victim of victims) victim.start()
    await until(() => (crash === 'primary' ? this.absence(primary) : this.missingCopy()), patienceMs)
    const back = now()
    await until(() => (writer.hasWrittenSince(back) ? undefined : 'no server takes writes'), patienceMs)

    const batches = writer.batches.filter(({ sent }) => sent > killed)
    return {
      crash,
      loadMs: Math.max(...victims.map(victim => victim.loadMs)),
      threeCopiesMs: back - started,
      firstWriteMs: batches[0]!.acknowledged - killed,
      stoppedMs: longestPause(batches, killed),
      writesPerSecond: (1000 * writesIn(batches)) / (now() - killed),
      fullSyncs: (await fullSyncsOf(servers)) - syncsBefore,
      ...(crash === 'primary' ? {} : await this.check()),
    }
  }

  /** Why the server does not call itself a ready replica, or undefined. */
  private async absence(server: Daemon): Promise<string | undefined> {
    expectRunning(this.deployment.servers)
    const { address } = server.host
    const { master_link_status } = await server.connection.info('replication')
    if (master_link_status !== 'up') return `${address} follows no primary`
    if (this.deployment.system.maker === 'valkey') return undefined
    try {
      const response = await fetch(`http://${address}:${controlPort}/readyz`)
      const text = await response.text()
      return response.ok ? undefined : `${address} is not ready: ${text}`
    } catch (error) {
      return `/readyz of ${address} fails: ${error}`
    }
  }

  private async missingCopy(): Promise<string | undefined> {
    const { deployment, writer } = this
    expectRunning(deployment.servers)
    const since = now()
    const primary = await findPrimary(deployment)
    if (typeof primary === 'string') return primary
    const replicas = deployment.servers.filter(server => server !== primary)
    const absence = (await Promise.all(replicas.map(replica => this.absence(replica)))).find(Boolean)
    if (absence !== undefined) return absence
    const wanted = await offsetOf(primary)
    for (const end = now() + mostLagMs; now() < end; await sleep(20)) {
      const offsets = await Promise.all(replicas.map(offsetOf))
      if (Math.min(...offsets) >= wanted && writer.hasWrittenSince(since)) return undefined
    }
    return writer.hasWrittenSince(since) ? 'a replica is behind' : 'no server takes writes'
  }

  /** Reads every server, because one that has continued from its own files may differ from the primary. */
  private async check(): Promise<Pick<Recovery, 'lost' | 'defect'>> {
    const due = this.writer.batches.filter(batch => !this.lost.has(batch))
    await until(() => this.missingCopy(), patienceMs)
    const lists: string[][] = []
    let defect: string | undefined
    for (const { connection, host } of this.deployment.servers) {
      if (this.deployment instanceof LabCluster) await connection.demand('READONLY')
      lists.push((await connection.demand('LRANGE', listKey, 0, -1)) as string[])
      const keys = Number(await connection.demand('DBSIZE')) - 1
      if (keys !== this.writer.keys) defect = `${host.address} has ${keys} of ${this.writer.keys} keys`
    }
    if (lists.some(list => list.some((value, at) => value !== (lists[0]![at] ?? value)))) {
      defect = "the servers' lists differ"
    }
    const kept = lists.map(list => new Set(list))
    const lost = due.filter(({ value }) => kept.some(values => !values.has(value)))
    for (const batch of lost) this.lost.add(batch)
    return { lost: writesIn(lost), defect }
  }
}

async function offsetOf({ connection }: Daemon): Promise<number> {
  return Number((await connection.info('replication')).master_repl_offset)
}

async function fullSyncsOf(servers: readonly Daemon[]): Promise<number> {
  const infos = await Promise.all(servers.map(({ connection }) => connection.demand('INFO', 'stats')))
  return infos.reduce((sum: number, info) => sum + Number(/sync_full:(\d+)/.exec(String(info))![1]), 0)
}
