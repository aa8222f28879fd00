/** The connections of proxies on this server, and the trailers that they add to the log. */

import type { ProxiedClient } from '../../../shared/client/client.ts'
import { NO_SESSION, Replies } from '../../log/session-table.ts'
import type { Grown } from '../admission/grown.ts'
import { logsMessages } from '../admission/quiet-log.ts'
import type { ServerContext } from '../context.ts'
import type { Propagation } from '../propagation.ts'
import type { Server } from '../server.ts'
import type { Waiting } from '../waiting/waiting.ts'
import { Batch } from './batch.ts'
import { KeptLogins, type OpenSession } from './kept-logins.ts'
import type { Feeds } from './messages/feeds.ts'
import { KeptNotifications } from './messages/kept-notifications.ts'
import type { PopHolds } from './pop-holds.ts'
import type { AbandonedRequests } from './resends/abandoned.ts'
import type { Doubts, Witness } from './resends/doubts.ts'
import { RunningRequest } from './running-request.ts'

const TIDY_MS = 1000
/** A proxy that has not come back for a session after so many seconds is gone: the usual `hold-timeout`. */
const ABANDONED_S = 30
/** They are looked for at this interval. */
const SWEEP_S = 5

/** Who leads: the IDs of the sync set ('' unless one governs) and of this epoch's history. */
interface Reign {
  setId(): string
  historyId(): string
  /** That of the history before, if a handover has lost nothing of it; otherwise ''. */
  inheritedId(): string
}

interface Link extends ProxiedClient, OpenSession, Witness {
  readonly attempt: number
  isStale(): boolean
  tidy(): void
  /** Nothing more of it runs. */
  supersede(): void
}

export class ProxyLinks {
  /** Set by `createNode`. */
  reign!: Reign
  running: RunningRequest = new RunningRequest(new Float64Array(3))
  readonly ctx: ServerContext
  readonly server: Server
  readonly propagation: Propagation
  readonly waiting: Waiting
  readonly notifications: KeptNotifications
  readonly batch: Batch
  readonly grown: Grown
  readonly keptLogins: KeptLogins
  /** These four are set with `hasProxies`, because their code is loaded when the first proxy comes. */
  feeds!: Feeds
  abandoned!: AbandonedRequests
  doubts!: Doubts
  popHolds!: PopHolds
  hasProxies = false
  /** By the IDs of their sessions. */
  readonly open: Map<string, Link> = new Map()
  /** The sessions that this server has last closed on purpose. */
  readonly killed: Set<string> = new Set()
  private announcedIn = ''
  private checkedIn = ''
  /** When `cron` last let the links tidy up, and the end of the log then. */
  private tidiedAt = 0
  private tidiedTo = 0
  private tidyings = 0
  /** For how many seconds sessions with replies have had no connection to this primary. */
  private absentS = new Map<string, number>()

  constructor(ctx: ServerContext, propagation: Propagation, waiting: Waiting, grown: Grown) {
    this.ctx = ctx
    this.grown = grown
    this.server = ctx.server
    this.propagation = propagation
    this.waiting = waiting
    this.batch = new Batch(ctx.server, propagation)
    this.keptLogins = new KeptLogins(ctx.server)
    this.notifications = new KeptNotifications(ctx.server, propagation, this)
  }

  cron(): void {
    const { busy, keyspace, replicationLog } = this.server
    const setId = this.reign.setId()
    if (busy !== null) return
    this.reviewGrowth()
    if (this.hasProxies) this.feeds.cron()
    this.keptLogins.cron(this.open, this.killed)
    if (this.hasProxies && this.feeds.subscribers.size > 0) this.numberMessages()
    this.notifications.review()
    // Blocked connections, too, begin to record when quorum writes do.
    if (setId !== this.checkedIn) for (const link of this.open.values()) if (link.isStale()) link.dismiss()
    this.checkedIn = setId
    if (keyspace.state.steadyNow - this.tidiedAt < TIDY_MS) return
    for (const link of this.open.values()) link.tidy()
    if (this.hasProxies) this.abandoned.prune()
    if (++this.tidyings % SWEEP_S === 0) this.releaseAbandoned()
    this.tidiedAt = keyspace.state.steadyNow
    this.tidiedTo = replicationLog.end
  }

  reviewGrowth(): void {
    if (this.grown.isDecided) this.grown.review(client => this.waiting.dismissals.add(client))
  }

  /** Their entries stay, so a proxy that does come back learns that its outcomes are unknown. */
  private releaseAbandoned(): void {
    const { authority, sessionTable } = this.server
    const before = this.absentS
    this.absentS = new Map()
    if (!authority.may('write')) return
    for (const [id, { fingerprints, first, last }] of sessionTable.entries) {
      const isEmpty = first > last && fingerprints.length === 0 && !sessionTable.parts.sessions.has(id)
      if (isEmpty || this.open.has(id)) continue
      const seconds = before.get(id) ?? 0
      if (seconds < ABANDONED_S || !this.release(id, last)) this.absentS.set(id, seconds + SWEEP_S)
    }
  }

  /** Frees the replies of a session on all members, if it has gone quiet. Returns whether it has. */
  release(id: string, acked: number): boolean {
    const entry = this.server.sessionTable.entries.get(id)
    if (entry === undefined || acked < entry.last || entry.offset > this.tidiedTo) return false
    const none = new Replies()
    none.restart(entry.last)
    return this.logAlone(id, none)
  }

  /** Makes sure that the tables of all members reach back to this offset, even if no session ever writes. */
  announce(): void {
    const historyId = this.reign.historyId()
    const isDue = historyId !== this.announcedIn || !this.hasTable
    if (isDue && this.logAlone(NO_SESSION)) this.announcedIn = historyId
  }

  /** Whether a resume token would be worthless now, because the log cannot get the first trailer. */
  get awaitsTable(): boolean {
    return this.reign.setId() !== '' && !this.hasTable && !this.server.authority.may('append-note')
  }

  private get hasTable(): boolean {
    return Number.isFinite(this.server.sessionTable.completeFrom)
  }

  /** Makes all readers of the log count the messages, if they do not yet. */
  numberMessages(): void {
    if (this.server.messageLog.last === 0 && logsMessages(this.server)) this.logAlone(NO_SESSION)
  }

  /** Numbers begin at random, so that a mark from before a break fits none of them. */
  private lastMessage(): number {
    const { messageLog, random } = this.server
    return messageLog.last || 1 + Number.parseInt(random.hex(13), 16)
  }

  /** The session's entry is no longer needed. */
  end(id: string): void {
    if (this.server.sessionTable.entries.has(id)) this.logAlone(id)
  }

  private logAlone(id: string, replies: Replies | null = null): boolean {
    const { server, propagation } = this
    // The first trailer does not wait for CLIENT PAUSE, during which a new session may read.
    const mayLog = server.authority.may(this.hasTable || this.reign.setId() === '' ? 'append' : 'append-note')
    if (!mayLog || !server.replicationLog.active || propagation.inTransaction) return false
    const { end } = server.replicationLog
    this.batch.add(id, id === NO_SESSION ? this.lastMessage() : (replies?.last ?? 0), replies, 0)
    this.batch.logTrailer()
    server.replicationLog.pass(end)
    propagation.wake()
    return true
  }
}
