/**
 * What members tell each other about a check, as JSON. The primary's orders are control records in its log;
 * a replica's reports come back on its link, as `REPLCONF ACK <report>`, which other servers ignore.
 */

import {
  count,
  flag,
  id,
  listOf,
  matching,
  orNull,
  parsed,
  record,
  type Schema,
  text,
  word,
} from '../../shared/replication/schema.ts'
import { DEPTH_MAX, PREFIXES_MAX, type Scope, type Sums } from '../digest/tally.ts'

/** Tally the data as it is at this record. */
export interface TallyOrder {
  readonly does: 'tally'
  readonly check: string
  readonly round: number
  readonly version: number
  readonly scope: Scope
  /** The primary's time, ms since 1970. */
  readonly now: number
  /** By an operator. */
  readonly isAsked: boolean
  /** It runs at the pace of a save, and routine saves wait for it. */
  readonly isUrgent: boolean
}

/** What a member is told of its data. */
export interface Difference {
  /** It has no names of keys, so anybody may read it. */
  readonly detail: string
  /** Those names, as `keyText`. */
  readonly keys: readonly string[]
}

/** Ends the tallies of a check. A member without a verdict keeps its last one. */
export interface EndOrder {
  readonly does: 'end'
  readonly check: string
  readonly verdicts: readonly { readonly runId: string; readonly difference: Difference | null }[]
}

interface RepairOrder {
  readonly does: 'repair'
  readonly check: string
  readonly runId: string
}

export type Order = TallyOrder | EndOrder | RepairOrder

/** With neither sums nor a refusal, the tally has begun. */
export interface Report {
  readonly check: string
  readonly round: number
  readonly runId: string
  readonly sums: Sums | null
  readonly refusal: string | null
}

/** The only refusal that is worth another round. */
export const OTHER_SNAPSHOT = 'it is busy with a save, a rewrite or a sync'

const line: Schema = matching(/^[ -~]{0,1024}$/)
const scope: Schema = record({
  depth: value => count(value) && (value as number) >= 0 && (value as number) <= DEPTH_MAX,
  prefixes: value => listOf(count)(value) && (value as unknown[]).length <= PREFIXES_MAX,
})
const difference: Schema = record({ detail: line, keys: listOf(line) })
const ORDERS: ReadonlyMap<unknown, Schema> = new Map([
  ['tally', record({ round: count, version: count, scope, now: count, isAsked: flag, isUrgent: flag })],
  ['end', record({ verdicts: listOf(record({ runId: id, difference: orNull(difference) })) })],
  ['repair', record({ runId: id })],
])
const order: Schema = value =>
  record({ check: word })(value) && ORDERS.get((value as Order).does)?.(value) === true

const listed: Schema = row => Array.isArray(row) && [id, id, count, text].every((fits, at) => fits(row[at]))
const sums: Schema = record({ keys: count, buckets: listOf(id), listed: orNull(listOf(listed)) })
const report: Schema = record({
  check: word,
  round: count,
  runId: id,
  sums: orNull(sums),
  refusal: orNull(line),
})

export function readOrder(json: string): Order | null {
  return parsed(json, order)
}

export function readReport(json: string): Report | null {
  return parsed(json, report)
}
