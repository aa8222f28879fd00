/*
 * An appliance under the load of its clients, taken through one fault after another. Each begins and ends
 * with a healthy appliance to whose primary all clients write.
 */
import { appendFileSync } from 'node:fs'
import { getPriority, setPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Appliance, type Settings } from './appliance/appliance.ts'
import { Client, type Library, libraries } from './clients/client.ts'
import { Probe } from './clients/probe.ts'
import { now, until } from './clock.ts'
import { type Fault, type FaultName, faults, type Scene } from './faults.ts'
import { Audit, listKey, timeWithTwoPrimaries, type Write } from './history.ts'
import type { Host, Network } from './network.ts'
import type { System } from './systems.ts'

export interface Outcome {
  fault: FaultName
  /** From the fault to the first acknowledged write of each client on the side of the majority. */
  outageMs: Record<Library, number>
  /** The same for a write that is sent directly to every server. */
  directOutageMs: number
  acknowledged: number
  /** Acknowledged writes of the client libraries that the primary does not have afterwards. */
  lost: number
  lostDirect: number
  /** Writes that ran more than once, because a client sent them again. */
  duplicated: number
  twoPrimariesMs: number
}

/** Faults begin after a random time up to this, so that they do not keep step with the sentinels' timers. */
const jitterMs = 500

export class Experiment {
  private readonly appliance: Appliance
  private readonly network: Network
  private readonly directory: string
  /** In a partition, the near clients are on the side of the old primary, and the far ones on the other. */
  private readonly nearHost: Host
  private readonly farHost: Host
  private readonly far: Client[]
  private readonly clients: Client[]
  private readonly probes: Probe[]
  private readonly audit = new Audit()

  private constructor(appliance: Appliance, network: Network, near: Host, far: Host, directory: string) {
    const clientsOn = (side: string, host: Host) =>
      libraries.map(library => new Client(library, side, host, appliance.sentinels, directory))
    this.appliance = appliance
    this.network = network
    this.directory = directory
    this.nearHost = near
    this.farHost = far
    this.far = clientsOn('far', far)
    this.clients = [...this.far, ...clientsOn('near', near)]
    this.probes = appliance.servers.map(server => new Probe(server, directory))
  }

  static async start(system: System, network: Network, settings: Settings): Promise<Experiment> {
    const appliance = await Appliance.start(system, network, settings)
    const [near, far] = await Promise.all([network.addHost(), network.addHost()])
    const experiment = new Experiment(appliance, network, near, far, settings.directory)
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

  async run(name: FaultName, attemptsLeft = 5): Promise<Outcome> {
    const fault: Fault = faults[name]
    await sleep(Math.random() * jitterMs)
    await this.untilHealthy()
    const scene = this.scene()
    const old = scene.victim.host.address
    this.log(`${name} of ${old}`)
    const called = now()
    await fault.inject(scene)
    const injected = now()

    const endsOutage = ({ server, sent, acknowledged }: Write) =>
      server === old ? fault.restarts === true && sent > injected : acknowledged > called
    const resumed = (writer: Client | Probe) => writer.read().find(endsOutage)?.acknowledged ?? Infinity
    await until(() => {
      const waiting = this.far.find(client => resumed(client) === Infinity)
      return waiting && `${waiting.name} has not written again`
    })
    const missed =
      fault.isolates && !this.appliance.system.quorum && !(await this.acknowledges(scene, injected))
    this.log('repair')
    await fault.repair?.(scene)
    // On a busy machine the sentinels may have replaced the victim just before the fault.
    if (missed && attemptsLeft > 1) return this.run(name, attemptsLeft - 1)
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
    const outcome = { fault: name, outageMs, directOutageMs, ...(await this.check()) } as Outcome
    this.log(JSON.stringify(outcome))
    return outcome
  }

  private scene(): Scene {
    const { appliance, network } = this
    const victim = appliance.primary
    const others = appliance.servers.filter(server => server !== victim).map(server => server.host)
    return {
      appliance,
      network,
      victim,
      minority: [victim.host, this.nearHost],
      majority: [...others, this.farHost],
    }
  }

  private async untilHealthy(): Promise<void> {
    const since = now()
    await until(async () => {
      const defect = await this.appliance.defect()
      if (defect !== undefined) return defect
      const { primary } = this.appliance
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
  private async check(): Promise<Omit<Outcome, 'fault' | 'outageMs' | 'directOutageMs'>> {
    const twoPrimariesMs = timeWithTwoPrimaries(this.probes.flatMap(probe => probe.takeSpans()))
    const writes = [...this.clients, ...this.probes].flatMap(writer => writer.take())
    const { lost, duplicated } = await this.audit.check(writes, from => this.readList(from))
    for (const write of lost) appendFileSync(join(this.directory, 'lost.log'), `${JSON.stringify(write)}\n`)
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
      const { connection } = this.appliance.primary
      const isPrimary = async () => (await connection.info()).role === 'master'
      list = (await isPrimary()) && (await connection.ask('LRANGE', listKey, from, -1))
      if (Array.isArray(list) && (await isPrimary())) return undefined
      return (await this.appliance.defect()) ?? `LRANGE gets ${list}`
    })
    return list as string[]
  }

  /** Has both clocks: that of the servers' logs, and that of the journals. */
  private log(text: string): void {
    appendFileSync(
      join(this.directory, 'faults.log'),
      `${new Date().toISOString()} ${now().toFixed(1)} ${text}\n`,
    )
  }
}
