/** Schemas of what both the members' messages and the state file contain. */
import { QUORUM_MODES } from '../config/settings.ts'
import { count, flag, id, oneOf, optional, port, record, type Schema, word } from '../peers/schema.ts'
import { MEMBERS_MAX } from './sync-set.ts'

export const mode: Schema = oneOf(QUORUM_MODES)
export const member: Schema = record({ id, host: word, port })

const addressName: Schema = value => typeof value === 'string' && value.length <= 512
const ranges: Schema = value => typeof value === 'string' && /^[\d -]*$/.test(value)
const nodeSlots = record({ node: word, slots: ranges })
const slotsByNode: Schema = list => Array.isArray(list) && list.every(nodeSlots)
const shardRecord = record({
  id: word,
  node: word,
  configEpoch: value => typeof value === 'string' && /^\d{1,19}$/.test(value),
  slots: ranges,
  migrating: slotsByNode,
  importing: slotsByNode,
  imported: slotsByNode,
  entries: optional(value => typeof value === 'string'),
})

export const syncSet: Schema = record({
  id,
  origin: id,
  generation: count,
  founders: optional(list => Array.isArray(list) && list.length <= MEMBERS_MAX && list.every(addressName)),
  absorbed: optional(id),
  epoch: count,
  leader: id,
  version: count,
  mode,
  founding: flag,
  ending: flag,
  leaseMs: count,
  members: list => Array.isArray(list) && list.length > 0 && list.length <= MEMBERS_MAX && list.every(member),
  shard: optional(shardRecord),
})
