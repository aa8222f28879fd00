/** Moves slots between nodes of Holdfast with CLUSTER MIGRATESLOTS, which the source carries out alone. */
import { Mistake } from '../mistake.ts'
import { type Fields, parseRows } from '../tools/connect/fields.ts'
import { sentence } from '../tools/failure.ts'
import type { LiveCluster } from './live-cluster.ts'
import { type NodeView, rangesOf, slotsText } from './view.ts'

const OUTCOMES = ['success', 'failed', 'cancelled']

/** Somebody has cancelled the migration, so it is not tried again. */
export class Cancelled extends Mistake {}

/** The newest first. */
async function migrationsOf(cluster: LiveCluster, node: NodeView): Promise<Fields[]> {
  return parseRows(await cluster.ask(node, 'CLUSTER', 'GETSLOTMIGRATIONS'))
}

export async function isMigrating(cluster: LiveCluster, node: NodeView): Promise<boolean> {
  return (await migrationsOf(cluster, node)).some(({ state = '' }) => !OUTCOMES.includes(state))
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
    // The source has limits of its own for each stage.
    if (job.state !== 'failed') return { lacks: `the migration is ${job.state}`, isBusy: true }
    const isLogin = /NOAUTH|NOPERM|WRONGPASS/.test(job.message ?? '')
    const hint = isLogin ? ' The source logs in to the target as masteruser with masterauth.' : ''
    throw new Mistake(`${sentence(`${what} has failed: ${job.message}`)}${hint}`)
  })
}
