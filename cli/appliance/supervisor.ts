/*
 * Runs the appliance in the foreground: starts the nodes, waits until they are healthy, reports what happens
 * to them, restarts those that die, and stops everything in order.
 *
 * Promotion is the task of the sentinels or the cluster; the supervisor acts like an init system, and waits
 * before a restart so that a node returns after the failover has ended.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { existsChecked } from '../../shared/io/disk/checked-files.ts'
import { systemReason } from '../../shared/io/disk/config-files.ts'
import { hasOwnPrimary, type SiteRole } from '../../shared/replication/sites.ts'
import { spelled } from '../hints.ts'
import { Mistake } from '../mistake.ts'
import type { Login } from '../tools/connect/address.ts'
import type { Fields } from '../tools/connect/fields.ts'
import { attempt } from '../tools/failure.ts'
import { Absentees } from './absentees.ts'
import { accessOf } from './access.ts'
import { Attention } from './attention.ts'
import { holdsCache, Spares } from './cache.ts'
import { ClusterObserver } from './cluster-observer.ts'
import { askServer } from './health.ts'
import { configuredId, deploymentId, identifyProxy } from './identity.ts'
import { host, type Layout, type Node } from './layout.ts'
import { NodeProcess } from './node-process.ts'
import { HALTED_LOOKS, type Observer, POLL_MS, START_POLL_MS } from './observer.ts'
import { Probe } from './probe.ts'
import type { ProxyPorts } from './proxy-setup.ts'
import { ProxySupervisor } from './proxy-supervisor.ts'
import { SentinelObserver } from './sentinel-observer.ts'
import { pair } from './standby.ts'
import { clientTls } from './tls.ts'

const healthyWithinMs = 60_000
/** Loading takes as long as the data demands. After it, the nodes have at least this long. */
const afterLoadMs = 20_000
const restartDelayMs = 5000
/** A running process that has not replied for this long is reported. */
const silenceMs = 1500
/** A step of the start that takes longer is not hurried by asking often. */
const eagerMs = 2000
const historyWithinMs = 5000

export class Supervisor {
  /** `quorum-writes`, once it is healthy. */
  mode = 'no'
  /** The sync set cannot elect a leader until a loss is accepted. */
  halted = false
  /** A node that has let no known login in, which has ended the start. */
  locked: Node | undefined
  /** At the start; null without a second site. */
  siteRole: SiteRole | null = null
  awaitsSite = false
  readonly observer: Observer
  private proxy: ProxySupervisor | undefined
  private haltedFor = 0
  private hasRecord = false
  private readonly plan: Layout
  /** Only a cache has them. */
  private readonly spares: Spares | null
  private readonly processes: NodeProcess[]
  private readonly probes: Probe[]
  private readonly restarts = new Set<NodeJS.Timeout>()
  private readonly returning = new Set<Node>()
  private readonly ending = new AbortController()
  private readonly absent = new Absentees()
  /** Since when a node owes an answer. */
  private readonly askedAtMs = new Map<Node, number>()
  private readonly silent = new Set<Node>()

  /** @param given the user's logins; those in the nodes' files are tried after them */
  constructor(plan: Layout, given: Readonly<Record<Node['kind'], readonly Login[]>>, proxy: ProxyPorts) {
    const { nodes } = plan
    this.plan = plan
    this.spares = holdsCache(plan) ? new Spares(plan.dataDirectory) : null
    const tell = (what: string) => this.tell(what)
    this.processes = nodes.map(node => new NodeProcess(node))
    const loginsAt = (at: number) => {
      // While a node is down, anybody may listen on its port.
      if (this.processes[at]!.pid === undefined) return []
      const all = accessOf(nodes)
      return [...given[nodes[at]!.kind], ...all[at]!.logins(all)]
    }
    const tls = clientTls(plan)
    this.probes = nodes.map((node, at) => new Probe(node, () => loginsAt(at), tls))
    this.observer =
      plan.shards > 0
        ? new ClusterObserver(plan, tell, this.probes)
        : new SentinelObserver(this.probes, tell, proxy)
  }

  get takesWrites(): boolean {
    return (this.siteRole ?? 'active') === 'active' && !this.awaitsSite
  }

  private get stopping(): boolean {
    return this.ending.signal.aborted
  }

  /**
   * Starts the servers first: a sentinel that runs for a second before its primary considers it dead.
   *
   * @returns undefined once all nodes are healthy, or why they are not
   */
  async start(acceptsLoss: boolean): Promise<string | undefined> {
    const limit = performance.now() + healthyWithinMs
    const why = await this.startNodes('server', limit, () => this.silentServers())
    if (why !== undefined || this.stopping) return why
    // A cluster would take a node that is down for one that has lost its files.
    if (this.absent.nodes.size === 0)
      this.halted = !(await this.observer.prepare(this.ending.signal, acceptsLoss))
    if (this.halted) return 'A sync set has stopped.'
    const later = performance.now() + healthyWithinMs
    return (await this.startNodes('sentinel', later, () => this.problems())) ?? this.supervise()
  }

  /** Waits until the nodes are healthy after a change; returns like `start`. */
  async settle(): Promise<string | undefined> {
    return (await this.until(performance.now() + healthyWithinMs, () => this.problems())) ?? this.supervise()
  }

  /** For a healthy appliance of an earlier release, which also serves if this fails; returns like `start`. */
  async adopt(): Promise<string | undefined> {
    // After a downgrade the servers still have the record in their state, but the sentinels lack the ID.
    const isKnown = this.plan.shards > 0 || configuredId(this.plan) !== undefined
    if ((this.hasRecord && isKnown) || this.stopping) return undefined
    const failure = await attempt(this.observer.adopt(deploymentId(this.plan), this.ending.signal))
    this.tell(
      failure instanceof Mistake
        ? spelled(`the members are not recorded. ${failure.message}`)
        : 'the members are recorded now',
    )
    return this.settle()
  }

  /** Makes it the standby of the appliance there, unless it was ever paired; returns like `start`. */
  async becomeStandby(of: string): Promise<string | undefined> {
    if (this.siteRole !== null || this.stopping) return undefined
    await pair(this.plan.dataDirectory, of, this.ending.signal)
    return this.settle()
  }

  /** @returns why there is no proxy, if one is wanted */
  async startProxy(port: number): Promise<string | undefined> {
    if (port === 0 || this.stopping) return undefined
    identifyProxy(this.plan)
    this.proxy = new ProxySupervisor(this.plan, port, what => this.tell(what))
    return this.proxy.start(this.siteRole === null)
  }

  /** A script may send FLUSHALL at once. A large snapshot or a failing store does not hold up the start. */
  async awaitHistory(): Promise<void> {
    if (this.awaitsSite) return
    const servers = this.probes.filter(probe => probe.node.kind === 'server')
    const lacksHistory = ({ role, backup_status, backup_restorable_time_ms: time = '0' }: Fields): boolean =>
      role === 'master' && backup_status === 'ok' && time === '0'
    for (const limit = performance.now() + historyWithinMs; performance.now() < limit; await sleep(POLL_MS)) {
      const views = await Promise.all(
        servers.filter(({ node }) => !this.observer.isSpare(node)).map(askServer),
      )
      if (this.stopping || !views.some(view => view !== undefined && lacksHistory(view.info))) return
    }
  }

  /** Queries would wait. Without saved graphs that can take minutes, so there is no limit. */
  async awaitIndexes(): Promise<void> {
    for (let polls = 1; !this.stopping && (await this.conditions()).has('indexing'); polls++) {
      if (polls === Math.ceil(silenceMs / POLL_MS)) console.log('Building the search indexes ...')
      await sleep(POLL_MS)
    }
  }

  /** The codes that any server reports. */
  private async conditions(): Promise<Set<string>> {
    const servers = this.probes.filter(probe => probe.node.kind === 'server')
    const texts = await Promise.all(servers.map(probe => probe.ask('INFO', 'health')))
    return new Set(texts.join('\n').match(/(?<=^health_condition\d+:code=)[^,]+/gm))
  }

  private async isLoading(): Promise<boolean> {
    const codes = await this.conditions()
    return !codes.has('sync-refused') && ['loading', 'syncing', 'catching-up'].some(code => codes.has(code))
  }

  private supervise(): undefined {
    for (const node of this.plan.nodes) this.spares?.keep(node)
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
        const report = `${process.node.name} ${why}; its log ends with:\n${process.lastWords(12)}`
        if (!this.absent.add(process.node, report)) return
        console.log(`${report}\nTrying to go on without it.`)
        process.onDeath = again => this.died(process, again)
        this.died(process, why)
      }
      process.start()
    }
    return this.until(limit, look)
  }

  private async until(limit: number, look: () => Promise<string[]>): Promise<string | undefined> {
    const eagerUntil = performance.now() + eagerMs
    for (let end = limit; ; ) {
      await sleep(this.haltedFor > 0 || performance.now() > eagerUntil ? POLL_MS : START_POLL_MS)
      const problems = await look()
      const { failure } = this.absent
      if (failure !== undefined || this.stopping || problems.length === 0) return failure
      this.locked = this.probes.find(({ isLockedOut }) => isLockedOut)?.node
      if (this.halted || this.locked) return `Not healthy: ${problems.join(', ')}.`
      const later = performance.now() + afterLoadMs
      if (later > end && (await this.isLoading())) end = later
      if (performance.now() > end) {
        return `Not healthy within ${healthyWithinMs / 1000} s: ${problems.join(', ')}.`
      }
    }
  }

  private async silentServers(): Promise<string[]> {
    const servers = this.probes.filter(({ node }) => node.kind === 'server' && !this.absent.nodes.has(node))
    const views = await Promise.all(servers.map(askServer))
    return servers.filter((_, i) => views[i] === undefined).map(({ node }) => `${node.name} does not answer`)
  }

  private async problems(): Promise<string[]> {
    const ofOthers = this.absent.nodes.size > 0 ? await this.absent.problems(this.probes) : null
    const {
      problems,
      mode,
      isHalted,
      hasRecord,
      siteRole = null,
      awaitsSite = false,
    } = await this.observer.examine(this.ending.signal)
    this.hasRecord = hasRecord
    this.siteRole = siteRole
    this.awaitsSite = awaitsSite
    this.mode = mode
    // The node that is down may have the latest data.
    this.haltedFor = isHalted && ofOthers === null ? this.haltedFor + 1 : 0
    this.halted = this.haltedFor >= HALTED_LOOKS
    return ofOthers ?? problems
  }

  /** One line per process. */
  endpoints(): string[][] {
    const ofNodes = this.processes.map(({ node, pid }) => [
      this.roleOf(node),
      `${host}:${node.port}`,
      String(pid ?? '-'),
      `http://${host}:${node.controlPort}`,
      node.logPath,
    ])
    return [...(this.proxy?.endpoints() ?? []), ...ofNodes]
  }

  private roleOf(node: Node): string {
    if (this.absent.nodes.has(node)) return 'failed'
    if (node.kind === 'sentinel') return 'sentinel'
    if (this.observer.isSpare(node)) return 'spare'
    if (!hasOwnPrimary(this.siteRole)) return this.siteRole!
    return this.observer.isPrimary(node) ? 'primary' : 'replica'
  }

  get primaryProcess(): NodeProcess | undefined {
    return this.processes.find(({ node }) => this.observer.isPrimary(node))
  }

  /** Reports failovers, and nodes that stop and resume replying, until stop() is called. */
  async watch(): Promise<void> {
    if (this.stopping) return
    const logPaths = this.plan.nodes.map(({ logPath }) => logPath)
    const attention = new Attention(logPaths, this.ending.signal)
    // Queries them independently: one that does not reply must not delay the others.
    await Promise.all(this.probes.map(probe => this.follow(probe, attention)))
  }

  private async follow(probe: Probe, attention: Attention): Promise<void> {
    const { node } = probe
    for (let wasLockedOut = false; !this.stopping; wasLockedOut = probe.isLockedOut) {
      if (!this.askedAtMs.has(node)) this.askedAtMs.set(node, performance.now())
      this.heard(node, await this.observer.look(probe, this.returning.has(node)))
      if (this.askedAtMs.has(node) || this.returning.has(node)) attention.rouse()
      this.spares?.keep(node)
      await this.greetReturning(probe)
      if (probe.isLockedOut && !wasLockedOut) {
        this.tell(`${node.name} demands a login that no file holds; it runs, but its role is not known here`)
      }
      await attention.pause()
    }
  }

  /** A stopped or hung process still exists but does not work: only this detects it. */
  private heard(node: Node, answered: boolean): void {
    const now = performance.now()
    const process = this.processes.find(each => each.node === node)
    if (answered) {
      this.askedAtMs.delete(node)
      if (this.silent.delete(node)) this.tell(`${node.name} answers again`)
    } else if (process?.pid === undefined || this.returning.has(node)) {
      this.askedAtMs.delete(node)
      this.silent.delete(node)
    } else if (now - (this.askedAtMs.get(node) ?? now) > silenceMs && !this.silent.has(node)) {
      this.silent.add(node)
      this.tell(`${this.titleOf(node)} does not answer, though its process ${process.pid} is there`)
    }
  }

  /**
   * Stops the proxy, then the sentinels, so that they do not detect a failure; and primaries last, so that
   * replicas have all data.
   */
  async stop(): Promise<void> {
    if (this.stopping) return
    this.ending.abort()
    for (const restart of this.restarts) clearTimeout(restart)
    for (const probe of this.probes) probe.close()
    await this.proxy?.stop()
    const rank = (process: NodeProcess) =>
      process.node.kind === 'sentinel' ? 0 : this.observer.isPrimary(process.node) ? 2 : 1
    for (const turn of [0, 1, 2]) {
      await Promise.all(
        this.processes.filter(process => rank(process) === turn).map(process => process.stop()),
      )
    }
    for (const node of this.plan.nodes) this.spares?.keep(node)
  }

  private died(process: NodeProcess, why: string): void {
    if (this.stopping) return
    const { node } = process
    this.observer.died(node)
    this.tell(`${this.titleOf(node)} ${why}; it is started again in ${restartDelayMs / 1000} s`)
    const restart = setTimeout(() => {
      this.restarts.delete(restart)
      try {
        this.spares?.restore(node)
        if (!existsChecked(node.configPath)) {
          this.tell(
            `${node.name} stays down: ${node.configPath} is gone. A restart of the appliance writes it anew`,
          )
          return
        }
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

  private async greetReturning(probe: Probe): Promise<void> {
    const { node } = probe
    const greeting = this.returning.has(node) ? await this.observer.greeting(probe) : undefined
    if (greeting === undefined) return
    this.tell(`${node.name} ${greeting}`)
    this.returning.delete(node)
  }

  /** As the subject of a sentence. */
  private titleOf(node: Node): string {
    if (!this.observer.isPrimary(node)) return node.name
    return `${node.name}, the primary${node.shard === undefined ? '' : ` of shard ${node.shard}`},`
  }

  private tell(what: string): void {
    if (!this.stopping) console.log(`${new Date().toISOString().slice(11, 23)}  ${what}`)
  }
}
