// An appliance or a cluster with quorum writes, two proxies and their applications, through one fault after another.
import { appendFileSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Appliance } from '../appliance/appliance.ts'
import { Connection } from '../appliance/connection.ts'
import { now, until } from '../clock.ts'
import type { DeploymentName, Settings } from '../deployment.ts'
import { type Fault, faults } from '../faults.ts'
import { longestPause } from '../history.ts'
import type { Host, Network } from '../network.ts'
import { systems } from '../systems.ts'
import { type Account, Application, applicationNames } from './applications.ts'
import { MovingCluster } from './moving-cluster.ts'

const program = join(import.meta.dirname, '../../../dist/proxy/main.js')
const [port, controlPort] = [16379, 19379]
/** So that the faults do not keep step with the sentinels' timers. */
const jitterMs = 300

export class ProxyExperiment {
  private readonly appliance: Appliance | MovingCluster
  private readonly network: Network
  /** Of the proxies, which are on the majority's side. */
  private readonly hosts: Host[]
  private readonly directory: string
  private readonly applications: Application[] = []

  private constructor(
    appliance: Appliance | MovingCluster,
    network: Network,
    hosts: Host[],
    directory: string,
  ) {
    this.appliance = appliance
    this.network = network
    this.hosts = hosts
    this.directory = directory
  }

  static async start(
    network: Network,
    settings: Settings,
    deployment: DeploymentName,
  ): Promise<ProxyExperiment> {
    const { directory } = settings
    const isCluster = deployment === 'cluster'
    const appliance = await (isCluster
      ? MovingCluster.start(network, settings)
      : Appliance.start(systems.quorum, network, settings))
    const hosts = [await network.addHost(), await network.addHost()]
    const seeds = (isCluster ? appliance.allServers : appliance.sentinels).map(
      each => `${each.host.address}:${each.port}`,
    )
    const backend = isCluster ? `--shards ${seeds.join(' ')}` : `--sentinels ${seeds}`
    for (const [at, host] of hosts.entries()) {
      const args = `${backend} --port ${port} --control-bind ${host.address} --control-port ${controlPort}`
      const log = openSync(join(directory, `proxy-${at + 1}.log`), 'a')
      host.spawn([process.execPath, program, ...args.split(' ')], { stdio: ['ignore', log, log] })
      await new Connection(host.address, port).demand('PING')
    }
    const experiment = new ProxyExperiment(appliance, network, hosts, directory)
    const urls = hosts.map(({ address }) => `redis://${address}:${port}`)
    for (const name of applicationNames[deployment]) {
      experiment.applications.push(
        new Application(name, await network.addHost(), urls.reverse(), directory, isCluster ? 20 : 1),
      )
      // Together their starts would take the processors from the servers.
      await experiment.untilAllWork()
    }
    return experiment
  }

  /** @returns for each application the longest time without an acknowledged write; a fault is a miss if its move had ended */
  async run(name: keyof typeof faults): Promise<{ pausesMs: number[]; isMiss: boolean }> {
    const { appliance, network, applications } = this
    const fault: Fault = faults[name]
    await sleep(Math.random() * jitterMs)
    await until(() => appliance.defect())
    for (const application of applications) application.countReconnects()
    const cluster = appliance instanceof MovingCluster ? appliance : undefined
    const hasHit = await cluster?.aim()
    const victim = appliance.primary
    const others = appliance.servers.filter(server => server !== victim)
    const majority = [
      ...appliance.allServers.flatMap(each => (each === victim ? [] : each.host)),
      ...this.hosts,
    ]
    const scene = { deployment: appliance, network, victim, minority: [victim.host], majority }
    const began = now()
    this.log(`${name} of ${victim.host.address}`)
    await fault.inject(scene)
    const isMiss = (await hasHit?.()) === false
    await until(async () => {
      const infos = await Promise.all(others.map(({ connection }) => connection.info('replication')))
      return fault.restarts || infos.some(({ role }) => role === 'master')
        ? undefined
        : 'no replica is promoted'
    })
    await this.untilAllWork()
    const pausesMs = applications.map(({ writes }) => longestPause(writes.splice(0), began))
    this.log(`repair, after pauses of ${pausesMs.map(Math.round).join(', ')} ms`)
    await fault.repair?.(scene)
    if (cluster !== undefined) cluster.isStruck = false
    await until(() => appliance.defect())
    return { pausesMs, isMiss }
  }

  /** With each proxy's counters, which show whether the faults have met requests in flight. */
  async finish(): Promise<{ accounts: Account[]; counters: string[]; moves: string }> {
    const { appliance } = this
    const moves = appliance instanceof MovingCluster ? await appliance.finish() : ''
    await this.untilAllWork()
    const accounts = await Promise.all(this.applications.map(application => application.finish()))
    const countersOf = async ({ address }: Host): Promise<string> => {
      const metrics = await (await fetch(`http://${address}:${controlPort}/metrics`)).text()
      return metrics.match(/(?<=^holdfast_proxy_)\w+_total\S* [1-9].*/gm)?.join(', ') ?? ''
    }
    return { accounts, moves, counters: await Promise.all(this.hosts.map(countersOf)) }
  }

  private untilAllWork(): Promise<void> {
    const since = now()
    return until(() => {
      const [idle] = this.applications.filter(application => !application.hasWorkedSince(since))
      return idle && `${idle.account.name} has run no new job`
    })
  }

  private log(text: string): void {
    appendFileSync(
      join(this.directory, 'faults.log'),
      `${new Date().toISOString()} ${now().toFixed(1)} ${text}\n`,
    )
  }
}
