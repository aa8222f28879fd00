/** Checks of the JSON that comes from other members and from the state file. */
import { QUORUM_MODES } from '../config/settings.ts'
import { MEMBERS_MAX } from './sync-set.ts'

export type Shape = (value: unknown) => boolean

export const flag: Shape = value => typeof value === 'boolean'
/** -1 stands for an unknown offset. */
export const count: Shape = value => Number.isSafeInteger(value) && (value as number) >= -1
export const id: Shape = value => typeof value === 'string' && /^[0-9a-f]{0,40}$/.test(value)
/** Printable, without spaces and commas: it may stand in a log line or in INFO. */
export const word: Shape = value => typeof value === 'string' && /^[!-+\--~]{0,255}$/.test(value)
export const port: Shape = value => count(value) && (value as number) >= 0 && (value as number) <= 65535

export function oneOf(values: readonly unknown[]): Shape {
  return value => values.includes(value)
}

export function orNull(shape: Shape): Shape {
  return value => value === null || shape(value)
}

export function optional(shape: Shape): Shape {
  return value => value === undefined || shape(value)
}

/** An object with at least these fields; a later release may add others. */
export function record(fields: Readonly<Record<string, Shape>>): Shape {
  const entries = Object.entries(fields)
  return value =>
    typeof value === 'object' &&
    value !== null &&
    entries.every(([name, shape]) => shape((value as Record<string, unknown>)[name]))
}

export const mode: Shape = oneOf(QUORUM_MODES)
export const address: Shape = record({ host: word, port })
export const member: Shape = record({ id, host: word, port })

const addressName: Shape = value => typeof value === 'string' && value.length <= 512
const ranges: Shape = value => typeof value === 'string' && /^[\d -]*$/.test(value)
const nodeSlots = record({ node: word, slots: ranges })
const slotsByNode: Shape = list => Array.isArray(list) && list.every(nodeSlots)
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

export const syncSet: Shape = record({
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

/** The value of a JSON text, if it has the shape; otherwise null. */
export function parsed<Value>(text: string, shape: Shape): Value | null {
  try {
    const value: unknown = JSON.parse(text)
    return shape(value) ? (value as Value) : null
  } catch {
    return null
  }
}
