/*
 * Runs the appliance in the foreground: starts the nodes, waits until they are healthy, reports what happens
 * to them, restarts those that die, and stops everything in order.
 *
 * It never repairs anything itself. Promotion is the task of the sentinels; the supervisor acts like an init
 * system, and waits before a restart so that a node returns after the failover has ended.
 */
import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemReason } from '../../shared/io/config-files.ts'
import { askSentinel, askServer, health, Probe, type SentinelView } from './health.ts'
import { host, type Layout, type Node } from './layout.ts'
import { NodeProcess } from './node-process.ts'

const healthyWithinMs = 60_000
const pollMs = 100
const restartDelayMs = 5000
/** A running process that has not replied for this long is reported. */
const silenceMs = 1500

/** The servers are asked one after the other, so a single look may be wrong about a halted sync set. */
const haltedLooks = 5

export class Supervisor {
  /** `quorum-writes`, once it is healthy. */
  mode = 'no'
  /** The sync set cannot elect a leader until a loss is accepted. */
  halted = false
  private haltedFor = 0
  private readonly processes: NodeProcess[]
  private readonly probes: Probe[]
  private readonly restarts = new Set<NodeJS.Timeout>()
  private readonly returning = new Set<Node>()
  private stopping = false
  private failedStart: string | undefined
  private primary: Node | undefined
  private primaryDiedAtMs: number | undefined
  /** The last state reported by each sentinel that replies. */
  private readonly views = new Map<Node, SentinelView>()
  private readonly answeredAtMs = new Map<Node, number>()
  private readonly silent = new Set<Node>()

  constructor({ nodes }: Layout) {
    this.processes = nodes.map(node => new NodeProcess(node))
    this.probes = nodes.map(node => new Probe(node))
  }

  /**
   * Starts the servers first: a sentinel that runs for a second before its primary considers it dead.
   *
   * @returns undefined once all nodes are healthy, or why they are not
   */
  async start(): Promise<string | undefined> {
    const limit = performance.now() + healthyWithinMs
    const why =
      (await this.startNodes('server', limit, () => this.silentServers())) ??
      (await this.startNodes('sentinel', limit, () => this.problems()))
    return why ?? this.supervise()
  }

  /** Waits until the nodes are healthy after a change; returns like `start`. */
  async settle(): Promise<string | undefined> {
    return (await this.until(performance.now() + healthyWithinMs, () => this.problems())) ?? this.supervise()
  }

  private supervise(): undefined {
    for (const process of this.processes) process.onDeath = why => this.died(process, why)
  }

  /**
   * Starts the nodes of a kind and waits until there are no problems; returns those that remain after
   * `limit`.
   */
  private async startNodes(
    kind: Node['kind'],
    limit: number,
    look: () => Promise<string[]>,
  ): Promise<string | undefined> {
    if (this.stopping) return undefined
    for (const process of this.processes) {
      if (process.node.kind !== kind) continue
      process.onDeath = why => {
        this.failedStart ??= `${process.node.name} ${why}; its log ends with:\n${process.lastWords(12)}`
      }
      process.start()
    }
    return this.until(limit, look)
  }

  private async until(limit: number, look: () => Promise<string[]>): Promise<string | undefined> {
    for (;;) {
      await sleep(pollMs)
      const problems = await look()
      if (this.failedStart !== undefined || this.stopping || problems.length === 0) return this.failedStart
      if (this.halted) return `Not healthy: ${problems.join(', ')}.`
      if (performance.now() > limit) {
        return `Not healthy within ${healthyWithinMs / 1000} s: ${problems.join(', ')}.`
      }
    }
  }

  private async silentServers(): Promise<string[]> {
    const servers = this.probes.filter(probe => probe.node.kind === 'server')
    const views = await Promise.all(servers.map(askServer))
    return servers.filter((_, i) => views[i] === undefined).map(({ node }) => `${node.name} does not answer`)
  }

  private async problems(): Promise<string[]> {
    const { problems, primary, syncSet } = await health(this.probes)
    this.primary = primary
    this.mode = syncSet?.mode ?? 'no'
    // Accepting the loss needs the sentinels.
    const stuck = syncSet?.state === 'halted' && !problems.some(text => text.endsWith('does not answer'))
    this.haltedFor = stuck ? this.haltedFor + 1 : 0
    this.halted = this.haltedFor >= haltedLooks
    return problems
  }

  /** One line per node. */
  endpoints(): string[][] {
    return this.processes.map(({ node, pid }) => [
      node.kind === 'sentinel' ? 'sentinel' : node === this.primary ? 'primary' : 'replica',
      `${host}:${node.port}`,
      String(pid),
      `http://${host}:${node.controlPort}`,
      node.logPath,
    ])
  }

  get primaryProcess(): NodeProcess | undefined {
    return this.processes.find(process => process.node === this.primary)
  }

  /** Reports failovers, and nodes that stop and resume replying, until stop() is called. */
  async watch(): Promise<void> {
    // Queries them independently: one that does not reply must not delay the others.
    await Promise.all(this.probes.map(probe => this.follow(probe)))
  }

  private async follow(probe: Probe): Promise<void> {
    const { node } = probe
    this.answeredAtMs.set(node, performance.now())
    while (!this.stopping) {
      if (node.kind === 'sentinel') {
        const view = await askSentinel(probe)
        if (view === undefined) this.views.delete(node)
        else this.views.set(node, view)
        this.sawPrimary()
      }
      this.heard(node, this.views.has(node) || (await probe.answers()))
      await this.greetReturning(probe)
      await sleep(pollMs)
    }
  }

  /** A stopped or hung process still exists but does not work: only this detects it. */
  private heard(node: Node, answered: boolean): void {
    const now = performance.now()
    const process = this.processes.find(each => each.node === node)
    if (answered) {
      this.answeredAtMs.set(node, now)
      if (this.silent.delete(node)) this.tell(`${node.name} answers again`)
    } else if (process?.pid === undefined || this.returning.has(node)) {
      this.answeredAtMs.set(node, now)
      this.silent.delete(node)
    } else if (now - (this.answeredAtMs.get(node) ?? now) > silenceMs && !this.silent.has(node)) {
      this.silent.add(node)
      const role = node === this.primary ? ', the primary,' : ''
      this.tell(`${node.name}${role} does not answer, though its process ${process.pid} is there`)
    }
  }

  /**
   * Stops the sentinels first, so that they do not detect a failure; and the primary last, so that replicas
   * have all data.
   */
  async stop(): Promise<void> {
    if (this.stopping) return
    this.stopping = true
    for (const restart of this.restarts) clearTimeout(restart)
    for (const probe of this.probes) probe.close()
    const rank = (process: NodeProcess) =>
      process.node.kind === 'sentinel' ? 0 : process.node === this.primary ? 2 : 1
    for (const turn of [0, 1, 2]) {
      await Promise.all(
        this.processes.filter(process => rank(process) === turn).map(process => process.stop()),
      )
    }
  }

  private died(process: NodeProcess, why: string): void {
    if (this.stopping) return
    const { node } = process
    if (node === this.primary) this.primaryDiedAtMs = performance.now()
    const role = node === this.primary ? ', the primary,' : ''
    this.tell(`${node.name}${role} ${why}; it is started again in ${restartDelayMs / 1000} s`)
    const restart = setTimeout(() => {
      this.restarts.delete(restart)
      if (!existsSync(node.configPath)) {
        this.tell(
          `${node.name} stays down: ${node.configPath} is gone. A restart of the appliance writes it anew`,
        )
        return
      }
      try {
        process.start()
      } catch (error) {
        this.died(process, `could not be started: ${systemReason(error)}`)
        return
      }
      this.returning.add(node)
      this.tell(`${node.name} is started again, pid ${process.pid}`)
    }, restartDelayMs)
    this.restarts.add(restart)
  }

  /**
   * The primary is the one that most sentinels report at the newest epoch; while fewer do, its failover may
   * still fail.
   */
  private sawPrimary(): void {
    const views = [...this.views.values()]
    const newest = Math.max(...views.map(view => view.configEpoch))
    const ports = views.filter(view => view.configEpoch === newest).map(view => view.primaryPort)
    const sentinels = this.probes.filter(({ node }) => node.kind === 'sentinel').length
    const port = ports.find(seen => ports.filter(other => other === seen).length > sentinels / 2)
    if (port === undefined || port === this.primary?.port) return
    const died = this.primaryDiedAtMs
    const after = died === undefined ? '' : `, ${secondsSince(died)} s after the death of the last one`
    this.primary = this.processes.find(({ node }) => node.port === port)?.node
    this.primaryDiedAtMs = undefined
    this.tell(
      `the sentinels made ${this.primary?.name ?? 'a stranger'} (${host}:${port}) the primary${after}`,
    )
  }

  private async greetReturning(probe: Probe): Promise<void> {
    const { node } = probe
    if (!this.returning.has(node)) return
    if (node.kind === 'server') {
      const view = await askServer(probe)
      if (!view?.linkUp || (view.role === 'primary' && node !== this.primary)) return
      this.tell(`${node.name} is back as a ${view.role}`)
    } else {
      if (this.views.get(node)?.primaryPort !== this.primary?.port) return
      this.tell(`${node.name} is back`)
    }
    this.returning.delete(node)
  }

  private tell(what: string): void {
    if (!this.stopping) console.log(`${new Date().toISOString().slice(11, 23)}  ${what}`)
  }
}

function secondsSince(startMs: number): string {
  return ((performance.now() - startMs) / 1000).toFixed(1)
}
