/** Keeps a planned failover away from a replica that would be a worse primary, by its health or its clock. */
import { describeSkew, skewBetween } from '../../shared/health/clocks.ts'
import type { Fields } from '../../shared/health/fields.ts'
import { recordIn, serverEntry } from '../../shared/health/listing.ts'
import { answerOf, type Heard, type Observation } from '../../shared/health/observation.ts'
import { harmOfHandover } from '../../shared/health/prospect.ts'
import { reportOf } from '../../shared/health/report.ts'
import { Mistake } from '../mistake.ts'

export interface Waivers {
  readonly ignoreClocks?: boolean | undefined
  readonly force?: boolean | undefined
}

export function objectionTo(
  replica: Heard<Fields>,
  primary: Heard<Fields>,
  { force, ignoreClocks }: Waivers,
  command = 'failover',
): Mistake | null {
  const skew = ignoreClocks ? 0 : skewBetween(answerOf(replica), answerOf(primary))
  if (skew !== 0)
    return new Mistake(
      `${describeSkew(replica.where, primary.where, skew)} Nothing was changed. ` +
        `Synchronize the clocks, or give "holdfast ${command}" the flag --ignore-clocks.`,
    )
  const harm = force ? undefined : harmOfHandover(primary, replica)
  if (harm === undefined) return null
  return new Mistake(
    `Nothing was changed, because the result would be critical: ${harm.message} ` +
      `To go on regardless, give "holdfast ${command}" the flag --force.`,
  )
}

/**
 * The address of the replica to promote; null leaves the choice to the sentinels.
 * @param wanted the user's choice
 * @param mayName whether the leading sentinel takes the address of a successor
 */
export function chooseHeir(
  seen: Observation,
  wanted: string | null,
  mayName: boolean,
  waivers: Waivers = {},
): string | null {
  const [primary, ...replicas] = seen.servers
  const record = recordIn(seen)
  const rows = reportOf(seen)
    .replicas.map((row, at) => ({ ...row, server: replicas[at]! }))
    .filter(({ address, promotable }) => (wanted === null ? promotable : address === wanted))
    .sort((a, b) => (a.priority ?? 0) - (b.priority ?? 0))
  const unfit = rows.filter(({ server }) => objectionTo(server, primary!, waivers))
  if (unfit.length === 0) return wanted
  const sound = rows.find(
    row => mayName && row.state === 'up' && !unfit.includes(row) && !serverEntry(record, row.server)?.drained,
  )
  if (sound === undefined) throw objectionTo(unfit[0]!.server, primary!, waivers)
  return sound.address
}
