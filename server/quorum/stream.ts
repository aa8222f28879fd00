/** The sync set and replication: whose stream this server takes, what it confirms, and what it keeps. */

import type { Word } from '../../shared/resp/repeated-request.ts'
import type { Server } from '../engine/server.ts'
import type { LogReader } from '../log/command-log.ts'
import type { Address } from '../peers/address.ts'
import type { Consensus } from '../replication/consensus.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import type { Replication } from '../replication/replication.ts'
import { REPORT_BYTES } from '../replication/send-window.ts'
import type { Event } from './core/events.ts'
import type { Term } from './core/member-state.ts'
import { isPassive } from './core/site-state.ts'
import type { Core } from './core/step.ts'
import type { Observer } from './observer.ts'
import type { Roster } from './roster.ts'
import type { SiteRules } from './site-rules.ts'

interface Protocol {
  readonly governs: boolean
  readonly observer: Observer
  readonly founding: { readonly roster: Roster; readonly site: SiteRules | null }
  handle(event: Event): void
}

const PROGRESS: Event = { type: 'progress' }

export class QuorumStream implements Consensus {
  /** The offsets in the last REPLCONF ACK: what we have confirmed, and what had arrived. */
  private acknowledged = -1
  private reported = -1
  private readonly replication: Pick<Replication, 'link' | 'server'>
  private readonly core: Core
  private readonly protocol: Protocol

  constructor(replication: Pick<Replication, 'link' | 'server'>, core: Core, protocol: Protocol) {
    this.replication = replication
    this.core = core
    this.protocol = protocol
  }

  get governs(): boolean {
    return this.protocol.governs
  }

  /** More of the log may be ours to confirm. */
  readonly progressed = (): void => {
    const { follower, leadership } = this.core
    const { link } = this.replication
    if (leadership.leader !== null) {
      if (!leadership.leader.awaitsOthers) this.protocol.handle(PROGRESS)
    } else if (follower.term !== null) {
      const { end } = this.replication.server.replicationLog
      const hasMore = end > this.acknowledged && this.confirm(follower.term) > this.acknowledged
      if (hasMore || link.received - this.reported >= REPORT_BYTES) link.acknowledge()
    }
  }

  private confirm(term: Term): number {
    return this.core.at(this.protocol.observer.offsets()).durability.confirm(term)
  }

  mayConnect(): boolean {
    if (isPassive(this.core.ctx.state.site)) return this.protocol.founding.site!.stream !== undefined
    return this.core.mayConnect
  }

  accepts(replid: string): boolean {
    if (isPassive(this.core.ctx.state.site)) return replid === this.protocol.founding.site!.stream
    if (replid === this.core.expectedStream) return true
    if (this.governs) return false
    this.protocol.handle({ type: 'foreignStream' })
    return !this.core.ctx.isSaving
  }

  addConfirmation(words: Word[]): void {
    const { ctx, durability, follower } = this.core
    const { link, server } = this.replication
    const { term } = follower
    this.acknowledged = term === null ? -1 : this.confirm(term)
    this.reported = link.received
    if (term === null) return
    words.push('RECEIVED', this.reported)
    if (this.acknowledged < 0) return
    const { readers } = server.confirmation.commit
    words.push('QUORUM', ctx.state.id, term.epoch, this.acknowledged, durability.level, readers)
  }

  roleChanged(): void {
    this.protocol.handle({ type: 'roleChanged' })
  }

  dataReplaced(): void {
    const { confirmation, reply } = this.replication.server
    this.acknowledged = -1
    this.protocol.handle({ type: 'dataReplaced' })
    // Replies of this turn still show the old data.
    reply.spill()
    confirmation.commit.forget()
  }

  maySucceed(peer: ReplicaPeer): boolean {
    if (!this.protocol.founding.roster.mayLead(peer)) return false
    const contacts = this.core.leadership.leader?.contacts.values() ?? []
    return !this.governs || [...contacts].some(({ feed }) => feed === peer.client.id)
  }

  transferLeadership(successor: Address): void {
    this.protocol.handle({ type: 'transferLeadership', successor })
  }

  stand(): void {
    this.protocol.handle({ type: 'stand', ordered: true })
  }
}

/**
 * Under load the members are megabytes apart. The leader dies, and the member that is behind asks the new one
 * for bytes that have left its backlog: it needs a full sync, during which a set of three confirms nothing.
 * So every member keeps the part of the log that another may still lack, however small the backlog.
 */
export class Retention implements LogReader {
  /** -1 while nothing is kept. */
  offset = -1
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
  }

  /** Nothing before that offset is needed any more. No more is kept than a replica may be behind. */
  keepFrom(needed: number): void {
    const { replicationLog: log, settings } = this.server
    const { hardBytes } = settings.replicaLimit
    const earliest = hardBytes === 0 ? 0 : log.end - hardBytes - settings.protoMaxBulkLen
    const before = this.offset
    this.offset = Math.min(log.end, Math.max(before, needed, earliest, log.start))
    if (before < 0) log.addReader(this)
    else log.readerStepped(this, this.offset - before)
  }

  end(): void {
    const { replicationLog } = this.server
    if (this.offset < 0) return
    replicationLog.removeReader(this, this.offset)
    this.offset = -1
  }
}
