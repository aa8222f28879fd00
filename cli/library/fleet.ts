/* What all appliances share: their processes, the waits for what those do, and the failover of a shard. */

import { randomBytes } from 'node:crypto'
import type { Program } from '../become.ts'
import { bareTarget, login, type Target } from '../core/connect/target.ts'
import type { Place } from '../core/deployment/model.ts'
import { masterName } from '../core/local/layout.ts'
import { membersFor } from '../core/local/members.ts'
import { type Operation, operate } from '../core/operation/operation.ts'
import type * as api from './api.d.ts'
import { hasQuorumWrites } from './defaults.ts'
import { TIMEOUT_MS } from './options.ts'
import { type Reservation, reservePort } from './ports.ts'
import { TestNode } from './test-node.ts'
import { Workspace } from './workspace.ts'

const POLL_MS = 25

export abstract class Fleet<Options extends api.ApplianceOptions> {
  readonly servers: TestNode[] = []
  readonly sentinels: TestNode[] = []
  protected readonly proxies: TestNode[] = []
  protected readonly deploymentId: string = randomBytes(8).toString('hex')
  readonly #given: Options
  readonly #workspace = new Workspace()
  readonly #reservations: Reservation[] = []
  readonly #ending = new AbortController()
  #stopped: Promise<void> | undefined

  constructor(given: Options) {
    this.#given = given
  }

  /** No property, so that an appliance that is printed shows no password. */
  protected get given(): Options {
    return this.#given
  }

  get proxy(): TestNode {
    return this.proxies[0]!
  }

  get url(): string {
    return this.proxy.url
  }

  abstract healthy(): Promise<void>
  protected abstract primaryAmong(servers: readonly TestNode[]): Promise<TestNode>
  /** @param heir may be passed over */
  protected abstract handOver(op: Operation, old: TestNode, heir: TestNode): Promise<unknown>
  /** Waits for what the others do about it, if they can. */
  protected abstract afterDeath(victim: TestNode): Promise<unknown>

  async kill(node: api.Server): Promise<TestNode> {
    const victim = this.#own(node)
    await victim.kill()
    await this.afterDeath(victim)
    return victim
  }

  async restart(node?: api.Server): Promise<void> {
    await (node === undefined ? this.startAll() : this.#own(node).restart())
    await this.healthy()
  }

  stop(): Promise<void> {
    this.#ending.abort()
    this.#stopped ??= Promise.allSettled(this.#nodes().map(node => node.stop())).then(() => {
      for (const reservation of this.#reservations) reservation.release()
      return this.#workspace.close()
    })
    return this.#stopped
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  protected async replicasAmong(servers: readonly TestNode[]): Promise<TestNode[]> {
    const primary = await this.primaryAmong(servers)
    return servers.filter(server => server !== primary && server.pid !== undefined)
  }

  protected async failoverAmong(servers: readonly TestNode[]): Promise<TestNode> {
    const voters = votersAmong(servers).filter(({ active }) => active)
    if (voters.length < 2) throw new Error('There can be no failover: no replica is running.')
    await this.healthy()
    const old = await this.primaryAmong(servers)
    await this.until('The failover did not happen', op =>
      this.handOver(op, old, voters.find(each => each !== old)!),
    )
    await this.healthy()
    return this.primaryAmong(servers)
  }

  /** Whether enough of a shard's servers run for one of them to be its primary. */
  protected canLead(servers: readonly TestNode[]): boolean {
    const voters = votersAmong(servers)
    return hasQuorumWrites(this.given) ? mostAreActive(voters) : voters.some(({ active }) => active)
  }

  /** A port that is ours until stop(). */
  protected async reserve(): Promise<Reservation> {
    const reservation = await reservePort()
    this.#reservations.push(reservation)
    return reservation
  }

  /** The node is not started yet. */
  protected async add(
    kind: Program,
    password: string | undefined,
    config: api.Directives,
  ): Promise<TestNode> {
    const nodes = { server: this.servers, sentinel: this.sentinels, proxy: this.proxies }[kind]
    const { timeoutMs = TIMEOUT_MS } = this.given
    const plan = { kind, name: `${kind}-${nodes.length + 1}`, password, config, timeoutMs }
    nodes.push(new TestNode(this.#workspace, { ...plan, reservation: await this.reserve() }))
    return nodes.at(-1)!
  }

  /** Starts the nodes that are not running. Waits for all, also if one fails. */
  protected async startAll(): Promise<void> {
    const starts = this.#nodes().flatMap(node => (node.pid === undefined ? node.restart() : []))
    await Promise.allSettled(starts)
    await Promise.all(starts)
  }

  /** With the logins of a second site too, which has the same passwords. */
  protected get target(): Target {
    const { name = masterName, password, sentinelPassword } = this.given
    const [server, sentinel] = [login('', password), login('', sentinelPassword)]
    const seeds = this.sentinels.length > 0 ? this.sentinels : this.servers
    return { ...bareTarget(seeds.map(addressOf)), name, logins: { url: undefined, server, sentinel } }
  }

  /** Connections last only as long as the job, so none is left open. */
  protected run<T>(failure: string, job: (op: Operation) => Promise<T>): Promise<T> {
    const { timeoutMs: waitMs = TIMEOUT_MS } = this.given
    const gaveUp = (lack: string): string =>
      [`${failure} after ${waitMs} ms: ${lack}`, ...this.#nodes().map(node => node.lastWords())].join('\n\n')
    const options = { waitMs, gaveUp, pollMs: POLL_MS, signal: this.#ending.signal, warn() {} }
    return operate(this.target, options, job).catch(error => {
      throw this.#stopped ? new Error('The appliance has been stopped.') : error
    })
  }

  /** @param look returns what the wait is for, or else says what stands in its way */
  protected until<T>(failure: string, look: (op: Operation) => Promise<T | string>): Promise<T> {
    return this.run(failure, op => op.until(() => look(op)))
  }

  #own(node: api.Server): TestNode {
    const own = this.#nodes().find(each => each === node)
    if (own !== undefined) return own
    const kinds = this.sentinels.length > 0 ? 'servers or sentinels' : 'servers'
    throw new TypeError(`The node must be one of the ${kinds} of this appliance.`)
  }

  #nodes(): TestNode[] {
    return [...this.servers, ...this.sentinels, ...this.proxies]
  }
}

export function addressOf({ host, port }: TestNode): Place {
  return { host, port }
}

/** Only these are asked: a paused one would hold up every look. */
export function activeAmong(nodes: readonly TestNode[]): TestNode[] {
  return nodes.filter(({ active }) => active)
}

export function mostAreActive(nodes: readonly TestNode[]): boolean {
  return activeAmong(nodes).length > nodes.length / 2
}

function votersAmong(servers: readonly TestNode[]): TestNode[] {
  const members = membersFor(servers)
  return servers.filter((_, at) => members[at]!.role === 'voter')
}
