/**
 * The writes of which nobody has said whether their clients got the replies, because their proxy is silent or
 * gone. The session table has their fingerprints. An equal request, which may be a resend through another
 * proxy, waits for that word.
 */
import type { Server } from '../../server.ts'

/** A proxy acknowledges the replies of a quiet session sooner. */
const QUIET_MS = 300
/**
 * A proxy that has not spoken for its session by then is taken for dead. A timeout may end after a second.
 */
const AWAITED_MS = 800
/** No client resends later. A connection that was cut off stays open for much longer. */
const QUIET_MAX_MS = 60_000
const REVIEW_MS = 100
/** So many of the latest writes are known before a review has seen them. */
const RECENT = 256

/** The connection of a session. */
export interface Witness {
  /** For how long it has been silent without acknowledging the reply with that number, and unhindered. */
  owesMs(number: number): number
  /** Its replies wait for a quorum, or for the disk. */
  readonly awaitsCommit: boolean
  askForAck(number: number): void
}

export class Doubts {
  private readonly server: Server
  private readonly open: ReadonlyMap<string, Witness>
  /** The IDs of the sessions by their fingerprints, as of the last review. */
  private sessions = new Map<number, Set<string>>()
  /** When a request first waited for each. */
  private awaitedAt = new Map<string, number>()
  /** A ring of the latest writes, with the IDs of their sessions and the names of their proxies. */
  private readonly recent = new Int32Array(RECENT)
  private readonly recentIds: string[] = new Array(RECENT).fill('')
  private readonly recentProxies: string[] = new Array(RECENT).fill('')
  private recentAt = 0
  private reviewedAt = Number.NEGATIVE_INFINITY

  constructor(server: Server, open: ReadonlyMap<string, Witness>) {
    this.server = server
    this.open = open
  }

  get exist(): boolean {
    if (this.server.keyspace.state.steadyNow - this.reviewedAt >= REVIEW_MS) this.review()
    return this.sessions.size > 0
  }

  hasFingerprints(id: string): boolean {
    return (this.server.sessionTable.entries.get(id)?.fingerprints.length ?? 0) > 0
  }

  /** A session has lost its connection. If its client has had its replies, they are in no doubt. */
  disconnected(id: string, acked: number): void {
    const entry = this.server.sessionTable.entries.get(id)
    if (entry === undefined || entry.fingerprints.length === 0) return
    if (acked >= entry.last) entry.fingerprints.length = 0
    else this.reviewedAt = Number.NEGATIVE_INFINITY
  }

  /**
   * Whether a request with that fingerprint has to wait. No word can come before the equal write is
   * committed, but the request's own reply could not leave sooner. Later writes do not count, or it might
   * wait for ever.
   */
  holds(fingerprint: number, sentAt: number): boolean {
    const { now, steadyNow } = this.server.keyspace.state
    return this.find(fingerprint).some(id =>
      this.awaitsCommit(id)
        ? this.owedMs(id) >= QUIET_MS + now - sentAt
        : steadyNow - this.awaitedAt.getOrInsert(id, steadyNow) < AWAITED_MS,
    )
  }

  note(fingerprint: number, id: string, proxy: string): void {
    const at = (this.recentAt = (this.recentAt + 1) % RECENT)
    this.recent[at] = fingerprint
    this.recentIds[at] = id
    this.recentProxies[at] = proxy
  }

  /**
   * A client can notice the end of its proxy before we do, and resend at once. So if an equal write through
   * another proxy is older than this connection, and too young for a doubt, that proxy is asked.
   */
  asksOther(fingerprint: number, proxy: string, openedAt: number): boolean {
    const { keyspace, sessionTable } = this.server
    let asks = false
    for (let at = -1; fingerprint !== 0 && (at = this.recent.indexOf(fingerprint, at + 1)) >= 0;) {
      const id = this.recentIds[at]!
      if (this.recentProxies[at] === proxy || !this.open.has(id)) continue
      const entry = sessionTable.entries.get(id)
      const owedMs = entry?.fingerprints.includes(fingerprint) ? this.owedMs(id) : 0
      if (owedMs === 0 || owedMs < keyspace.state.now - openedAt || owedMs > QUIET_MS + REVIEW_MS) continue
      this.open.get(id)!.askForAck(entry!.last)
      asks = true
    }
    return asks
  }

  /** Ends the doubt about one write. Returns how many its session has left, or null if there was none. */
  take(fingerprint: number): number | null {
    const id = this.find(fingerprint).find(each => !this.awaitsCommit(each))
    if (id === undefined) return null
    const { fingerprints } = this.server.sessionTable.entries.get(id)!
    fingerprints.splice(fingerprints.indexOf(fingerprint), 1)
    return fingerprints.length
  }

  private find(fingerprint: number): string[] {
    const { entries } = this.server.sessionTable
    const ids = [...(this.sessions.get(fingerprint) ?? [])]
    return ids.filter(id => this.isInDoubt(id) && entries.get(id)!.fingerprints.includes(fingerprint))
  }

  private isInDoubt(id: string): boolean {
    if (!this.hasFingerprints(id)) return false
    const owedMs = this.open.has(id) ? this.owedMs(id) : QUIET_MS
    return owedMs >= QUIET_MS && owedMs < QUIET_MAX_MS
  }

  private owedMs(id: string): number {
    return this.open.get(id)!.owesMs(this.server.sessionTable.entries.get(id)!.last)
  }

  private awaitsCommit(id: string): boolean {
    return this.open.get(id)?.awaitsCommit === true
  }

  private review(): void {
    const { keyspace, sessionTable } = this.server
    this.reviewedAt = keyspace.state.steadyNow
    this.sessions = new Map()
    for (const [id, { fingerprints }] of sessionTable.entries) {
      if (fingerprints.length === 0 || !this.isInDoubt(id)) continue
      for (const each of fingerprints) this.sessions.getOrInsertComputed(each, () => new Set()).add(id)
    }
    this.awaitedAt = new Map([...this.awaitedAt].filter(([id]) => this.isInDoubt(id)))
  }
}
