/**
 * Unclean recovery: going on after a majority of the members has lost power, as in Kafka's KIP-966.
 *
 * With the mode `receipt`, such members may lack the writes of their last second, so none is intact and no
 * election succeeds. While any member is missing, waiting is right, because it may have more. Once every
 * member is back with its own undamaged files, nothing more can turn up.
 *
 * A candidate then needs the votes of all members, copies the longest log as in any election, and founds the
 * next generation of the set with the same members. That set says from when writes may be missing, until an
 * operator acknowledges it.
 */
import type { Report } from '../messages.ts'
import { governs, reachedByMajority, type SyncSet } from '../sync-set.ts'

/** Whether every member of the set reports that it would take part. */
export function isRecoverable(set: SyncSet, reportOf: (id: string) => Report | undefined): boolean {
  const agrees = (report: Report | undefined): boolean =>
    report?.setId === set.id && report.recoverable === true
  return governs(set) && set.members.every(({ id }) => agrees(reportOf(id)))
}

/**
 * The time before which no confirmed write is missing, in Unix seconds. Each such write is on a majority, so
 * it has survived if another majority had synced all that it had by then. An intact member has lost nothing.
 */
export function lostSince(set: SyncSet, reportOf: (id: string) => Report | undefined): number {
  const synced = reachedByMajority(set, id => reportOf(id)!.unsyncedSince ?? Number.POSITIVE_INFINITY)
  return Math.min(synced, set.lostSince ?? synced)
}
