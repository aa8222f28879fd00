/**
 * A cache may lose any key, but must never show one that was deleted or overwritten. So it has a sync set
 * like a store, and keeps its keys only through elections. Where a store would wait for an operator, a cache
 * begins again, empty:
 *
 * 1. A member leaves a set that cannot elect a leader although most of its servers answer. It takes a new ID,
 *    as if it had lost its disk, so it never counts for that set again.
 * 2. The sentinels or the cluster bus choose a primary, as they do without quorum writes.
 * 3. That primary deletes its keys, and founds a set as soon as most voters follow it.
 *
 * A process belongs to one set, and every set needs most of the same addresses. So two sets never confirm
 * writes together, and leaving too early costs only keys.
 */
import { failureOf } from '../../shared/disk/attempt.ts'
import { type DeploymentRecord, votersOf } from '../../shared/replication/deployment.ts'
import type { Report } from '../quorum/messages.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { governs, majority, mostMembers, type SyncSet } from '../quorum/sync-set.ts'
import { hasMajority } from './changes.ts'
import type { Present } from './presence.ts'

/** A silent member may have the missing vote, and is waited for during so many lease times. */
const PATIENCE_LEASES = 2

export class Cache {
  /** Whether the keys are those with which this server has served without quorum writes. */
  private hasOwnKeys = false
  /** Since when the members that answer have been unable to elect a leader; monotonic ms. */
  private stuckSince: number | null = null
  private isAsking = false
  private readonly quorum: Quorum

  constructor(quorum: Quorum) {
    this.quorum = quorum
  }

  /** Whether this is a primary that serves nothing until it has founded a set. */
  get isFounder(): boolean {
    return this.quorum.state === 'forming' && !this.quorum.governs
  }

  private get hasStaleKeys(): boolean {
    return this.isFounder && !this.hasOwnKeys && this.quorum.server.keyspace.keys() > 0
  }

  /** Why the present voters cannot become a sync set now, or null. */
  obstacle(record: DeploymentRecord, present: Present): string | null {
    if (this.hasStaleKeys) return 'this cache is about to delete its keys, which may be out of date'
    if (hasMajority(record, present)) return null
    return `most of the ${votersOf(record).length} servers of this cache must follow this primary`
  }

  /** About ten times a second. */
  review(): void {
    const { quorum } = this
    const { replication, server, set } = quorum
    if (!this.isFounder) this.hasOwnKeys = !quorum.enforced && !replication.isReplica()
    if (this.hasStaleKeys) {
      server.logger.warning('Deployment: the keys of this cache may be out of date, so it begins empty.')
      replication.beginEmpty('a cache that begins empty')
    }
    if (!governs(set) || !quorum.isStopped) this.stuckSince = null
    else if (!this.isAsking) this.askMembers(set)
  }

  private askMembers(set: SyncSet): void {
    const { core, leader, links, self } = this.quorum
    const reports = new Map([[self.id, { ...core.follower.report(false, ''), leading: leader !== null }]])
    const others = set.members.filter(({ id }) => id !== self.id)
    if (others.length === 0) return
    this.isAsking = true
    links.survey(self, others, answers => {
      for (const report of answers) if (report !== null) reports.set(report.id, report)
      this.quorum.after(0, () => {
        this.isAsking = false
        if (this.quorum.set === set && this.quorum.isStopped) this.judge(set, reports)
      })
    })
  }

  private judge(set: SyncSet, reports: ReadonlyMap<string, Report>): void {
    const { quorum } = this
    const { confirmation, logger } = quorum.server
    if (reports.size < majority(set) || canGoOn(set, reports)) {
      this.stuckSince = null
      return
    }
    this.stuckSince ??= quorum.now()
    const patience = reports.size < set.members.length ? PATIENCE_LEASES * set.leaseMs : 0
    if (quorum.now() - this.stuckSince < patience) return
    logger.warning('Deployment: most servers of this cache have lost their keys, so it leaves its sync set.')
    confirmation.commit.giveUp()
    const failure = failureOf(() => quorum.leave(true))
    if (failure !== null) logger.warning(`Deployment: the state file cannot be removed: ${failure}`)
    this.stuckSince = null
  }
}

/** A member that has lost its keys gets them back from a leader. One without a set is about to join. */
function canGoOn(set: SyncSet, reports: ReadonlyMap<string, Report>): boolean {
  const isLed = reports.values().some(({ leading, setId }) => leading && setId === set.id)
  return mostMembers(set, id => {
    const report = reports.get(id)
    return (
      report !== undefined && (!governs(report.set) || report.setId === set.id) && (isLed || !report.lost)
    )
  })
}
