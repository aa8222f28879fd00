/* A cluster in which each shard has a sync set. */
import { type ClusterSetup, clusterOf, idOf, Shards } from '../cluster/shards.ts'
import { statusOf } from '../quorum/status.ts'
import type { VirtualDisk } from '../world/disk.ts'
import type { Machine } from '../world/machine.ts'

export class QuorumShards extends Shards {
  /** The shard to which each disk belongs; disks may change their machines. */
  readonly homes = new Map<VirtualDisk, number>()

  constructor(seed: number, setup: ClusterSetup) {
    super(seed, setup)
    for (const [i, { disk }] of this.servers.entries()) this.homes.set(disk, i % setup.shards)
  }

  shardOf({ disk }: Machine): number {
    return this.homes.get(disk)!
  }

  nodesOf(shard: number): Machine[] {
    return this.servers.filter(server => this.shardOf(server) === shard)
  }

  leaderOf(shard: number): Machine | undefined {
    return this.nodesOf(shard).find(
      server =>
        server.isReady &&
        server.node.quorum.state === 'leader' &&
        clusterOf(server).topology.myself.isPrimary,
    )
  }

  /** Kills the server, and gives it a disk with nothing but its configuration, and perhaps its nodes.conf. */
  empty(server: Machine, keepsNodes = false): void {
    const shard = this.shardOf(server)
    const nodes = keepsNodes ? server.disk.text('nodes.conf') : null
    const { nodeTimeoutMs, directives } = this.setup
    server.kill()
    server.replaceDisk(
      ['cluster-enabled yes', `cluster-node-timeout ${nodeTimeoutMs}`, ...directives].join('\n'),
    )
    this.homes.set(server.disk, shard)
    if (nodes !== null) server.disk.install('/nodes.conf', nodes)
  }

  /**
   * A server is told to replicate a node. `holdfast cluster fix` knows a blank disk only by its address, so
   * after a change of addresses it may take the place of another blank one, which gets its place in return.
   */
  rehome({ disk }: Machine, primaryId: string, blank: ReadonlySet<VirtualDisk>): void {
    const { homes } = this
    const primary = this.servers.find(server => server.isReady && idOf(server) === primaryId)
    if (primary === undefined || !blank.has(disk)) return
    const other = this.nodesOf(this.shardOf(primary)).find(each => each !== primary && blank.has(each.disk))
    if (other === undefined) return
    homes.set(other.disk, homes.get(disk)!)
    homes.set(disk, this.shardOf(primary))
  }

  /** Also what is wrong with a sync set. */
  setIllness(): string | null {
    const illness = this.illness()
    if (illness !== null) return illness
    for (const server of this.servers) {
      const leader = this.leaderOf(this.shardOf(server))
      if (leader === undefined) return `the shard of ${server.host} has no leader`
      const { id, state, isIntact } = statusOf(server)
      if (server !== leader && state !== 'follower') return `${server.host} has quorum_state:${state}`
      if (!isIntact) return `${server.host} is not intact`
      if (!statusOf(leader).members.includes(id)) return `${server.host} is not in its leader's set`
    }
    return null
  }
}
