/**
 * Nobody calls a server that was removed while it was away, and without a sync set a primary needs nobody's
 * consent. So it asks the voters that do not follow it for their record. Silence proves nothing: an
 * asynchronous primary that is the last survivor must go on.
 */
import { parseInfo } from '../../shared/health/fields.ts'
import { type DeploymentRecord, isLater, readRecord, votersOf } from '../../shared/replication/deployment.ts'
import { LinkPool, PeerLink } from '../peers/links.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { governs } from '../quorum/sync-set.ts'
import { isAmong } from './changes.ts'
import { type Own, presentAt } from './presence.ts'

const ASK_AGAIN_MS = 1000
const PATIENCE_MS = 5000
const LIMITS = { replyBytes: 1 << 20, requests: 2 }

export class Removal {
  /** The latest record that another server has shown. */
  private shown: DeploymentRecord | null = null
  private askedAt = Number.NEGATIVE_INFINITY
  private readonly links: LinkPool
  private readonly quorum: Quorum
  private readonly own: Own

  constructor(quorum: Quorum, own: Own) {
    this.quorum = quorum
    this.own = own
    this.links = new LinkPool(address => new PeerLink(address, quorum.replication.wiring, LIMITS))
  }

  /** A server that its own record omits is a copy, or was made a primary on purpose. */
  get mayBeUnaware(): boolean {
    const { memberId, memberState, replication, server } = this.quorum
    if (replication.isReplica() || server.inCluster || governs(memberState.set)) return false
    return isAmong(this.own.record?.members ?? [], { id: memberId })
  }

  /** Several times a second. Returns whether this primary is known to be removed. */
  review(): boolean {
    const { links, mayBeUnaware, quorum } = this
    if (links.size > 0) links.tick(quorum.now(), PATIENCE_MS)
    if (mayBeUnaware && quorum.now() - this.askedAt >= ASK_AGAIN_MS) this.ask(() => {})
    if (this.shown !== null && !(mayBeUnaware && this.isProvenBy(this.shown))) this.shown = null
    return this.shown !== null
  }

  /** If one of its voters follows us, a failover has undone that record. */
  private isProvenBy(shown: DeploymentRecord): boolean {
    const present = presentAt(this.quorum, this.own)
    if (!isLater(shown, this.own.record!) || isAmong(shown.members, present[0])) return false
    return !votersOf(shown).some(voter => isAmong(present, voter))
  }

  /** Only while `mayBeUnaware`. Calls `done` when all have answered or failed. */
  ask(done: () => void): void {
    const { own, quorum } = this
    const present = presentAt(quorum, own)
    const links = votersOf(own.record!)
      .filter(voter => !isAmong(present, voter))
      .map(voter => this.links.to(voter))
      .filter(link => link.idle)
    let unanswered = links.length
    this.askedAt = quorum.now()
    if (unanswered === 0) done()
    for (const link of links) {
      link.send(['INFO', 'replication'], reply => {
        const record = typeof reply === 'string' ? readRecord(parseInfo(reply).deployment_record) : null
        if (record?.id === own.id && (this.shown === null || isLater(record, this.shown))) this.shown = record
        if (--unanswered === 0) done()
      })
    }
  }
}
