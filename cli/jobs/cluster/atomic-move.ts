/** Moves slots between nodes of Holdfast with CLUSTER MIGRATESLOTS, which the source carries out alone. */

import { formatRanges, parseRanges } from '../../../server/cluster/slot-ranges.ts'
import { type Fields, parseRows } from '../../../shared/health/fields.ts'
import type { ClusterNode } from '../../core/deployment/model.ts'
import { sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { busyIf } from './job.ts'
import { isHeard, rangesOf, slotsText } from './nodes.ts'

const OUTCOMES = ['success', 'failed', 'cancelled']
/** The states of the handover, which waits for other nodes without a limit. Each earlier one has its own. */
const HANDOVER = ['offering', 'committing', 'claiming']

/** Somebody has cancelled the migration, so it is not tried again. */
export class Cancelled extends Mistake {}

/** The newest first. */
async function migrationsOf(op: Operation, node: ClusterNode): Promise<Fields[]> {
  return parseRows(await op.ask(node, 'CLUSTER', 'GETSLOTMIGRATIONS'))
}

/** Null unless the node takes part in a migration that has not ended. */
export async function pendingMigration(op: Operation, node: ClusterNode): Promise<string | null> {
  const job = (await migrationsOf(op, node)).find(({ state = '' }) => !OUTCOMES.includes(state))
  return job === undefined ? null : pendingAt(op, node, job)
}

/** The slots whose keys their former owner still has, because it waits for one of these targets. */
export async function slotsOfferedTo(op: Operation, targets: readonly ClusterNode[]): Promise<Set<number>> {
  const sources = (await op.cluster()).shards.map(({ primary }) => primary).filter(isHeard)
  const jobs = (await Promise.all(sources.map(source => migrationsOf(op, source)))).flat()
  const waiting = jobs.filter(
    job => job.state === 'committing' && targets.some(({ id }) => id === job.target_node),
  )
  return new Set(waiting.flatMap(({ slot_ranges = '' }) => parseRanges(slot_ranges) ?? []))
}

function pendingAt(
  op: Operation,
  { where }: ClusterNode,
  { state = '', slot_ranges, target_node }: Fields,
): string {
  if (!HANDOVER.includes(state)) return busyIf(op, true, `${where} is still migrating slots`)
  const lacks = `the handover of the slots ${slot_ranges} is still ${state} at ${where}`
  if (state !== 'committing') return `${lacks}; "holdfast cluster check" names missing nodes`
  const remedy = `run "holdfast cluster remove-node ${where} ${target_node}" with its replicas added`
  return `${lacks}. If the target ${target_node} is down, start it, or ${remedy}`
}

/** @param copying called again and again while the keys are on their way */
export async function moveAtomically(
  op: Operation,
  source: ClusterNode,
  target: ClusterNode,
  slots: readonly number[],
  copying: () => void,
): Promise<void> {
  const what = `The move of the slots ${slotsText(slots)} from ${source.where} to ${target.where}`
  const ranges = rangesOf(slots)
  await op.ask(source, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...ranges.flat(), 'NODE', target.id)
  const listed = formatRanges(slots)
  let isCopying = true
  const look = async (): Promise<string | null> => {
    const job = (await migrationsOf(op, source)).find(({ slot_ranges }) => slot_ranges === listed)
    if (job === undefined) throw new Mistake(`${what} has ended, because the source has restarted.`)
    if (job.state === 'success') return null
    if (job.state === 'cancelled') throw new Cancelled(`${what} was cancelled.`)
    isCopying = ![...HANDOVER, ...OUTCOMES].includes(job.state ?? '')
    if (isCopying) copying()
    if (job.state !== 'failed') return pendingAt(op, source, job)
    const isLogin = /NOAUTH|NOPERM|WRONGPASS/.test(job.message ?? '')
    const hint = isLogin ? ' The source logs in to the target as masteruser with masterauth.' : ''
    throw new Mistake(`${sentence(`${what} has failed: ${job.message}`)}${hint}`)
  }
  // A line about the wait would end the display of the progress.
  await op.until(look, { strict: true, tell: line => void (isCopying || op.tell(line)) })
}
