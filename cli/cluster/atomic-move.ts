/** Moves slots between nodes of Holdfast with CLUSTER MIGRATESLOTS, which the source carries out alone. */

import { parseRanges } from '../../server/cluster/slot-ranges.ts'
import { Mistake } from '../mistake.ts'
import { type Fields, parseRows } from '../tools/connect/fields.ts'
import { sentence } from '../tools/failure.ts'
import type { LiveCluster, Pending } from './live-cluster.ts'
import { heardFrom, type NodeView, rangesOf, slotsText } from './view.ts'

const OUTCOMES = ['success', 'failed', 'cancelled']
/** The states of the handover, which waits for other nodes without a limit. Each earlier one has its own. */
const HANDOVER = ['offering', 'committing', 'claiming']

/** Somebody has cancelled the migration, so it is not tried again. */
export class Cancelled extends Mistake {}

/** The newest first. */
async function migrationsOf(cluster: LiveCluster, node: NodeView): Promise<Fields[]> {
  return parseRows(await cluster.ask(node, 'CLUSTER', 'GETSLOTMIGRATIONS'))
}

/** Null unless the node takes part in a migration that has not ended. */
export async function pendingMigration(cluster: LiveCluster, node: NodeView): Promise<Pending | null> {
  const job = (await migrationsOf(cluster, node)).find(({ state = '' }) => !OUTCOMES.includes(state))
  return job === undefined ? null : pendingAt(node, job)
}

/** The slots whose keys their former owner still has, because it waits for one of these targets. */
export async function slotsOfferedTo(
  cluster: LiveCluster,
  targets: readonly NodeView[],
): Promise<Set<number>> {
  const sources = (await cluster.read()).shards.map(({ primary }) => primary).filter(heardFrom)
  const jobs = (await Promise.all(sources.map(source => migrationsOf(cluster, source)))).flat()
  const waiting = jobs.filter(
    job => job.state === 'committing' && targets.some(({ id }) => id === job.target_node),
  )
  return new Set(waiting.flatMap(({ slot_ranges = '' }) => parseRanges(slot_ranges) ?? []))
}

function pendingAt({ where }: NodeView, { state = '', slot_ranges, target_node }: Fields): Pending {
  if (!HANDOVER.includes(state)) return { lacks: `${where} is still migrating slots`, isBusy: true }
  const lacks = `the handover of the slots ${slot_ranges} is still ${state} at ${where}`
  if (state !== 'committing') return { lacks: `${lacks}; "holdfast cluster check" names missing nodes` }
  const remedy = `start it, or run "holdfast cluster remove-node ${target_node}" with its replicas added`
  return { lacks: `${lacks}. If the target ${target_node} is down, ${remedy}` }
}

export async function moveAtomically(
  cluster: LiveCluster,
  source: NodeView,
  target: NodeView,
  slots: readonly number[],
): Promise<void> {
  const what = `The move of the slots ${slotsText(slots)} from ${source.where} to ${target.where}`
  const ranges = rangesOf(slots)
  await cluster.ask(source, 'CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', ...ranges.flat(), 'NODE', target.id)
  const listed = ranges.map(range => range.join('-')).join(' ')
  await cluster.until(async () => {
    const job = (await migrationsOf(cluster, source)).find(({ slot_ranges }) => slot_ranges === listed)
    if (job === undefined) throw new Mistake(`${what} has ended, because the source has restarted.`)
    if (job.state === 'success') return null
    if (job.state === 'cancelled') throw new Cancelled(`${what} was cancelled.`)
    if (job.state !== 'failed') return pendingAt(source, job)
    const isLogin = /NOAUTH|NOPERM|WRONGPASS/.test(job.message ?? '')
    const hint = isLogin ? ' The source logs in to the target as masteruser with masterauth.' : ''
    throw new Mistake(`${sentence(`${what} has failed: ${job.message}`)}${hint}`)
  })
}
