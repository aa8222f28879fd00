/**
 * The slot register in the shard's log, written before a migration's record and keys are deleted. A successor
 * may have heard nothing on the bus, and nodes.conf may be older than the data. With this it either has the
 * record, or knows how the migration has ended.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Metadata } from '../../engine/metadata/metadata.ts'
import type { Cluster } from '../cluster.ts'

/** The entry is named by the shard, because data may be copied into another cluster. */
export function logOutcomes(metadata: Metadata, { state }: Cluster): void {
  if (!state.usesRegisters) return
  const { shardId } = state.myself
  for (const [name] of metadata.entries('slots')) if (name !== shardId) metadata.delete('slots', name)
  assert(metadata.set('slots', shardId, state.register.text) === null, 'the register fits into the metadata')
}

/**
 * Under Redis's rule a slot passes to a node with a low config epoch, which later becomes its version. A
 * failover long after that would recall the old entry, and take the slot back. So the entries in the log end
 * with the registers.
 */
export function forgetOutcomes(metadata: Metadata): void {
  for (const [name] of metadata.entries('slots')) metadata.delete('slots', name)
}

export function recallOutcomes(metadata: Metadata, cluster: Cluster): void {
  const text = metadata.get('slots', cluster.topology.myself.shardId)
  if (text !== undefined) cluster.request('recallEntries', text)
}
