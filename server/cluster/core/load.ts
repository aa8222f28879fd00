/** The state at the start: from nodes.conf, and from the keys that were loaded. */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { NodeFlag } from '../cluster-node.ts'
import { CorruptNodesFile, type NodeLine, type NodesFile } from '../nodes-file.ts'
import { addMember, assignSlot, makeReplica, rename, slotsOf } from './members.ts'
import { parseRegisters } from './ownership/registers.ts'
import { greatest, takeSlots } from './ownership/slots.ts'
import { changed } from './saving.ts'
import type { ClusterState, GossipNode } from './state.ts'

/** Failures are not among them: they are detected anew. */
const KEPT_FLAGS =
  NodeFlag.myself | NodeFlag.primary | NodeFlag.replica | NodeFlag.noAddress | NodeFlag.noFailover

/**
 * Fills a new state.
 * @throws CorruptNodesFile
 */
export function load(state: ClusterState, file: NodesFile): void {
  const { myself, topology } = state
  const lines = file.nodes.filter(
    ({ flags }) => (flags & (NodeFlag.handshake | NodeFlag.myself)) !== NodeFlag.handshake,
  )
  const own = lines.find(({ flags }) => (flags & NodeFlag.myself) !== 0)!
  rename(state, myself, own.id)
  const named = (id: string): GossipNode =>
    state.members.get(id) ?? addMember(state, id, NodeFlag.primary | NodeFlag.noAddress)
  state.currentEpoch = file.currentEpoch
  state.lastVoteEpoch = file.lastVoteEpoch
  for (const line of lines) restore(state, named(line.id), line)
  for (const { id, primary, flags } of lines) {
    if (primary === id) throw new CorruptNodesFile(`the node ${id} is its own master`)
    if (primary !== null && (flags & NodeFlag.primary) === 0) makeReplica(state, named(id), named(primary))
  }
  if (myself.primary === null) {
    myself.flags = NodeFlag.myself | NodeFlag.primary | (myself.flags & NodeFlag.migrateTo)
    for (const [slot, id] of own.migrating) topology.setMigrating(slot, named(id))
    for (const [slot, id] of own.importing) topology.setImporting(slot, named(id))
  }
  for (const slot of file.unclaimed) {
    if (![null, myself].includes(topology.owner(slot))) state.unclaimed.add(slot)
  }
  if (state.members.size > 1) state.startingAt = state.now
  myself.setTerm(-1n)
  state.usesRegisters = file.registers !== null && restoreRegisters(state, file.registers)
  changed(state)
}

/** Returns false if somebody has added slots to our own line: that counts, as in Redis. */
function restoreRegisters(state: ClusterState, text: string): boolean {
  const { myself, register, members } = state
  const registers = parseRegisters(text)
  if (registers === null) throw new CorruptNodesFile('the variable "registers" is damaged')
  register.merge(registers.entries)
  if (slotsOf(state, myself).some(slot => register.get(slot)?.shard !== myself.shardId)) {
    register.clear()
    return false
  }
  for (const { id, term } of registers.leaders) {
    members.get(id)?.setTerm(term)
    state.currentEpoch = greatest(state.currentEpoch, term)
  }
  return true
}

function restore(state: ClusterState, node: GossipNode, line: NodeLine): void {
  const { ip, tcpPort, tlsPort, busPort, hostname, humanName, configEpoch } = line
  Object.assign(node, { ip, tcpPort, tlsPort, busPort, hostname, humanName })
  node.flags = line.flags & KEPT_FLAGS
  node.shardId = line.shardId || node.shardId
  // A replica's line has the epoch of its primary.
  if (line.primary === null) node.configEpoch = configEpoch
  if (configEpoch > state.currentEpoch) state.currentEpoch = configEpoch
  for (const [first, last] of line.slots) {
    for (let slot = first; slot <= last; slot++) assignSlot(state, slot, node)
  }
}

/**
 * As in Redis 7.0, a primary that has loaded keys of a slot without an owner takes the slot, and marks one of
 * another node as being imported: `redis-cli --cluster fix` then moves the keys. A promoted replica only
 * does the second: it may have been down while the slot moved.
 */
export function accountForKeys(state: ClusterState, mayTake: boolean): void {
  const { myself, topology, facts, log } = state
  if (!myself.isPrimary || facts.keys() === 0) return
  const isOfOtherShard = (slot: number): boolean =>
    (state.register.get(slot)?.shard ?? myself.shardId) !== myself.shardId
  const taken: number[] = []
  let imported = 0
  for (let slot = 0; slot < SLOT_COUNT; slot++) {
    const owner = topology.owner(slot)
    if (owner === myself || topology.importing.has(slot) || facts.keysInSlot(slot) === 0) continue
    // The register may name a shard whose leader we have not met yet.
    if (owner === null && (!mayTake || isOfOtherShard(slot))) continue
    // Until the target has made it final, the slot may return with these keys.
    if (state.register.get(slot)?.stage === 'accepted') continue
    if (owner === null) taken.push(slot)
    else {
      topology.setImporting(slot, owner)
      imported++
    }
  }
  if (taken.length > 0) {
    log.notice(`I have keys for ${taken.length} unassigned slots. Taking responsibility for them.`)
    takeSlots(state, taken)
  }
  if (imported > 0) {
    log.warning(`I have keys for ${imported} slots of other nodes. Setting them to importing state.`)
    changed(state)
  }
}
