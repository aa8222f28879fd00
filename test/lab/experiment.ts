/*
 * A deployment under the load of its clients, taken through one fault after another. Each begins and ends
 * with a healthy deployment to whose primary all clients write.
 */
import { appendFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Appliance } from './appliance/appliance.ts'
import { isErrorReply } from './appliance/connection.ts'
import { Client, type Library, libraries } from './clients/client.ts'
import { Probe } from './clients/probe.ts'
import { now, until } from './clock.ts'
import { LabCluster } from './cluster.ts'
import type { Deployment, DeploymentName, Settings } from './deployment.ts'
import { type Fault, type FaultName, faults, type Scene } from './faults.ts'
import { Audit, listKey, longestPause, timeWithTwoPrimaries, type Write } from './history.ts'
import { type Bounds, type Incident, type IncidentName, incidents, isIncident } from './incidents.ts'
import { defaultCommandMs } from './long-commands.ts'
import type { Host, Network } from './network.ts'
import type { System } from './systems.ts'

export interface ExperimentSettings extends Settings {
  /** Sentinels, unless it is given. */
  deployment?: DeploymentName
  /** The CPU time of a long command. */
  commandMs?: number
  /** All, unless they are given. */
  libraries?: readonly Library[]
}

/** What an incident has done to the clients that wait as long as it takes. */
export interface Impact {
  failovers: number
  errors: number
  closed: number
  /** The first error, or the first end of a connection. */
  example?: string | undefined
  tookMs?: number | undefined
  cpuMs?: number | undefined
  defect?: string | undefined
  bounds: Bounds
}

export interface Outcome {
  fault: FaultName
  /**
   * From the fault to the first acknowledged write of each client on the side of the majority; in an
   * incident, the longest time without one. A cluster has no such clients.
   */
  outageMs: Partial<Record<Library, number>>
  /** The same for a write that is sent directly to every server. */
  directOutageMs: number
  acknowledged: number
  /** Acknowledged writes of the client libraries that the primary does not have afterwards. */
  lost: number
  lostDirect: number
  /** Writes that ran more than once, because a client sent them again. */
  duplicated: number
  twoPrimariesMs: number
  impact?: Impact
}

/** Faults begin after a random time up to this, so that they do not keep step with the sentinels' timers. */
const jitterMs = 500

export class Experiment {
  private readonly deployment: Deployment
  private readonly network: Network
  private readonly settings: ExperimentSettings
  /** In a partition, the near clients are on the side of the old primary, and the far ones on the other. */
  private readonly nearHost: Host
  private readonly farHost: Host
  private readonly far: Client[]
  private readonly clients: Client[]
  private readonly probes: Probe[]
  private readonly audit = new Audit()

  private constructor(
    deployment: Deployment,
    network: Network,
    near: Host,
    far: Host,
    settings: ExperimentSettings,
  ) {
    const { directory } = settings
    const used = deployment.sentinels.length > 0 ? (settings.libraries ?? libraries) : []
    const clientsOn = (side: string, host: Host) =>
      used.map(library => new Client(library, side, host, deployment.sentinels, directory))
    this.deployment = deployment
    this.network = network
    this.settings = settings
    this.nearHost = near
    this.farHost = far
    this.far = clientsOn('far', far)
    this.clients = [...this.far, ...clientsOn('near', near)]
    this.probes = deployment.servers.map(server => new Probe(server, directory))
  }

  static async start(system: System, network: Network, settings: ExperimentSettings): Promise<Experiment> {
    const deployment =
      settings.deployment === 'cluster'
        ? await LabCluster.start(system, network, settings, 9)
        : await Appliance.start(system, network, settings)
    const [near, far] = await Promise.all([network.addHost(), network.addHost()])
    const experiment = new Experiment(deployment, network, near, far, settings)
    await experiment.untilHealthy()
    return experiment
  }

  /**
   * node-redis computes for tens of milliseconds whenever it connects. That would delay the servers and the
   * other clients, which in real life have machines of their own, just when the lab times them.
   */
  lowerPriorityOfNodeRedis(): void {
    for (const { library, pid } of this.clients) {
      if (library === 'node-redis') setPriority(pid, Math.min(getPriority() + 10, 19))
    }
  }

  async run(name: FaultName): Promise<Outcome> {
    try {
      const outcome = await (isIncident(name) ? this.runIncident(name) : this.runFault(name))
      this.log(JSON.stringify(outcome))
      return outcome
    } catch (error) {
      const { message } = error as Error
      this.log(message)
      throw new Error(`${message}; ${await this.salvage()}`)
    }
  }

  /** Undoes any fault and checks the writes, so that a slow recovery hides no loss. */
  private async salvage(): Promise<string> {
    try {
      await this.network.heal()
      for (const server of this.deployment.allServers) {
        server.disk?.repair()
        if (server.isRunning) server.signal('SIGCONT')
        else server.start()
      }
      await until(() => this.deployment.defect())
      const { lost, lostDirect, twoPrimariesMs } = await this.check()
      return `after a repair, ${lost + lostDirect} writes lost, ${Math.ceil(twoPrimariesMs)} ms with two primaries`
    } catch (error) {
      return `its writes could not be checked (${(error as Error).message})`
    }
  }

  private async runIncident(name: IncidentName): Promise<Outcome> {
    const incident: Incident = incidents[name]
    const { downAfterMs, commandMs = defaultCommandMs } = this.settings
    const scene = await this.begin(name)
    const promotions = () => this.probes.reduce((sum, probe) => sum + probe.promotions, 0)
    const [began, promotionsBefore] = [now(), promotions()]
    for (const probe of this.probes) probe.troubles.length = 0
    const isReplaced = () =>
      this.probes.some(
        probe => probe.server !== scene.victim && (probe.read().at(-1)?.acknowledged ?? 0) > began,
      )
    const {
      troubles = [],
      writes,
      ...observed
    } = await incident.run({ ...scene, downAfterMs, commandMs, isReplaced })
    this.log('repaired')
    await this.untilHealthy()

    troubles.push(...this.probes.flatMap(probe => probe.troubles))
    const errors = troubles.filter(isErrorReply).length
    const pause = (...writers: (Client | Probe)[]) =>
      longestPause(
        writers.flatMap(writer => writer.read()),
        began,
      )
    return {
      fault: name,
      outageMs: Object.fromEntries(this.far.map(client => [client.library, pause(client)])),
      directOutageMs: pause(...this.probes),
      impact: {
        failovers: promotions() - promotionsBefore,
        errors,
        closed: troubles.length - errors,
        example: troubles[0]?.message,
        ...observed,
        bounds: incident.bounds(downAfterMs),
      },
      ...(await this.check(writes)),
    }
  }

  private async runFault(name: keyof typeof faults, attemptsLeft = 5): Promise<Outcome> {
    const fault: Fault = faults[name]
    const scene = await this.begin(name)
    const old = scene.victim.host.address
    const called = now()
    await fault.inject(scene)
    const injected = now()

    const endsOutage = ({ server, sent, acknowledged }: Write) =>
      server === old ? fault.restarts === true && sent > injected : acknowledged > called
    const resumed = (writer: Client | Probe) => writer.read().find(endsOutage)?.acknowledged ?? Infinity
    await until(() => {
      const waiting = this.far.find(client => resumed(client) === Infinity)
      if (waiting !== undefined) return `${waiting.name} has not written again`
      return this.probes.some(probe => resumed(probe) < Infinity) ? undefined : 'no server takes writes'
    })
    const missed =
      fault.isolates && !this.deployment.system.quorum && !(await this.acknowledges(scene, injected))
    this.log('repair')
    await fault.repair?.(scene)
    // On a busy machine the sentinels may have replaced the victim just before the fault.
    if (missed && attemptsLeft > 1) return this.runFault(name, attemptsLeft - 1)
    await this.untilHealthy()

    const writers = [...this.clients, ...this.probes]
    const first = Math.min(...writers.map(resumed))
    const lastOfOld = (writer: Client | Probe) =>
      writer.read().findLast(({ server, acknowledged }) => server === old && acknowledged < first)
        ?.acknowledged ?? 0
    const began = fault.planned ? Math.max(called, ...writers.map(lastOfOld)) : called
    const outage = (writer: Client | Probe) => resumed(writer) - began
    const outageMs = Object.fromEntries(this.far.map(client => [client.library, outage(client)]))
    const directOutageMs = Math.min(...this.probes.map(outage))
    return { fault: name, outageMs, directOutageMs, ...(await this.check()) }
  }

  private async begin(name: FaultName): Promise<Scene> {
    await sleep(Math.random() * jitterMs)
    await this.untilHealthy()
    const { deployment, network } = this
    const victim = deployment.primary
    this.log(`${name} of ${victim.host.address}`)
    const others = deployment.allServers.filter(server => server !== victim).map(server => server.host)
    return {
      deployment,
      network,
      victim,
      minority: [victim.host, this.nearHost],
      majority: [...others, this.farHost],
    }
  }

  private async untilHealthy(): Promise<void> {
    const since = now()
    await until(async () => {
      const defect = await this.deployment.defect()
      if (defect !== undefined) return defect
      const { primary } = this.deployment
      const idle = [...this.clients, ...this.probes.filter(probe => probe.server === primary)].find(
        writer => {
          const last = writer.read().at(-1)
          return last === undefined || last.sent < since || last.server !== primary.host.address
        },
      )
      return idle && `${idle.name} does not write to the primary`
    })
  }

  /** Waits for the isolated server's answer to a write, so that a loss does not depend on timing. */
  private async acknowledges({ victim }: Scene, since: number): Promise<boolean> {
    const probe = this.probes.find(({ server }) => server === victim)!
    const accepted = () => (probe.read().at(-1)?.sent ?? 0) > since
    await until(() =>
      accepted() || probe.lastReadOnly > since ? undefined : 'the isolated server answers no write',
    )
    return accepted()
  }

  /** Compares the journals with the primary's list. */
  private async check(
    further: readonly Write[] = [],
  ): Promise<Omit<Outcome, 'fault' | 'outageMs' | 'directOutageMs'>> {
    const twoPrimariesMs = timeWithTwoPrimaries(this.probes.flatMap(probe => probe.takeSpans()))
    const writes = [...this.clients, ...this.probes].flatMap(writer => writer.take()).concat(further)
    const { lost, duplicated } = await this.audit.check(writes, from => this.readList(from))
    for (const write of lost)
      appendFileSync(join(this.settings.directory, 'lost.log'), `${JSON.stringify(write)}\n`)
    const lostDirect = lost.filter(({ value }) =>
      this.probes.some(({ name }) => value.startsWith(name)),
    ).length
    return {
      acknowledged: writes.length,
      lost: lost.length - lostDirect,
      lostDirect,
      duplicated,
      twoPrimariesMs,
    }
  }

  /** On a busy machine the primary may change at any time, and a replica's list would prove nothing. */
  private async readList(from: number): Promise<string[]> {
    let list: unknown
    await until(async () => {
      const { connection } = this.deployment.primary
      const isPrimary = async () => (await connection.info()).role === 'master'
      list = (await isPrimary()) && (await connection.ask('LRANGE', listKey, from, -1))
      if (Array.isArray(list) && (await isPrimary())) return undefined
      return (await this.deployment.defect()) ?? `LRANGE gets ${list}`
    })
    return list as string[]
  }

  /** Has both clocks: that of the servers' logs, and that of the journals. */
  private log(text: string): void {
    appendFileSync(
      join(this.settings.directory, 'faults.log'),
      `${new Date().toISOString()} ${now().toFixed(1)} ${text}\n`,
    )
  }
}
