/** The changes that an operator makes with CLUSTER. Those that can be refused return an error. */

import { NodeFlag } from '../cluster-node.ts'
import { ID_LENGTH } from '../names.ts'
import { dial } from './links.ts'
import {
  assignSlot,
  closeOpenSlots,
  follow,
  forgetMember,
  makePrimary,
  placeOf,
  releaseSlots,
  removeMember,
  rename,
  setShard,
  slotsOf,
  startHandshake,
} from './members.ts'
import { bumpEpoch, takeEpoch } from './ownership/epochs.ts'
import { giveUp, greatest, issue, releaseOwn, takeSlots } from './ownership/slots.ts'
import { sendHeartbeat, tell } from './packets.ts'
import { changed, claimed } from './saving.ts'
import type { ClusterState } from './state.ts'

const NOT_PRIMARY = 'ERR Target node is not a master'

/** Our replica would not know of the change. */
const HANDING_OVER = 'TRYAGAIN A replica is taking over from this node'

function unknown(id: string): string {
  return `ERR Unknown node ${id}`
}

export function meet(state: ClusterState, ip: string, port: number, busPort: number): null {
  startHandshake(state, placeOf(state, ip, { port, otherPort: 0, busPort }), NodeFlag.meet)
  for (const node of state.members.values())
    if (node.has(NodeFlag.meet) && node.outbound === null) dial(state, node)
  return null
}

export function forget(state: ClusterState, id: string): string | null {
  const node = state.members.get(id)
  // We may have heard of it from the node that was told first.
  if (node === undefined) return state.banned.has(id) ? null : unknown(id)
  if (node === state.myself) return "ERR I tried hard but I can't forget myself..."
  if (node === state.myself.primary) return "ERR Can't forget my master!"
  forgetMember(state, node, state.options.banTime)
  return null
}

export function replicate(state: ClusterState, id: string): string | null {
  const { myself } = state
  const node = state.members.get(id)
  if (node === undefined || node.has(NodeFlag.handshake)) return unknown(id)
  if (node === myself) return "ERR Can't replicate myself"
  if (node.isReplica) return 'ERR I can only replicate a master, not a replica.'
  if (myself.isPrimary && (myself.slotCount > 0 || state.facts.keys() > 0)) {
    return 'ERR To set a master the node must be empty and without assigned slots.'
  }
  if (node.shardId !== myself.shardId) state.actions.push({ kind: 'leave' })
  follow(state, node)
  // The answer has the ID of our new shard.
  if (!node.hasToldShard) sendHeartbeat(state, node.outbound, 'ping')
  return null
}

/** REPLICATE NO ONE: a replica becomes the primary of a new shard. The caller empties it. */
export function foundShard(state: ClusterState): null {
  const { myself } = state
  makePrimary(state, myself)
  closeOpenSlots(state)
  myself.flags &= ~NodeFlag.migrateTo
  setShard(state, myself, state.random.hex(ID_LENGTH))
  if (state.usesRegisters) myself.setTerm(greatest(myself.term, 0n))
  state.manual = null
  state.actions.push({ kind: 'leave' })
  claimed(state)
  return null
}

/** The caller empties a replica. */
export function reset(state: ClusterState, isHard: boolean): string | null {
  const { myself, random } = state
  if (myself.isPrimary && state.facts.keys() > 0) {
    return "ERR CLUSTER RESET can't be called with master nodes containing keys"
  }
  releaseSlots(state, myself)
  for (const node of state.members.values()) if (node !== myself) removeMember(state, node)
  state.banned.clear()
  state.register.clear()
  foundShard(state)
  if (isHard) {
    state.currentEpoch = 0n
    state.lastVoteEpoch = 0n
    myself.configEpoch = 0n
    if (state.usesRegisters) myself.setTerm(0n)
    rename(state, myself, random.hex(ID_LENGTH))
    state.log.notice(`Node hard reset, now I'm ${myself.id}`)
  }
  claimed(state)
  return null
}

export function setConfigEpoch(state: ClusterState, epoch: bigint): string | null {
  if (state.members.size > 1) {
    return 'ERR The user can assign a config epoch only when the node does not know any other node.'
  }
  if (state.myself.configEpoch !== 0n) return 'ERR Node config epoch is already non-zero'
  takeEpoch(state, epoch)
  state.log.notice(`configEpoch set to ${epoch} via CLUSTER SET-CONFIG-EPOCH`)
  return null
}

export function save(state: ClusterState): null {
  changed(state)
  return null
}

/** The caller has checked that none has an owner. */
export function addSlots(state: ClusterState, slots: readonly number[]): string | null {
  if (!state.myself.isPrimary) return 'ERR A replica cannot own slots'
  takeSlots(state, slots)
  return null
}

export function deleteSlots(state: ClusterState, slots: readonly number[]): null {
  releaseOwn(state, slots)
  for (const slot of slots) {
    state.topology.setMigrating(slot, null)
    assignSlot(state, slot, null)
  }
  changed(state)
  return null
}

export function flushSlots(state: ClusterState): string | null {
  if (state.facts.keys() > 0) return 'ERR DB must be empty to perform CLUSTER FLUSHSLOTS.'
  return deleteSlots(state, slotsOf(state, state.myself))
}

/** SETSLOT MIGRATING and IMPORTING. */
export function openSlot(
  state: ClusterState,
  slot: number,
  way: 'migrating' | 'importing',
  id: string,
): string | null {
  const { topology, myself } = state
  const isOurs = topology.owner(slot) === myself
  if (way === 'migrating' && !isOurs) return `ERR I'm not the owner of hash slot ${slot}`
  if (way === 'importing' && isOurs) return `ERR I'm already the owner of hash slot ${slot}`
  const node = state.members.get(id)
  if (node === undefined) return `ERR I don't know about node ${id}`
  if (!node.isPrimary) return NOT_PRIMARY
  if (state.isChallenged()) return HANDING_OVER
  if (way === 'migrating') topology.setMigrating(slot, node)
  else topology.setImporting(slot, node)
  changed(state)
  tell(state, myself.replicas)
  return null
}

/** SETSLOT STABLE. */
export function closeSlot(state: ClusterState, slot: number): null {
  state.topology.setMigrating(slot, null)
  state.topology.setImporting(slot, null)
  changed(state)
  tell(state, state.myself.replicas)
  return null
}

/** SETSLOT NODE. */
export function giveSlot(state: ClusterState, slot: number, id: string): string | null {
  const { topology, myself } = state
  const node = state.members.get(id)
  if (node === undefined) return unknown(id)
  if (!node.isPrimary) return NOT_PRIMARY
  const wasOurs = topology.owner(slot) === myself
  const hasKeys = state.facts.keysInSlot(slot) > 0
  if (wasOurs && node !== myself && hasKeys) {
    return `ERR Can't assign hashslot ${slot} to a different node while I still hold keys for this hash slot.`
  }
  const [source, target] = [topology.importing.get(slot), topology.migrating.get(slot)]
  if (node === myself && source !== undefined) {
    if (state.isChallenged()) return HANDING_OVER
    bumpEpoch(state)
  }
  if (!hasKeys) topology.setMigrating(slot, null)
  if (node === myself) {
    takeSlots(state, [slot], source?.shardId)
    return null
  }
  // Only then does our successor, which may not hear of this, send clients to that node as well.
  if (wasOurs && target?.shardId === node.shardId) {
    const ends = { shard: node.shardId, source: myself.shardId }
    issue(state, [slot], before => ({ version: before!.version + 1n, stage: 'final', ...ends }))
    if (state.usesRegisters) return null
  } else releaseOwn(state, [slot])
  assignSlot(state, slot, node)
  changed(state)
  if (wasOurs) giveUp(state, [], state.options.allowsReplicaMigration ? node : null)
  return null
}
