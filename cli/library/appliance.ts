/* startAppliance(). The sentinels decide everything; this only asks them, and waits. */
import { setTimeout as sleep } from 'node:timers/promises'
import { QUORUM_MODES } from '../../server/config/settings.ts'
import { askSentinel, askServer, health, Probe } from '../appliance/health.ts'
import { host, masterName } from '../appliance/layout.ts'
import type { Kind } from '../become.ts'
import type * as api from './api.d.ts'
import { checkDirectives, checkOptions, directives, integer, oneOf, TIMEOUT_MS, text } from './options.ts'
import { reservePort } from './ports.ts'
import { TestNode } from './test-node.ts'
import { Workspace } from './workspace.ts'

const POLL_MS = 25
const NODES_MAX = 16
/** Long enough for a busy machine: a test should see no failover that it did not ask for. */
const DOWN_AFTER_MS = 5000
const REFUSED_AFTER_MS = 200
const FAILOVER_TIMEOUT_MS = 5000

export const startAppliance: typeof api.startAppliance = async (options: api.ApplianceOptions = {}) => {
  checkOptions(options, {
    name: text,
    replicas: integer(1, NODES_MAX),
    sentinels: integer(1, NODES_MAX),
    password: text,
    sentinelPassword: text,
    quorumWrites: oneOf(QUORUM_MODES),
    config: directives,
    downAfterMs: integer(1),
    timeoutMs: integer(1),
  })
  checkDirectives(options.config ?? {})
  if (hasQuorumWrites(options) && options.replicas === 1) {
    throw new TypeError('The option quorumWrites needs two replicas: with one, any failure stops the writes.')
  }
  const appliance = new TestAppliance(options)
  try {
    await appliance.start()
    return appliance
  } catch (error) {
    await appliance.stop()
    throw error
  }
}

function hasQuorumWrites({ quorumWrites = 'no' }: api.ApplianceOptions): boolean {
  return quorumWrites !== 'no'
}

/** What a wait is for, or else what stands in its way. */
type Look<T> = (probes: Probe<TestNode>[]) => Promise<T | string>

class TestAppliance implements api.Appliance {
  readonly name: string
  readonly servers: TestNode[] = []
  readonly sentinels: TestNode[] = []
  readonly #given: api.ApplianceOptions
  readonly #timeoutMs: number
  readonly #workspace = new Workspace()
  #stopped: Promise<void> | undefined

  constructor(options: api.ApplianceOptions) {
    this.name = options.name ?? masterName
    this.#given = options
    this.#timeoutMs = options.timeoutMs ?? TIMEOUT_MS
  }

  get options(): api.Appliance['options'] {
    const { password, sentinelPassword } = this.#given
    return {
      name: this.name,
      sentinels: this.sentinels.map(({ port }) => ({ host, port })),
      ...(password === undefined ? {} : { password }),
      ...(sentinelPassword === undefined ? {} : { sentinelPassword }),
    }
  }

  async start(): Promise<void> {
    const {
      replicas = 2,
      sentinels = 3,
      password,
      sentinelPassword,
      quorumWrites,
      downAfterMs = 0,
    } = this.#given
    const quorum = { 'quorum-writes': quorumWrites, 'quorum-timeout': Math.max(downAfterMs, DOWN_AFTER_MS) }
    const config = {
      appendonly: true,
      'repl-diskless-sync-delay': 0,
      masterauth: password,
      ...(hasQuorumWrites(this.#given) ? quorum : {}),
      ...this.#given.config,
    }
    const primary = await this.#add('server', password, config)
    await primary.restart()
    for (let i = 0; i < replicas; i++)
      await this.#add('server', password, { ...config, replicaof: [host, primary.port] })
    await startAll(this.servers.slice(1))
    // Sentinels that start earlier learn of the replicas only with their second INFO.
    await this.#until('The replicas did not connect', async ([probe]) => {
      const connected = (probe && (await askServer(probe))?.connectedReplicas) ?? 0
      return connected >= replicas || `the primary has ${connected}`
    })
    const sentinel = this.#monitoring(primary, Math.floor(sentinels / 2) + 1)
    for (let i = 0; i < sentinels; i++) await this.#add('sentinel', sentinelPassword, { sentinel })
    await startAll(this.sentinels)
    await this.healthy()
  }

  primary(): Promise<TestNode> {
    return this.#until('The sentinels name no primary', async probes => {
      const asked = probes.filter(({ node }) => node.kind === 'sentinel')
      const views = await Promise.all(asked.map(probe => askSentinel(probe, this.name)))
      const ports = [...new Set(views.map(view => view?.primaryPort))]
      if (ports.length !== 1) return asked.length === 0 ? 'none is running' : 'they do not agree'
      const named = this.servers.find(({ port }) => port === ports[0])
      if (named === undefined) return 'they do not answer'
      return named.active ? named : `${named.name} is down and has not been replaced`
    })
  }

  async replicas(): Promise<TestNode[]> {
    const primary = await this.primary()
    return this.servers.filter(server => server !== primary && server.pid !== undefined)
  }

  async failover(): Promise<TestNode> {
    const old = await this.#healthy()
    if (!this.#hasReplica(old)) throw new Error('There can be no failover: no replica is running.')
    let refusal = 'the sentinels have begun it'
    await this.#until('The failover did not happen', async probes => {
      const probe = probes.find(({ node }) => node.kind === 'sentinel')
      const view = probe && (await askSentinel(probe, this.name))
      if (probe === undefined || view === undefined) return 'no sentinel answers'
      if (view.primaryPort !== old.port) return true
      if (view.flags === 'master')
        refusal = (await probe.refusal('SENTINEL', 'FAILOVER', this.name)) ?? refusal
      return refusal
    })
    return this.#healthy()
  }

  async kill(node?: api.Server): Promise<TestNode> {
    const victim = node === undefined ? await this.primary() : this.#own(node)
    await victim.kill()
    const canLead = hasQuorumWrites(this.#given) ? mostAreActive(this.servers) : this.#hasReplica(victim)
    if (victim.kind === 'server' && mostAreActive(this.sentinels) && canLead) await this.#healthy()
    return victim
  }

  async restart(node?: api.Server): Promise<void> {
    await startAll(
      node === undefined ? this.#nodes().filter(({ pid }) => pid === undefined) : [this.#own(node)],
    )
    await this.#healthy()
  }

  async healthy(): Promise<void> {
    await this.#healthy()
  }

  stop(): Promise<void> {
    this.#stopped ??= Promise.allSettled(this.#nodes().map(node => node.stop())).then(() =>
      this.#workspace.close(),
    )
    return this.#stopped
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #nodes(): TestNode[] {
    return [...this.servers, ...this.sentinels]
  }

  #own(node: api.Server): TestNode {
    const own = this.#nodes().find(each => each === node)
    if (own === undefined)
      throw new TypeError('The node must be one of the servers or sentinels of this appliance.')
    return own
  }

  #hasReplica(of: TestNode): boolean {
    return this.servers.some(server => server !== of && server.active)
  }

  async #add(kind: Kind, password: string | undefined, config: api.Directives): Promise<TestNode> {
    const nodes = kind === 'server' ? this.servers : this.sentinels
    const name = `${kind}-${nodes.length + 1}`
    const reservation = await reservePort()
    try {
      nodes.push(
        new TestNode(this.#workspace, {
          kind,
          name,
          reservation,
          password,
          config,
          timeoutMs: this.#timeoutMs,
        }),
      )
    } catch (error) {
      reservation.release()
      throw error
    }
    return nodes.at(-1)!
  }

  /** The arguments of a sentinel's `sentinel` lines. */
  #monitoring(primary: TestNode, quorum: number): api.Argument[][] {
    const { name } = this
    const { password, sentinelPassword, downAfterMs = DOWN_AFTER_MS } = this.#given
    return [
      ['monitor', name, host, primary.port, quorum],
      ['down-after-milliseconds', name, downAfterMs],
      ['refused-after-milliseconds', name, REFUSED_AFTER_MS],
      ['failover-timeout', name, FAILOVER_TIMEOUT_MS],
      ['parallel-syncs', name, NODES_MAX],
      ...(password === undefined ? [] : [['auth-pass', name, password]]),
      ...(sentinelPassword === undefined ? [] : [['sentinel-pass', sentinelPassword]]),
    ]
  }

  /** @returns the primary */
  #healthy(): Promise<TestNode> {
    return this.#until('The appliance is not healthy', async probes => {
      const { problems, primary } = await health(probes, this.name)
      return problems.length === 0 && primary !== undefined ? primary : problems.join(', ')
    })
  }

  /** Looks at the active nodes again and again. Connections last only this long, so none is left open. */
  async #until<T extends TestNode | true>(failure: string, look: Look<T>): Promise<T> {
    const loginsOf = ({ options: { password } }: TestNode) => (password ? [{ user: '', password }] : [])
    const probes = this.#nodes().map(node => new Probe(node, () => loginsOf(node)))
    const deadline = performance.now() + this.#timeoutMs
    try {
      for (;;) {
        await sleep(POLL_MS)
        if (this.#stopped) throw new Error('The appliance has been stopped.')
        const seen = await look(probes.filter(({ node }) => node.active))
        if (typeof seen !== 'string') return seen
        if (performance.now() < deadline) continue
        const logs = this.#nodes().map(node => node.lastWords())
        throw new Error([`${failure} after ${this.#timeoutMs} ms: ${seen}.`, ...logs].join('\n\n'))
      }
    } finally {
      for (const probe of probes) probe.close()
    }
  }
}

function mostAreActive(nodes: readonly TestNode[]): boolean {
  return nodes.filter(node => node.active).length > nodes.length / 2
}

/** Waits for all, also if one fails. */
async function startAll(nodes: readonly TestNode[]): Promise<void> {
  const starts = nodes.map(node => node.restart())
  await Promise.allSettled(starts)
  await Promise.all(starts)
}
