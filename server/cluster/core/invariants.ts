/** What holds after every step. A node that finds otherwise stops, before it serves or announces it. */
import { assert } from '../../../shared/bytes/assert.ts'
import type { ClusterState } from './state.ts'

export function checkInvariants(state: ClusterState): void {
  const { myself, topology, saving, checked } = state
  assert(myself.isPrimary !== myself.isReplica, 'a node is a primary or a replica')
  assert(myself.isPrimary || myself.slotCount === 0, 'a replica has no slots')
  assert(myself.primary !== myself, 'no node follows itself')
  assert(state.currentEpoch >= myself.configEpoch, 'the current epoch is at least our own')
  assert(state.currentEpoch >= myself.term, 'the current epoch is at least our term')
  assert(saving.settled <= saving.latest && saving.claimed <= saving.latest, 'only changes are saved')
  assert(saving.settled === saving.latest || saving.writing !== null, 'every change is being saved')
  assert(state.election === null || myself.isReplica, 'only a replica stands for election')
  if (checked.version === topology.version && checked.change === saving.latest) return
  state.checked = { version: topology.version, change: saving.latest }
  for (const { owner } of topology.ranges())
    assert(state.members.get(owner.id) === owner, 'the owner of a slot is a member')
  if (!state.usesRegisters) return
  const registered = state.register.ranges.filter(({ entry }) => entry.shard === myself.shardId)
  let [count, at] = [0, 0]
  for (const own of topology.ranges().filter(({ owner }) => owner === myself)) {
    while (at < registered.length && registered[at]!.last < own.first) at++
    for (let i = at; i < registered.length && registered[i]!.first <= own.last; i++)
      count += Math.min(registered[i]!.last, own.last) - Math.max(registered[i]!.first, own.first) + 1
  }
  assert(count === myself.slotCount, 'we serve only slots that the register gives to our shard')
}
