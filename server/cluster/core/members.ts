/** The table of nodes: who is in it, where each is, and who follows whom. */
import type { Header } from '../bus/packet.ts'
import { NodeFlag } from '../cluster-node.ts'
import { ID_LENGTH } from '../names.ts'
import { close } from './links.ts'
import { changed } from './saving.ts'
import { type ClusterState, GossipNode, type Place } from './state.ts'

/** No packet makes the table grow beyond this. */
export const MEMBERS_MAX = 4096

/** The ports are those of a header or of gossip. */
export function placeOf(
  { options }: ClusterState,
  ip: string,
  { port, otherPort, busPort }: Pick<Header, 'port' | 'otherPort' | 'busPort'>,
): Place {
  return { ip, tcpPort: options.tls ? otherPort : port, tlsPort: options.tls ? port : otherPort, busPort }
}

export function addMember(state: ClusterState, id: string, flags: number): GossipNode {
  const node = new GossipNode(id, flags)
  node.createdAt = state.now
  node.shardId = state.random.hex(ID_LENGTH)
  state.members.set(id, node)
  return node
}

/** Adds a node of which we know only the address. `flags` may be `NodeFlag.meet`. */
export function startHandshake(state: ClusterState, place: Place, flags: number): void {
  const isBegun = [...state.members.values()].some(
    node => node.has(NodeFlag.handshake) && node.ip === place.ip && node.busPort === place.busPort,
  )
  if (isBegun || state.members.size >= MEMBERS_MAX) return
  Object.assign(addMember(state, state.random.hex(ID_LENGTH), NodeFlag.handshake | flags), place)
}

export function rename(state: ClusterState, node: GossipNode, id: string): void {
  state.members.delete(node.id)
  node.id = id
  state.members.set(id, node)
  changed(state)
}

export function removeMember(state: ClusterState, node: GossipNode): void {
  const { topology } = state
  releaseSlots(state, node)
  for (const [slot, other] of topology.migrating) if (other === node) topology.setMigrating(slot, null)
  // The keys that have arrived stay reachable for the source's successor, which we may not have heard yet.
  const heir = node.replicas.find(replica => replica !== state.myself) ?? null
  for (const [slot, other] of topology.importing) if (other === node) topology.setImporting(slot, heir)
  for (const other of state.members.values()) other.reports.delete(node)
  for (const replica of node.replicas) replica.primary = null
  leavePrimary(node)
  close(state, node.outbound)
  close(state, node.inbound)
  state.members.delete(node.id)
  if (!node.has(NodeFlag.handshake)) changed(state)
}

/** Removes a node, and for `ms` does not believe gossip about it. */
export function forgetMember(state: ClusterState, node: GossipNode, ms: number): void {
  state.banned.set(node.id, state.now + ms)
  removeMember(state, node)
}

/** The node is at this place. Unless `isVerified`, a link to another one is closed. */
export function moveMember(state: ClusterState, node: GossipNode, place: Place, isVerified = false): void {
  const hasMoved = node.ip !== place.ip || node.busPort !== place.busPort || node.has(NodeFlag.noAddress)
  if (!hasMoved && node.tcpPort === place.tcpPort && node.tlsPort === place.tlsPort) return
  Object.assign(node, place)
  node.flags &= ~NodeFlag.noAddress
  node.displacedFrom = null
  if (hasMoved && !isVerified) close(state, node.outbound)
  state.log.notice(`Address updated for node ${node.title}, now ${node.ip}:${node.tcpPort || node.tlsPort}`)
  changed(state)
}

export function assignSlot(state: ClusterState, slot: number, owner: GossipNode | null): void {
  if (state.unclaimed.size > 0 && state.unclaimed.delete(slot)) state.bitmap = null
  state.topology.setOwner(slot, owner)
}

/** Also ends, or turns to the new owner, what SETSLOT has opened. */
export function moveSlot(state: ClusterState, slot: number, owner: GossipNode | null): void {
  const { topology, myself } = state
  const hasMoved = owner !== topology.owner(slot)
  assignSlot(state, slot, owner)
  if (!hasMoved || owner === null || !topology.isOpen(slot)) return
  const isOurs = owner.shardId === myself.shardId
  if (!isOurs && topology.migrating.has(slot)) topology.setMigrating(slot, null)
  if (topology.importing.has(slot)) topology.setImporting(slot, isOurs ? null : owner)
}

export function setEpoch(state: ClusterState, node: GossipNode, configEpoch: bigint): void {
  if (configEpoch === node.configEpoch) return
  node.configEpoch = configEpoch
  if (configEpoch > state.currentEpoch) state.currentEpoch = configEpoch
  changed(state)
}

/** For a primary, with its replicas. */
export function setShard(state: ClusterState, primary: GossipNode, shardId: string): void {
  if (primary.shardId === shardId) return
  for (const node of [primary, ...primary.replicas]) node.shardId = shardId
  state.hasNews ||= primary === (state.myself.primary ?? state.myself)
  changed(state)
}

export function slotsOf({ topology }: ClusterState, node: GossipNode): number[] {
  const slots: number[] = []
  for (const { owner, first, last } of node.slotCount === 0 ? [] : topology.ranges()) {
    if (owner === node) for (let slot = first; slot <= last; slot++) slots.push(slot)
  }
  return slots
}

export function releaseSlots(state: ClusterState, node: GossipNode): void {
  for (const slot of slotsOf(state, node)) assignSlot(state, slot, null)
}

export function closeOpenSlots({ topology }: ClusterState): void {
  for (const slot of topology.migrating.keys()) topology.setMigrating(slot, null)
  for (const slot of topology.importing.keys()) topology.setImporting(slot, null)
}

function leavePrimary(node: GossipNode): void {
  const { primary } = node
  if (primary === null) return
  node.primary = null
  primary.replicas = primary.replicas.filter(replica => replica !== node)
  if (primary.replicas.length === 0) primary.flags &= ~NodeFlag.migrateTo
}

export function makePrimary(state: ClusterState, node: GossipNode): void {
  if (node.isPrimary) return
  // It comes from a shard that was meant to have replicas.
  if (node.primary !== null) node.flags |= NodeFlag.migrateTo
  leavePrimary(node)
  node.flags = (node.flags & ~NodeFlag.replica) | NodeFlag.primary
  changed(state)
}

/** `primary` is null if we do not know it. */
export function makeReplica(state: ClusterState, node: GossipNode, primary: GossipNode | null): void {
  if (node.isReplica && node.primary === primary) return
  releaseSlots(state, node)
  leavePrimary(node)
  node.flags = (node.flags & ~(NodeFlag.primary | NodeFlag.migrateTo)) | NodeFlag.replica
  node.vote = null
  changed(state)
  if (primary === null) return
  node.primary = primary
  node.shardId = primary.shardId
  primary.replicas = [...primary.replicas, node].sort((a, b) => (a.id < b.id ? -1 : 1))
  primary.flags |= NodeFlag.migrateTo
}

/** Makes us a replica of that node. */
export function follow(state: ClusterState, primary: GossipNode): void {
  closeOpenSlots(state)
  if (primary.shardId !== state.myself.shardId) state.hasForeignData = true
  const isRecorded = state.options.standing !== null && !state.facts.syncSet.governs
  if (isRecorded && primary.shardId !== state.myself.shardId) state.actions.push({ kind: 'leave' })
  makeReplica(state, state.myself, primary)
  state.manual = null
  state.election = null
  state.hasNews = true
}
