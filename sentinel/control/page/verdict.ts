/** The verdict as the API answers it. The pages judge nothing themselves. */
import { rowOf } from '../../../shared/health/conditions.ts'
import type { Outlook } from '../../../shared/health/roster.ts'
import { type Verdict as Judged, type Problem, stopsWrites } from '../../../shared/health/verdict.ts'
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'

export type Verdict = Pick<Judged, 'status' | 'title' | 'problems' | 'causes' | 'notes'> &
  Partial<Outlook> & { needs_password?: boolean }
export type Level = 'good' | 'warning' | 'bad'

export const LEVELS: Record<Verdict['status'], Level> = {
  healthy: 'good',
  warning: 'warning',
  critical: 'bad',
}

/** For a page whose own process has fallen silent. */
export function silence(title: string, message: string): Verdict {
  const problem: Problem = { severity: 'critical', code: '', address: null, message }
  return {
    status: 'critical',
    title,
    notes: [],
    problems: [problem],
    causes: [{ ...problem, effects: [] }],
  }
}

/** What writes meet under these problems; '' if they succeed. */
export function stopOf(problems: readonly Problem[]): string {
  const stop = problems.find(stopsWrites)
  if (stop === undefined) return ''
  if (stop.code === 'max-clients') return 'takes no new clients'
  return rowOf(stop.code)!.writes === 'delayed' ? 'keeps writes waiting' : 'takes no writes'
}

/** Whether replicas have no primary to be in step with, under the problems of their shard. */
export function isLeaderless(problems: readonly Problem[]): boolean {
  return problems.some(({ code }) =>
    ['primary-down', 'primary-is-replica', 'no-leader', 'failover'].includes(code),
  )
}

/** Whether the primary belongs to the other of two sites. */
export function isPassive({ site }: Verdict): boolean {
  return !hasOwnPrimary(site?.role)
}

/** Whether the record, if there is one, lets a planned failover choose this server. */
export function mayLead(address: string, { members = [] }: Verdict): boolean {
  const row = members.find(each => each.address === address)
  return row?.role !== 'learner' && !row?.drained
}
