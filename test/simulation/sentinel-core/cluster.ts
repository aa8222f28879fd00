/* A whole appliance in virtual time: servers, sentinels, network, clock, checkers. */
import { currentAddress } from '../../../sentinel/core/state.ts'
import { step as realStep } from '../../../sentinel/core/step.ts'
import { SentinelChecker } from '../checkers/sentinels.ts'
import { VirtualClock } from '../world/clock.ts'
import { VirtualNetwork } from '../world/network.ts'
import { SeededRandom } from '../world/random.ts'
import type { StepFunction } from './sentinel-node.ts'
import { SentinelNode } from './sentinel-node.ts'
import { ServerModel } from './server-model.ts'

export interface ClusterOptions {
  seed: number
  sentinels?: number
  servers?: number
  quorum?: number
  /** The priority of each server, 100 by default. */
  priorities?: number[]
  /** Further directives for master `m`, without `sentinel`: "parallel-syncs m 2". */
  directives?: string[]
  downAfter?: number
  /** The sentinels tick less often while nothing happens. */
  rests?: boolean
  /** The core to test; tests of the checkers pass defective ones. */
  step?: StepFunction
}

const TRACE_LINES = 120

export class Cluster {
  readonly clock = new VirtualClock()
  readonly random: SeededRandom
  readonly network: VirtualNetwork
  readonly checks = new SentinelChecker()
  readonly servers: ServerModel[] = []
  readonly sentinels: SentinelNode[] = []
  private readonly trace: string[] = []

  constructor(options: ClusterOptions) {
    this.random = new SeededRandom(options.seed)
    this.network = new VirtualNetwork(this.clock, this.random)
    this.setLatency(1, 3)
    const servers = options.servers ?? 3
    for (let i = 0; i < servers; i++) {
      const master = i === 0 ? null : serverHost(0)
      const priority = options.priorities?.[i] ?? 100
      const server = new ServerModel(serverHost(i), master, priority, this.network, this.random)
      server.peers = () => this.servers.filter(each => each !== server)
      server.onPromoted = promoted => {
        this.note(`${promoted.host} becomes a primary`)
        this.checks.promoted(promoted)
      }
      this.servers.push(server)
    }
    const count = options.sentinels ?? 3
    const quorum = options.quorum ?? Math.floor(count / 2) + 1
    const file = [
      `sentinel monitor m ${serverHost(0)} 6379 ${quorum}`,
      `sentinel down-after-milliseconds m ${options.downAfter ?? 1000}`,
      'sentinel failover-timeout m 6000',
      ...(options.directives ?? []).map(directive => `sentinel ${directive}`),
    ]
    const stepFunction = options.step ?? realStep
    for (let i = 0; i < count; i++) this.addSentinel(`10.0.2.${i + 1}`, file, stepFunction)
    for (const node of this.sentinels) node.rests = options.rests === true
  }

  private addSentinel(host: string, file: string[], stepFunction: StepFunction): void {
    let seen = 0
    const observer = {
      stepped: (node: SentinelNode, _event: unknown, actions: never[]) => {
        for (; seen < node.published.length; seen++) this.note(`${host} ${node.published[seen]!.text}`)
        this.checks.stepped(node, actions)
      },
      restarted: (node: SentinelNode) => this.checks.restarted(node),
    }
    const node = new SentinelNode(
      host,
      file,
      this.network,
      this.random,
      observer as ConstructorParameters<typeof SentinelNode>[4],
      stepFunction,
    )
    this.sentinels.push(node)
    this.clock.after(this.random.between(0, 300), () => node.start())
  }

  setLatency(leastMs: number, mostMs: number): void {
    this.network.fastestMs = leastMs
    this.network.slowestMs = mostMs - leastMs
  }

  note(text: string): void {
    this.trace.push(`${this.clock.now.toFixed(0).padStart(8)} ${text}`)
    if (this.trace.length > TRACE_LINES) this.trace.shift()
  }

  /** The last events, for a run that fails. */
  history(): string {
    return this.trace.join('\n')
  }

  run(ms: number): void {
    this.clock.runUntil(this.clock.now + ms)
  }

  /** Lets time pass until the condition holds; returns how long it took, or null after `limit`. */
  runUntil(limitMs: number, condition: () => boolean): number | null {
    const start = this.clock.now
    while (!condition()) {
      if (this.clock.now - start >= limitMs) return null
      this.run(20)
    }
    return this.clock.now - start
  }

  /** All hosts, to partition. */
  hosts(): string[] {
    return [...this.servers, ...this.sentinels].map(each => each.host)
  }

  /** Cuts the hosts off from all others, either in one direction (what they send is lost) or in both. */
  isolate(hosts: readonly string[], oneWay = false): void {
    for (const inside of hosts) {
      for (const outside of this.hosts()) {
        if (hosts.includes(outside)) continue
        this.network.cut(inside, outside)
        if (!oneWay) this.network.cut(outside, inside)
      }
    }
  }

  /** Why the appliance is not in its final state yet, or null. */
  disagreement(): string | null {
    const primaries = this.servers.filter(each => each.alive && each.masterHost === null)
    if (primaries.length !== 1) return `primaries: ${primaries.map(each => each.host).join(' ') || 'none'}`
    const primary = primaries[0]!
    for (const server of this.servers) {
      if (server !== primary && server.masterHost !== primary.host)
        return `${server.host} follows ${server.masterHost}`
    }
    for (const node of this.sentinels) {
      for (const master of node.state.masters.values()) {
        const { host } = currentAddress(master)
        if (host !== primary.host) return `${node.host} names ${host}`
        if (master.odown) return `${node.host} has the primary as down`
        if (master.failoverState !== 'none') return `${node.host} is in ${master.failoverState}`
      }
    }
    return null
  }

  /** The primary that all sentinels name. */
  primary(): ServerModel {
    const disagreement = this.disagreement()
    if (disagreement !== null) throw new Error(disagreement)
    return this.servers.find(each => each.masterHost === null)!
  }
}

export function serverHost(index: number): string {
  return `10.0.1.${index + 1}`
}
