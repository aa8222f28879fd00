/** Copies what the decisions about sites need to know out of the live server. */
import { readSiteRecord, type SiteRecord } from '../../shared/replication/sites.ts'
import type { Deployment } from '../deployment/deployment.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { governs } from '../quorum/sync-set.ts'
import type { Facts, Greeting } from './core/facts.ts'

export class SiteObserver {
  /** When the role or the bid last changed, monotonic ms. */
  roleAt: number
  /** The replication ID of the primary that we were told to follow; a standby accepts no other stream. */
  followed = ''
  isSure: boolean
  private text: string | undefined
  private record: SiteRecord | null = null
  /** An offset at or after that record. Once it is synced or committed, so is the record. */
  private loggedBy: { readonly history: string; readonly offset: number } | null = null
  private readonly quorum: Quorum
  private readonly deployment: Deployment

  constructor(quorum: Quorum, deployment: Deployment) {
    this.quorum = quorum
    this.deployment = deployment
    this.roleAt = quorum.now()
    // A member that is leading or replicating when its site is first paired cannot have missed a promotion.
    const isAtWork = !quorum.server.loading && (quorum.leader !== null || quorum.replication.linkUp())
    this.isSure = isAtWork && this.set !== null && this.state === undefined
  }

  // These three are cheap enough for each turn.

  get logged(): Facts['logged'] {
    const text = this.quorum.server.metadata.get('site', 'record')
    if (text === this.text) return this.record
    this.text = text
    this.loggedBy = null
    return (this.record = readSiteRecord(text))
  }

  get state(): Facts['state'] {
    return this.quorum.memberState.site
  }

  get set(): Facts['set'] {
    const { set } = this.quorum.memberState
    return governs(set) ? set : null
  }

  /** Must be called between commands, so that the data matches the end of the log. */
  all(now: number, heard: readonly Greeting[]): Facts {
    const { deployment, logged, quorum } = this
    const { core, leader, memberId, replication, server } = quorum
    const { history, link, wiring } = replication
    const { confirmation, replicationLog: log } = server
    if (this.loggedBy?.history !== history.id) this.loggedBy = { history: history.id, offset: log.end }
    // We check the set too, because the leader of a dissolved set keeps its lease until that change is saved.
    const isLeader = this.set !== null && leader?.hasLease === true && leader.isRecorded
    const isBacking = leader !== null || core.follower.backs !== ''
    const awaitsBytes = ['connecting', 'handshake', 'connected'].includes(link.phase)
    return {
      site: deployment.id,
      deployment: replication.isReplica() || deployment.state === 'confirmed' ? deployment.record : null,
      isFounder:
        deployment.record?.version === 1 && deployment.record.members.some(({ id }) => id === memberId),
      self: { id: memberId, host: server.store.text('replica-announce-ip'), port: wiring.ownPort() },
      state: this.state,
      roleMs: now - this.roleAt,
      isSure: this.isSure,
      heard: heard.filter(({ from }) => from.id !== memberId),
      logged,
      isSynced: !confirmation.file.enabled || confirmation.synced >= this.loggedBy.offset,
      isCommitted: isLeader && confirmation.commit.offset >= this.loggedBy.offset,
      end: log.end,
      branches: log.ancestry.branches,
      isEmpty: server.isEmpty(),
      isWhole: server.divergence.command === null && server.skippedKeys === 0,
      set: this.set,
      dataEpoch: core.durability.dataEpoch,
      isIntact: quorum.memberState.intact,
      isLeader,
      isBacking,
      isIdle: !isBacking && core.leadership.election === null,
      mayAppend: server.authority.may('append'),
      priority: server.settings.replicaPriority,
      link: {
        host: link.host,
        port: link.port,
        isUp: replication.linkUp() || link.phase === 'transfer',
        silentMs: awaitsBytes ? wiring.now() - link.lastIo : 0,
        replid: this.followed,
      },
    }
  }
}
