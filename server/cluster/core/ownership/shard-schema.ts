/** The record that a sync set keeps of its shard; `shard-record.ts` makes and applies it. */
import {
  anyString,
  type Infer,
  listOf,
  matching,
  optional,
  record,
  type Schema,
  word,
} from '../../../../shared/replication/schema.ts'

/** Slots are ranges as text, `0-99 200-200`; nodes are their IDs. */
const ranges: Schema<string> = matching(/^[\d -]*$/)
const slotsByNode = listOf(record({ node: word, slots: ranges }))
export type SlotsByNode = Infer<typeof slotsByNode>

export const shardRecord = record({
  /** Of the shard, and of the leader. */
  id: word,
  node: word,
  /** In decimal digits. */
  configEpoch: matching(/^\d{1,19}$/),
  slots: ranges,
  /** Open slots by their other end. */
  migrating: slotsByNode,
  importing: slotsByNode,
  /** Empty; release 0.7.0 needs it. */
  imported: slotsByNode,
  /** The slot register, where that decides. */
  entries: optional(anyString),
})
export interface ShardRecord extends Infer<typeof shardRecord> {}
