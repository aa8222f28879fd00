/*
 * What an operator does: move a slot with MIGRATE as redis-cli would, and repair what a cluster does not by
 * itself.
 */
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { runTask, type Task } from '../../../server/node/scheduler/task.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import type { Ledger } from './ledger.ts'
import { clusterOf, idOf, PORT, type Shards, slotOf } from './shards.ts'

/** Long, because a RESTORE that arrives after its MIGRATE was given up and repeated would undo writes. */
const MIGRATE_TIMEOUT_MS = 20_000
/** For this long the operator waits for the cluster to help itself. */
const PATIENCE_MS = 5000

const viewOf = (server: Machine) => clusterOf(server).topology

export class Operator {
  /** The slots that it has opened and not seen closed; all that it has ever opened. */
  readonly open = new Set<number>()
  readonly opened = new Set<number>()
  /** The imports whose claim a target could not save. */
  readonly unsaved = new Set<{ has(slot: number): boolean }>()
  /** The ID of the node whose disk was replaced, until it is forgotten; null if none was. */
  ghost: string | null = null
  hasReplacedDisk = false
  private readonly shards: Shards
  private readonly ledger: Ledger
  private readonly busy = new Set<number>()

  constructor(shards: Shards, ledger: Ledger) {
    this.shards = shards
    this.ledger = ledger
  }

  moveKeys(slot: number, source: Machine, target: Machine): void {
    if (this.open.has(slot)) return
    this.open.add(slot)
    this.opened.add(slot)
    this.work(slot, this.move(slot, source, target))
  }

  private work(slot: number, task: Task<unknown>): void {
    const { busy } = this
    busy.add(slot)
    runTask(
      (function* () {
        yield* task
        busy.delete(slot)
      })(),
    )
  }

  private *move(slot: number, source: Machine, target: Machine): Task {
    const { shards } = this
    const set = (how: string, node: Machine): string => `CLUSTER SETSLOT ${slot} ${how} ${idOf(node)}`
    const migrate = (key: string): [Machine, string] => [
      source,
      `MIGRATE ${target.host} ${PORT} ${key} 0 ${MIGRATE_TIMEOUT_MS} REPLACE`,
    ]
    const tag = shards.keys.find(key => slotOf(key) === slot)!
    const isDone = yield* shards.sequence([
      [target, set('IMPORTING', source)],
      [source, set('MIGRATING', target)],
      ...['0', 'old', '1'].map(name => migrate(`{${tag}}${name}`)),
      [target, set('NODE', target)],
      [source, set('NODE', target)],
    ])
    if (isDone) this.open.delete(slot)
  }

  /** Null if nothing is left to repair. */
  get unfinished(): string | null {
    if (this.ghost !== null) return `${this.ghost} is not forgotten`
    const open = this.shards.servers.find(
      each => viewOf(each).migrating.size + viewOf(each).importing.size > 0,
    )
    if (open !== undefined) return `${open.host} has open slots`
    return this.open.size > 0 ? `slot ${[...this.open]} is being moved` : null
  }

  /** Called a few times a second after the faults have ended. */
  repair(waitedMs: number): void {
    const { shards } = this
    if (!shards.servers.every(({ isReady }) => isReady)) return
    if (this.ghost !== null) return this.replaceGhost(this.ghost, waitedMs)
    if (waitedMs > PATIENCE_MS && !this.introduce()) this.cover()
    if (shards.illness() !== null) return
    for (const slot of shards.keys.map(slotOf)) if (!this.busy.has(slot)) this.close(slot)
  }

  /**
   * As `redis-cli --cluster fix`. A node that restarts from old files has marked its old keys as imported.
   */
  private close(slot: number): void {
    const { shards } = this
    const primaries = shards.servers.filter(server => viewOf(server).myself.isPrimary)
    const owner = primaries.find(server => viewOf(server).isOfOurShard(slot))
    if (owner === undefined) return
    const target = primaries.find(server => idOf(server) === viewOf(owner).migrating.get(slot)?.id)
    if (target !== undefined) return this.work(slot, this.move(slot, owner, target))
    const requests = primaries.flatMap((server): [Machine, string][] => {
      const isOpen = viewOf(server).importing.has(slot) || viewOf(server).migrating.has(slot)
      const isTorn = this.ledger.torn.has(slot) && server.node.server.keyspace.keysInSlot(slot) > 0
      const flush: [Machine, string][] = server === owner ? [] : [[server, `CLUSTER FLUSHSLOT ${slot}`]]
      return isOpen || (isTorn && server !== owner)
        ? [...flush, [server, `CLUSTER SETSLOT ${slot} STABLE`]]
        : []
    })
    if (requests.length === 0) this.open.delete(slot)
    else this.work(slot, shards.sequence(requests))
  }

  /**
   * The node with the empty disk joins as a new one, and a replica of the old one takes over if none was
   * elected.
   */
  private replaceGhost(ghost: string, waitedMs: number): void {
    const { shards } = this
    const knowing = shards.servers.filter(server => clusterOf(server).node(ghost) !== null)
    const heir = knowing.find(server => viewOf(server).myself.primary?.id === ghost)
    const ownsSlots = knowing.some(server => clusterOf(server).node(ghost)!.isVoter)
    if ((heir !== undefined || ownsSlots) && waitedMs < PATIENCE_MS) return
    if (heir !== undefined) return shards.command([heir, 'CLUSTER FAILOVER TAKEOVER'])
    this.ledger.abandoned(ghost)
    for (const server of knowing) shards.command([server, `CLUSTER FORGET ${ghost}`])
    const stranger = shards.servers.find(server => clusterOf(server).state.members.size === 1)
    const known = shards.servers.find(server => server !== stranger)!
    if (stranger !== undefined) shards.command([stranger, `CLUSTER MEET ${known.host} ${PORT}`])
    else if (knowing.length === 0) this.ghost = null
  }

  /**
   * Without names, nodes cannot find each other if each has only addresses that have passed to nodes that it
   * knows. Returns whether it has sent a MEET.
   */
  private introduce(): boolean {
    const { shards } = this
    const isLost = (from: Machine, to: Machine): boolean =>
      clusterOf(from).node(idOf(to))?.has(NodeFlag.noAddress) === true
    for (const one of shards.setup.hasNames ? [] : shards.servers) {
      const other = shards.servers.find(each => isLost(one, each) && isLost(each, one))
      if (other === undefined) continue
      shards.command([one, `CLUSTER MEET ${other.host} ${PORT}`])
      return true
    }
    return false
  }

  /**
   * Slots are left without an owner if a shard is lost as a whole. So is a slot that SETSLOT has just given
   * to a node whose replica takes over before it has heard so, as in Redis; and one whose target has
   * restarted without the claim, because its disk was full.
   */
  private cover(): void {
    const { shards } = this
    const primaries = shards.servers.filter(server => viewOf(server).myself.isPrimary)
    const views = primaries.map(viewOf)
    const slots: number[] = []
    for (let slot = 0; slot < SLOT_COUNT; slot++)
      if (!views.some(view => view.isOfOurShard(slot))) slots.push(slot)
    const wanted = shards.keys.map(slotOf).filter(slot => slots.includes(slot))
    // As `redis-cli --cluster fix`, which looks for the keys first.
    const heir =
      primaries.find(({ node }) => wanted.some(slot => node.server.keyspace.keysInSlot(slot) > 0)) ??
      primaries.find(server => viewOf(server).myself.slotCount > 0) ??
      primaries[0]
    if (heir === undefined) return
    const odd = slots.find(
      slot => !this.opened.has(slot) && !this.unsaved.values().some(job => job.has(slot)),
    )
    demand(odd === undefined || this.hasReplacedDisk, 'healing', () => `slot ${odd} has no owner`)
    this.ledger.tear(slots.filter(slot => this.opened.has(slot)))
    const assigned = slots.filter(slot => viewOf(heir).owner(slot) !== null)
    if (assigned.length > 0) shards.command([heir, `CLUSTER DELSLOTS ${assigned.join(' ')}`])
    else if (slots.length > 0) shards.command([heir, `CLUSTER ADDSLOTS ${slots.join(' ')}`])
  }
}
