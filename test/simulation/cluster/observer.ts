/*
 * What anybody could learn from CLUSTER NODES and CLUSTER GETSLOTMIGRATIONS, read without a connection so
 * that it can be asked after every step. The judge and the operator know nothing else of a node's cluster.
 */
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Machine } from '../world/machine.ts'
import { clusterOf, idOf } from './shards.ts'

export const OUTCOMES = ['success', 'failed', 'cancelled']

/** The ID of the node that it follows; null for a primary. */
export function primaryIdOf(server: Machine): string | null {
  return clusterOf(server).topology.myself.primary?.id ?? null
}

export function ownerIdAt(server: Machine, slot: number): string | undefined {
  return clusterOf(server).topology.owner(slot)?.id
}

export function owns(server: Machine, slot: number): boolean {
  return ownerIdAt(server, slot) === idOf(server)
}

export function hasSlots(server: Machine): boolean {
  return clusterOf(server).topology.myself.slotCount > 0
}

export function imports(server: Machine, slot: number): boolean {
  return clusterOf(server).topology.importing.has(slot)
}

export function openSlotsAt(server: Machine): number[] {
  const { migrating, importing } = clusterOf(server).topology
  return [...migrating.keys(), ...importing.keys()]
}

/** The IDs that some node lists, and that none has. */
export function ghostsAmong(servers: readonly Machine[]): string[] {
  const listed = new Set(
    servers.flatMap(server =>
      clusterOf(server)
        .state.peers()
        .map(({ id }) => id),
    ),
  )
  return [...listed.difference(new Set(servers.map(idOf)))]
}

/** Whether any server lists that node with slots. */
export function isOwnerAmong(servers: readonly Machine[], id: string): boolean {
  return servers.some(server => (clusterOf(server).node(id)?.slotCount ?? 0) > 0)
}

export function lacksAddress(server: Machine, of: Machine): boolean {
  return clusterOf(server).node(idOf(of))?.has(NodeFlag.noAddress) === true
}

/** The first slot that no node takes for its own, if any. */
export function ownerlessAmong(servers: readonly Machine[]): number | undefined {
  const isOwned = new Uint8Array(SLOT_COUNT)
  for (const server of servers) {
    for (const { owner, first, last } of clusterOf(server).ranges())
      if (owner.id === idOf(server)) isOwned.fill(1, first, last + 1)
  }
  return isOwned.includes(0) ? isOwned.indexOf(0) : undefined
}

/** The oldest first. */
export function migrationsAt({ node }: Machine): readonly { state: string; message: string }[] {
  return node.slotMigrations!.jobs
}

/** Null unless a slot is open or an atomic migration has not ended. */
export function movementAmong(servers: readonly Machine[]): string | null {
  for (const server of servers) {
    const job = migrationsAt(server).find(({ state }) => !OUTCOMES.includes(state))
    if (job !== undefined) return `a migration at ${server.host} is ${job.state}`
    if (openSlotsAt(server).length > 0) return `${server.host} has the open slots ${openSlotsAt(server)}`
  }
  return null
}

/** Calls `look` whenever the role of the running process, or what it says of the slots, may have changed. */
export function onChange(server: Machine, look: () => void): void {
  const { topology, onStep } = clusterOf(server)
  let [version, primary] = [topology.version, topology.myself.primary]
  onStep.push(() => {
    if (version === topology.version && primary === topology.myself.primary) return
    version = topology.version
    primary = topology.myself.primary
    look()
  })
}
