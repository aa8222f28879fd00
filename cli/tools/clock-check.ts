/** Keeps a planned failover away from a replica whose clock would change when keys expire. */
import { describeSkew, skewBetween } from '../../shared/health/clocks.ts'
import type { Fields } from '../../shared/health/fields.ts'
import { recordIn, serverEntry } from '../../shared/health/listing.ts'
import { answerOf, type Heard, type Observation } from '../../shared/health/observation.ts'
import { reportOf } from '../../shared/health/report.ts'
import { Mistake } from '../mistake.ts'

export function expectSameClock(replica: Heard<Fields>, primary: Heard<Fields>, command = 'failover'): void {
  const skew = skewBetween(answerOf(replica), answerOf(primary))
  if (skew === 0) return
  throw new Mistake(
    `${describeSkew(replica.where, primary.where, skew)} Nothing was changed. ` +
      `Synchronize the clocks, or give "holdfast ${command}" the flag --ignore-clocks.`,
  )
}

/**
 * The address of the replica to promote; null leaves the choice to the sentinels.
 * @param wanted the user's choice
 * @param mayName whether the leading sentinel takes the address of a successor
 */
export function successorByClock(seen: Observation, wanted: string | null, mayName: boolean): string | null {
  const [primary, ...replicas] = seen.servers
  const record = recordIn(seen)
  const rows = reportOf(seen)
    .replicas.map((row, at) => ({ ...row, server: replicas[at]! }))
    .filter(({ address, promotable }) => (wanted === null ? promotable : address === wanted))
    .sort((a, b) => (a.priority ?? 0) - (b.priority ?? 0))
  const skewed = rows.filter(({ server }) => skewBetween(answerOf(server), answerOf(primary!)) !== 0)
  if (skewed.length === 0) return wanted
  const sound = rows.find(
    row =>
      mayName && row.state === 'up' && !skewed.includes(row) && !serverEntry(record, row.server)?.drained,
  )
  if (sound === undefined) expectSameClock(skewed[0]!.server, primary!)
  return sound!.address
}
