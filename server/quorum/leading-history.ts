/**
 * A primary logs writes that are never committed, and crashes. Another member is elected. If the first loaded
 * its whole file at its restart, only a full sync could take those writes back. So a member that loads asks
 * the leader which replication IDs its log has, and up to where, and stops loading where the two logs part.
 *
 * Only a leader whose first entry is committed answers, and the answer counts only if its epoch is later than
 * that of our data. Then every majority has a member with later data than ours, so no election depends on
 * what we cut.
 */
import { parseBranches } from '../log/ancestry.ts'
import type { LeadingHistory } from '../persistence/aof/loaded-log.ts'
import type { Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'
import { type Report, readReport } from './messages.ts'
import type { Quorum } from './quorum.ts'
import { governs } from './sync-set.ts'

/** The share of the lease time for which a silent member is waited for. */
const ANSWER_LEASES = 1 / 4
const ASK_AGAIN_MS = 20

/** Null if there is no such leader. An election that is under way is waited for, for two lease times. */
export function* askLeader({ core: { ctx }, links }: Quorum, turns: Turns): Task<LeadingHistory | null> {
  const { set, id, epoch, dataEpoch, dataOffset, closedAt } = ctx.state
  // After an orderly shutdown nothing is cut: a member with less than it had then would count as damaged.
  if (!governs(set) || closedAt >= 0) return null
  const others = set.members.filter(member => member.id !== id)
  const isLater = (report: Report | null): report is Report =>
    report?.setId === set.id && report.epoch > dataEpoch && report.epoch >= epoch
  for (const until = turns.nowMs() + 2 * set.leaseMs; turns.nowMs() < until;) {
    const reports: (Report | null)[] = []
    const told = (): string | undefined => reports.filter(isLater).find(each => each.history)?.history
    turns.begin()
    for (const member of others) {
      links
        .to(member)
        .ask({ kind: 'pre-vote', from: ctx.self, set }, text => reports.push(readReport(text ?? '')))
    }
    const isOver = (): boolean => told() !== undefined || reports.length === others.length
    yield* turns.until(isOver, turns.nowMs() + set.leaseMs * ANSWER_LEASES)
    const history = told()
    if (history !== undefined) return { branches: parseBranches(history), least: Math.max(0, dataOffset) }
    if (!reports.filter(isLater).some(({ backs, leading }) => leading || backs !== '')) break
    yield* turns.sleep(ASK_AGAIN_MS)
  }
  return null
}
