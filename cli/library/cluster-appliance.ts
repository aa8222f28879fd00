/* An appliance that is a cluster. Once formed, its nodes decide everything; this asks them, and waits. */
import { keySlot } from '../../shared/bytes/key-slot.ts'
import { findGaps } from '../core/deployment/gaps.ts'
import { type Cluster, isAt, type NodeTable } from '../core/deployment/model.ts'
import { askTable } from '../core/deployment/question.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { host } from '../core/local/layout.ts'
import { isOfShardProxy, PARTIAL_COVERAGE, SPANNING_WRITES } from '../core/local/shard-proxy.ts'
import type { Operation } from '../core/operation/operation.ts'
import { failOver } from '../jobs/cluster/failover.ts'
import { create } from '../jobs/cluster/grow.ts'
import { isHeard, lackOfAgreement, lackOfService } from '../jobs/cluster/nodes.ts'
import { evenSlots } from '../jobs/cluster/plan.ts'
import { suspectersOf } from '../jobs/cluster/report.ts'
import type * as api from './api.d.ts'
import { DOWN_AFTER_MS, hasQuorumWrites, REPLICAS, serverDirectives } from './defaults.ts'
import { activeAmong, addressOf, Fleet } from './fleet.ts'
import type { TestNode } from './test-node.ts'

interface TestShard extends api.Shard {
  readonly servers: TestNode[]
}

export class ClusterAppliance extends Fleet<api.ClusterOptions> implements api.ClusterAppliance {
  readonly shards: TestShard[] = []

  get seeds(): api.ClusterAppliance['seeds'] {
    return this.servers.map(addressOf)
  }

  get options(): api.ClusterAppliance['options'] {
    const { password } = this.given
    return { redisOptions: password === undefined ? {} : { password } }
  }

  async start(): Promise<void> {
    const { shards, replicas = REPLICAS, password, downAfterMs = DOWN_AFTER_MS, config = {} } = this.given
    const ofProxy = Object.entries(config).filter(([name]) => isOfShardProxy(name))
    const ofServers = Object.fromEntries(Object.entries(config).filter(([name]) => !isOfShardProxy(name)))
    const given = { ...this.given, config: { ...Object.fromEntries([PARTIAL_COVERAGE]), ...ofServers } }
    for (const slots of evenSlots(shards)) {
      const servers: TestNode[] = []
      while (servers.length <= replicas) {
        const directives = {
          'cluster-enabled': true,
          'cluster-port': (await this.reserve()).port,
          // A node that meets no other does not learn its address.
          'cluster-announce-ip': host,
          'cluster-node-timeout': downAfterMs,
          'cluster-allow-replica-migration': false,
          ...serverDirectives(given, this.deploymentId),
        }
        servers.push(await this.add('server', password, directives))
      }
      this.shards.push({
        servers,
        slots: [slots[0]!, slots.at(-1)!],
        primary: () => this.primaryAmong(servers),
        replicas: () => this.replicasAmong(servers),
        failover: () => this.failoverAmong(servers),
        kill: async () => this.kill(await this.primaryAmong(servers)),
      })
    }
    await this.startAll()
    const groups = this.shards.map(({ servers }) => servers.map(addressOf))
    await this.until('The cluster did not form', op => create(op, groups))
    await this.add('proxy', password, {
      shards: this.servers.map(({ port }) => `${host}:${port}`),
      'deployment-id': this.deploymentId,
      masteruser: 'default',
      masterauth: password,
      ...Object.fromEntries([...(this.given.cache ? [SPANNING_WRITES] : []), ...ofProxy]),
    })
    await Promise.all([this.startAll(), this.healthy()])
  }

  shardOf(key: string | Uint8Array): api.Shard {
    if (typeof key !== 'string' && !ArrayBuffer.isView(key))
      throw new TypeError('The key must be a string or a Buffer.')
    const bytes = Buffer.from(key)
    const slot = keySlot(bytes, 0, bytes.length)
    return this.shards.find(({ slots: [, last] }) => slot <= last)!
  }

  primaries(): Promise<TestNode[]> {
    return Promise.all(this.shards.map(({ servers }) => this.primaryAmong(servers)))
  }

  async healthy(): Promise<void> {
    await this.until('The cluster is not healthy', op => this.#lackIn(op, this.shards))
  }

  protected primaryAmong(servers: readonly TestNode[]): Promise<TestNode> {
    return this.until('The shard has no primary', async ({ connections }) => {
      // A survey would need INFO, which a test may have forbidden.
      const tables = activeAmong(this.servers).map(each => connections.session(each).then(askTable))
      return primaryIn(await Promise.all(tables), servers)
    })
  }

  protected async handOver(op: Operation, _old: TestNode, heir: TestNode): Promise<unknown> {
    const id = await op.ask<string>(heir, 'CLUSTER', 'MYID')
    return failOver(op, id, undefined, { seeds: activeAmong(this.servers), follows: 'nothing' })
  }

  protected async afterDeath(victim: TestNode): Promise<unknown> {
    const shard = this.shards.find(({ servers }) => servers.includes(victim))!
    return this.until('The failover did not happen', async op => {
      if (!this.canLead(shard.servers)) return null
      const voters = (await this.#survey(op)).nodes.filter(
        node => isHeard(node) && node.line.slots.length > 0,
      )
      if (!hasQuorumWrites(this.given) && voters.length <= this.shards.length / 2) return null
      return this.#lackIn(
        op,
        this.shards.every(({ servers }) => this.canLead(servers)) ? this.shards : [shard],
      )
    })
  }

  /** @throws Mistake unless all active nodes are heard */
  async #survey(op: Operation): Promise<Cluster> {
    const active = activeAmong(this.servers)
    if (active.length === 0) throw new Mistake('no server runs')
    const cluster = await op.cluster({ seeds: active, follows: 'nothing' })
    const silent = active.find(server => !cluster.nodes.some(node => isHeard(node) && isAt(node, server)))
    if (silent !== undefined) throw new Mistake(`${silent.name} does not answer`)
    return cluster
  }

  /** What is wrong with these shards. If they are all, the cluster must serve, too. */
  async #lackIn(op: Operation, shards: readonly TestShard[]): Promise<string | null> {
    const cluster = await this.#survey(op)
    for (const { servers } of shards) {
      const primary = primaryIn(
        cluster.nodes.filter(isHeard).map(({ table }) => table!),
        servers,
      )
      if (typeof primary === 'string') return primary
      const { problems } = await findGaps(op.connections, activeAmong(servers))
      if (problems.length > 0) return problems.join(', ')
    }
    if (shards.length < this.shards.length) return null
    // Its vote could be missing.
    const suspect = cluster.nodes.find(node => isHeard(node) && suspectersOf(cluster, node).length > 0)
    if (suspect !== undefined) return `a node takes ${suspect.where} for down`
    return lackOfService(cluster.nodes) ?? lackOfAgreement(cluster)
  }
}

/** The active server to which all nodes ascribe a shard's slots, or why there is none. */
function primaryIn(tables: readonly NodeTable[], servers: readonly TestNode[]): TestNode | string {
  const primary = activeAmong(servers).find(({ port }) =>
    tables.every(({ lines }) => lines.some(({ tcpPort, slots }) => tcpPort === port && slots.length > 0)),
  )
  return (
    primary ?? `the nodes agree on no running primary among ${servers.map(({ name }) => name).join(', ')}`
  )
}
