/*
 * Follows, step by step, which node serves the slots that have keys, and tells the ledger when that changes.
 */
import { demand } from '../checkers/violation.ts'
import type { Machine } from '../world/machine.ts'
import type { Ledger } from './ledger.ts'
import type { Operator } from './operator.ts'
import { clusterOf, type Shards, slotOf } from './shards.ts'

function isSaved(server: Machine): boolean {
  const { isAnnounced, state } = clusterOf(server)
  return isAnnounced && state.saving.retryAt === null
}

export class Owners {
  private readonly slots: readonly number[]
  private readonly servers: readonly Machine[]
  private readonly ledger: Ledger
  private readonly operator: Operator
  /** By slot and epoch: the nodes that have served it, and their shard, within which `Wiretap` checks. */
  private readonly served = new Map<string, Set<string>>()
  /** By node ID, the slots whose claim it is still saving, and whether it `isLate`. */
  private readonly unsaved = new Map<string, Map<number, boolean>>()

  constructor({ keys, servers }: Shards, ledger: Ledger, operator: Operator) {
    this.slots = keys.map(slotOf)
    this.servers = servers
    this.ledger = ledger
    this.operator = operator
  }

  /** A process has loaded its data. */
  watch(server: Machine): void {
    const { ledger } = this
    const { topology, state, onStep } = clusterOf(server)
    const { myself } = topology
    const own = (): number[] => this.slots.filter(slot => topology.owner(slot) === myself)
    const ownerIds = () => new Map(this.slots.map(slot => [slot, topology.owner(slot)?.id]))
    let [primary, owned, formerOwners] = [myself.primary, own(), ownerIds()]
    const inherit = (id: string): void => {
      for (const slot of this.unsaved.get(id)?.keys() ?? [])
        if (owned.includes(slot)) ledger.claimed(server, slot, true)
    }
    const unsaved = new Map<number, boolean>()
    inherit(myself.id)
    this.unsaved.set(myself.id, unsaved)
    if (myself.isPrimary) {
      ledger.restarted(server)
      for (const slot of this.forgotten(server, myself.id, owned, 'running')) ledger.forgot(server, slot)
      ledger.tear(this.operator.open)
    } else ledger.abandoned(myself.id)
    onStep.push(() => {
      const before = owned
      owned = own()
      if (primary !== null && myself.isPrimary) {
        inherit(primary.id)
        ledger.promoted(server, primary.id)
        for (const slot of this.forgotten(server, primary.id, owned))
          ledger.uninformed.add(`${myself.id} ${slot}`)
        ledger.tear(this.operator.open)
      } else {
        for (const slot of owned)
          if (!before.includes(slot)) unsaved.set(slot, this.isLate(server, slot, formerOwners.get(slot)))
      }
      // Until then a crash takes the claim back, and the source keeps its keys.
      if (isSaved(server)) {
        for (const [slot, isLate] of unsaved) if (owned.includes(slot)) ledger.claimed(server, slot, isLate)
        unsaved.clear()
      }
      formerOwners = ownerIds()
      if (state.saving.retryAt !== null) this.noteUnsaved(server)
      primary = myself.primary
      for (const slot of before) if (!owned.includes(slot)) ledger.uninformed.delete(`${myself.id} ${slot}`)
      if (topology.isUp) for (const slot of owned) this.serves(server, slot)
    })
  }

  /** Those of its slots that a target has taken from that source, and whose offer this server lacks. */
  private forgotten(server: Machine, sourceId: string, owned: number[], only?: 'running'): number[] {
    const { pausedSlots } = server.node.server.migratingKeys
    const imports = this.servers
      .flatMap(({ node }) => node?.slotMigrations?.jobs ?? [])
      .filter(job => job.operation === 'IMPORT' && job.isCommitted && job.sourceId === sourceId)
      .filter(job => only === undefined || !job.isOver)
    return owned.filter(
      slot => this.ledger.excuses && !pausedSlots.has(slot) && imports.some(job => job.has(slot)),
    )
  }

  /** A source that has been replaced may give a slot away before it or the target has heard so. */
  private isLate(server: Machine, slot: number, from: string | undefined): boolean {
    const { ledger } = this
    const isLate = ledger.excuses && from !== undefined && ledger.replaced.has(from)
    for (const other of isLate ? this.servers : []) {
      if (other === server || !other.isReady) continue
      const { topology } = clusterOf(other)
      if (topology.owner(slot) === topology.myself) ledger.uninformed.add(`${topology.myself.id} ${slot}`)
    }
    return isLate
  }

  private noteUnsaved({ node }: Machine): void {
    for (const job of node.slotMigrations!.jobs) {
      if (job.operation === 'IMPORT' && job.isCommitted && !job.isOver) this.operator.unsaved.add(job)
    }
  }

  private serves(server: Machine, slot: number): void {
    const { topology } = clusterOf(server)
    const { settled, myself } = topology
    // A restart takes back an epoch that is not saved, and SETSLOT takes one without asking anybody.
    if (
      !isSaved(server) ||
      this.operator.opened.has(slot) ||
      this.ledger.uninformed.has(`${myself.id} ${slot}`)
    )
      return
    if (settled[slot] === 0 || server.node.server.migratingKeys.pausedSlots.has(slot)) return
    const reign = `slot ${slot} in epoch ${myself.configEpoch}`
    const known = this.served.get(reign) ?? new Set([myself.id])
    const isOurs = known.has(myself.id) || known.has(myself.shardId)
    demand(isOurs, 'one owner', () => `${[...known][0]} and ${myself.id} serve ${reign}`)
    this.served.set(reign, known.add(myself.id).add(myself.shardId))
  }
}
