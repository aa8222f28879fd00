/* Shards with quorum writes, for scenarios that are written step by step. */
import { idOf, slotOf } from '../cluster/shards.ts'
import type { Machine } from '../world/machine.ts'
import { QuorumShards } from './quorum-shards.ts'

export const ONE = '$1\r\n1'
/** The first shard has its slot. */
export const KEY = 'b'
export const SLOT = slotOf(KEY)

export class Scene extends QuorumShards {
  /** The first two shards, each with its primary first. */
  readonly a = this.nodesOf(0)
  readonly b = this.nodesOf(1)

  constructor(
    shards = 2,
    directives = ['quorum-writes receipt'],
    servers = 3 * shards,
    nodeTimeoutMs = 1000,
  ) {
    const usual = ['appendonly yes', 'save ""', 'quorum-lease 400', 'quorum-timeout 800']
    super(1, { shards, servers, nodeTimeoutMs, directives: [...usual, ...directives] })
    this.form()
    if (directives.includes('quorum-writes receipt') && servers === 3 * shards) this.heal()
  }

  heal(): void {
    this.world.network.heal()
    for (const server of this.servers) if (!server.isRunning) server.boot()
    this.until(() => this.setIllness() === null)
  }

  elect(server: Machine, how = ' TAKEOVER'): void {
    this.demand(server, `CLUSTER FAILOVER${how}`)
    this.until(() => this.nodesOf(this.shardOf(server)).some(each => each === server && isServing(each)))
  }

  /** Waits for a leader of the shard other than that server. */
  successorOf(server: Machine): Machine {
    const find = () => this.nodesOf(this.shardOf(server)).find(each => each !== server && isServing(each))
    this.until(() => find() !== undefined)
    return find()!
  }

  migrate(from: Machine, to: Machine, slots = `${SLOT} ${SLOT}`): string | null {
    return this.ask(from, `CLUSTER MIGRATESLOTS SLOTSRANGE ${slots} NODE ${idOf(to)}`)
  }

  job(server: Machine) {
    return server.node.slotMigrations!.jobs.at(-1)
  }

  /** Some states last for a single round trip. */
  reach(holds: () => boolean): void {
    for (let n = 0; n < 20_000 && !holds(); n++) this.world.run(0.02)
    this.world.runUntil(holds)
  }

  cut(ones: Machine[], others: Machine[]): void {
    for (const { host } of ones) {
      for (const other of others) {
        this.world.network.cut(host, other.host)
        this.world.network.cut(other.host, host)
      }
    }
  }

  openSlot(): void {
    this.demand(this.b[0], `CLUSTER SETSLOT ${SLOT} IMPORTING ${idOf(this.a[0])}`)
    this.demand(this.a[0], `CLUSTER SETSLOT ${SLOT} MIGRATING ${idOf(this.b[0])}`)
  }
}

export function isServing(server: Machine): boolean {
  return server.isReady && server.node.quorum.state === 'leader' && server.node.quorum.shard!.isSettled
}
