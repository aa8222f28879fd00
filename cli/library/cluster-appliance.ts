/* An appliance that is a cluster. Once formed, its nodes decide everything; this asks them, and waits. */
import { keySlot } from '../../shared/bytes/key-slot.ts'
import { askServer, health } from '../appliance/health.ts'
import { host } from '../appliance/layout.ts'
import type { Probe } from '../appliance/probe.ts'
import { evenSlots } from '../cluster/plan.ts'
import type * as api from './api.d.ts'
import { dissentIn, form, opinionsOf, primaryIn, type ShardPlan } from './cluster-nodes.ts'
import { DOWN_AFTER_MS, hasQuorumWrites, REPLICAS, serverDirectives } from './defaults.ts'
import { Fleet, mostAreActive, votersAmong } from './fleet.ts'
import type { TestNode } from './test-node.ts'

/** A node gives a manual failover up after five seconds, and its primary pauses for one more. */
const FAILOVER_AGAIN_MS = 7000

export class ClusterAppliance implements api.ClusterAppliance {
  readonly servers: TestNode[]
  readonly shards: (ShardPlan & api.Shard)[] = []
  readonly #given: api.ClusterOptions
  readonly #fleet: Fleet

  constructor(options: api.ClusterOptions) {
    this.#given = options
    this.#fleet = new Fleet(options)
    this.servers = this.#fleet.servers
  }

  get seeds(): api.ClusterAppliance['seeds'] {
    return this.servers.map(({ port }) => ({ host, port }))
  }

  get options(): api.ClusterAppliance['options'] {
    const { password } = this.#given
    return { redisOptions: password === undefined ? {} : { password } }
  }

  async start(): Promise<void> {
    const { shards, replicas = REPLICAS, password, downAfterMs = DOWN_AFTER_MS } = this.#given
    for (const slots of evenSlots(shards)) {
      const servers: TestNode[] = []
      while (servers.length <= replicas) {
        const config = {
          'cluster-enabled': true,
          'cluster-port': (await this.#fleet.reserve()).port,
          // A node that meets no other does not learn its address.
          'cluster-announce-ip': host,
          'cluster-node-timeout': downAfterMs,
          'cluster-allow-replica-migration': false,
          ...serverDirectives(this.#given, this.#fleet.deploymentId),
        }
        servers.push(await this.#fleet.add('server', password, config))
      }
      this.shards.push(this.#handle({ servers, slots: [slots[0]!, slots.at(-1)!] }))
    }
    await this.#fleet.start()
    await this.#fleet.until('The cluster did not form', probes => form(this.shards, probes))
    await Promise.all(this.shards.map(({ servers }) => this.#fleet.found(null, servers)))
    await this.healthy()
  }

  shardOf(key: string | Uint8Array): api.Shard {
    if (typeof key !== 'string' && !ArrayBuffer.isView(key))
      throw new TypeError('The key must be a string or a Buffer.')
    const bytes = Buffer.from(key)
    const slot = keySlot(bytes, 0, bytes.length)
    return this.shards.find(({ slots: [, last] }) => slot <= last)!
  }

  async primaries(): Promise<TestNode[]> {
    const primaries: TestNode[] = []
    for (const shard of this.shards) primaries.push(await this.#primary(shard))
    return primaries
  }

  async kill(node: api.Server): Promise<TestNode> {
    const victim = this.#fleet.own(node)
    const shard = this.shards.find(({ servers }) => servers.includes(victim))!
    await victim.kill()
    await this.#fleet.until('The failover did not happen', async probes => {
      const opinions = await opinionsOf(probes)
      if (typeof opinions === 'string') return opinions
      const voters = opinions.filter(({ own }) => own.slots.length > 0).length
      const canLead = ({ servers }: ShardPlan): boolean =>
        hasQuorumWrites(this.#given)
          ? mostAreActive(votersAmong(servers))
          : votersAmong(servers).some(({ active }) => active) && voters > this.shards.length / 2
      return !canLead(shard) || this.#examine(this.shards.every(canLead) ? this.shards : [shard], probes)
    })
    return victim
  }

  async restart(node?: api.Server): Promise<void> {
    await this.#fleet.start(node)
    await this.healthy()
  }

  async healthy(): Promise<void> {
    await this.#fleet.until('The cluster is not healthy', probes => this.#examine(this.shards, probes))
  }

  stop(): Promise<void> {
    return this.#fleet.stop()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  #handle(shard: ShardPlan): ShardPlan & api.Shard {
    return {
      ...shard,
      primary: () => this.#primary(shard),
      replicas: async () => {
        const primary = await this.#primary(shard)
        return shard.servers.filter(server => server !== primary && server.pid !== undefined)
      },
      failover: () => this.#failover(shard),
      kill: async () => this.kill(await this.#primary(shard)),
    }
  }

  #primary(shard: ShardPlan): Promise<TestNode> {
    return this.#fleet.until('The shard has no primary', async probes => {
      const opinions = await opinionsOf(probes)
      return typeof opinions === 'string' ? opinions : primaryIn(opinions, shard)
    })
  }

  async #failover(shard: ShardPlan): Promise<TestNode> {
    const active = votersAmong(shard.servers).filter(server => server.active)
    if (active.length < 2) throw new Error('There can be no failover: no replica is running.')
    await this.healthy()
    const old = await this.#primary(shard)
    const heir = active.find(server => server !== old)!
    let askedAtMs = Number.NEGATIVE_INFINITY
    await this.#fleet.until('The failover did not happen', async probes => {
      const probe = probes.find(({ node }) => node === heir)
      if (probe === undefined) return `${heir.name} is down`
      if ((await askServer(probe))?.role === 'primary') return true
      if (performance.now() - askedAtMs > FAILOVER_AGAIN_MS) {
        const refusal = await probe.refusal('CLUSTER', 'FAILOVER')
        if (refusal !== undefined) return refusal
        askedAtMs = performance.now()
      }
      return `${heir.name} has not been elected`
    })
    await this.healthy()
    return this.#primary(shard)
  }

  /** True, or what is wrong with these shards. If they are all, the cluster must serve, too. */
  async #examine(shards: readonly ShardPlan[], probes: Probe<TestNode>[]): Promise<true | string> {
    const opinions = await opinionsOf(probes)
    if (typeof opinions === 'string') return opinions
    for (const shard of shards) {
      const primary = primaryIn(opinions, shard)
      if (typeof primary === 'string') return primary
      const { problems } = await health(probes.filter(({ node }) => shard.servers.includes(node)))
      if (problems.length > 0) return problems.join(', ')
    }
    if (shards.length < this.shards.length) return true
    for (const probe of probes) {
      const info = String(await probe.ask('CLUSTER', 'INFO'))
      if (!info.includes('cluster_state:ok')) return `${probe.node.name} says that the cluster is down`
    }
    return dissentIn(opinions) ?? true
  }
}
