/**
 * What members tell each other about a check, as JSON. The primary's orders are control records in its log;
 * a replica's reports come back on its link, as `REPLCONF ACK <report>`, which other servers ignore.
 */

import {
  anyOf,
  count,
  flag,
  type Infer,
  id,
  listOf,
  matching,
  oneOf,
  optional,
  orNull,
  parsed,
  record,
  type Schema,
  word,
} from '../../shared/replication/schema.ts'
import { scope, sums } from '../digest/tally.ts'

const line: Schema<string> = matching(/^[ -~]{0,1024}$/)

/** Tally the data as it is at this record. */
const tallyOrder = record({
  does: oneOf(['tally']),
  check: word,
  round: count,
  version: count,
  scope,
  /** The primary's time, ms since 1970. */
  now: count,
  /** By an operator. */
  isAsked: flag,
  /** It runs at the pace of a save, and routine saves wait for it. */
  isUrgent: flag,
})
export interface TallyOrder extends Infer<typeof tallyOrder> {}

/** What a member is told of its data. */
const difference = record({
  /** It has no names of keys, so anybody may read it. */
  detail: line,
  /** Those names, as `keyText`. */
  keys: listOf(line),
  /** A majority agrees on other data, so this member's is known to be wrong. */
  isOutvoted: optional(flag),
})
export interface Difference extends Infer<typeof difference> {}

/** Ends the tallies of a check. A member without a verdict keeps its last one. */
const endOrder = record({
  does: oneOf(['end']),
  check: word,
  verdicts: listOf(record({ runId: id, difference: orNull(difference) })),
})
export interface EndOrder extends Infer<typeof endOrder> {}

const repairOrder = record({ does: oneOf(['repair']), check: word, runId: id })

const order = anyOf(tallyOrder, endOrder, repairOrder)
export type Order = Infer<typeof order>

/** With neither sums nor a refusal, the tally has begun. */
const report = record({
  check: word,
  round: count,
  runId: id,
  sums: orNull(sums),
  refusal: orNull(line),
})
export interface Report extends Infer<typeof report> {}

/** The only refusal that is worth another round. */
export const OTHER_SNAPSHOT = 'it is busy with a save, a rewrite or a sync'

export function readOrder(json: string): Order | null {
  return parsed(json, order)
}

export function readReport(json: string): Report | null {
  return parsed(json, report)
}
