/**
 * Reads do not reach replicas, so a promoted one would evict the hottest keys as readily as any. A primary
 * that evicts by use therefore sends them its sample of the reads: `REPLCONF READS <entries> AT <offset>`.
 *
 * It is a hint that may be lost. So it has a connection of its own, and is in no log, backup or digest.
 */
import { withView } from '../../shared/bytes/view.ts'
import { isError } from '../../shared/resp/reply.ts'
import { HEAD_BYTES, ReadSample } from '../keyspace/eviction/read-sample.ts'
import type { Keyspace } from '../keyspace/keyspace.ts'
import { CLOCK_MASK } from '../keyspace/records.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { LinkPool, PeerLink } from './links.ts'
import type { Local } from './local.ts'

const OVERDUE_MS = 500
const PATIENCE_MS = 5000
const UNUSED_MS = 60_000
/** A replica that refuses us, or cannot be reached, is left alone for this long. */
const RETRY_MS = 30_000
/** The most samples that wait for one replica's reply, and there for its stream. */
const WAITING_MAX = 8
const LIMITS = { replyBytes: 4096, requests: WAITING_MAX + 2 }

class HintLink extends PeerLink {
  unanswered = 0
}

export class ReadHints {
  private readonly local: Local
  private readonly links: LinkPool<HintLink>
  private readonly retryAt = new WeakMap<ReplicaPeer, number>()
  /** Those that have overtaken the stream, which may still bring their keys. */
  private readonly early: { readonly entries: Uint8Array; readonly offset: number }[] = []
  private tickedAt = 0
  private sentAt = 0

  constructor(local: Local) {
    this.local = local
    this.links = new LinkPool(address => new HintLink(address, local.replication.wiring, LIMITS))
  }

  cron(): void {
    const { links, local } = this
    const { state } = local.server.keyspace
    const receivers = this.receivers()
    this.applyDue()
    if (links.size > 0) links.tick(local.now(), PATIENCE_MS, UNUSED_MS)
    if (receivers.length === 0) return void (state.readSample = null)
    const now = local.now()
    state.readSample ??= new ReadSample()
    state.readSample.earn(now - this.tickedAt)
    state.unsampledReads = 0
    this.tickedAt = now
    const entries = state.readSample.take(now - this.sentAt >= OVERDUE_MS)
    if (entries === null) return
    this.sentAt = now
    for (const peer of receivers) if (now >= (this.retryAt.get(peer) ?? 0)) this.send(peer, entries)
  }

  /** We log in at the address that a replica has announced, so it must have the rights of a member. */
  private receivers(): ReplicaPeer[] {
    const { replication, server } = this.local
    const { maxmemoryBytes, maxmemoryPolicy } = server.settings
    if (maxmemoryBytes === 0 || !/-l[rf]u$/.test(maxmemoryPolicy) || replication.isReplica()) return []
    return [...replication.primary.peers].filter(
      peer => peer.state === 'online' && peer.port !== 0 && peer.knowsQuorum,
    )
  }

  private send(peer: ReplicaPeer, entries: Uint8Array): void {
    const link = this.links.to({ host: peer.ip, port: peer.port })
    if (link.unanswered >= WAITING_MAX) return
    link.unanswered++
    link.send(['REPLCONF', 'READS', entries, 'AT', `${this.local.server.replicationLog.end}`], reply => {
      link.unanswered--
      link.since = this.local.now()
      if (isError(reply)) this.retryAt.set(peer, link.since + RETRY_MS)
    })
  }

  /** On a replica, which keeps the bytes. */
  hear(entries: Uint8Array, offset: number): void {
    if (this.early.length < WAITING_MAX) this.early.push({ entries, offset })
    this.applyDue()
  }

  private applyDue(): void {
    const { early } = this
    const { replication, server } = this.local
    while (early.length > 0 && !server.loading && server.busy === null) {
      const isAhead = replication.linkUp() && early[0]!.offset > server.replicationLog.end
      if (isAhead && replication.isReplica() && early.length < WAITING_MAX) return
      touchAll(server.keyspace, early.shift()!.entries)
    }
  }
}

/** Passes over unknown keys, and stops at an entry that is cut short. */
function touchAll({ databases, state }: Keyspace, entries: Uint8Array): void {
  if (state.lrm) return
  const bytes = withView(entries)
  for (let at = 0, end = 0; at + HEAD_BYTES <= bytes.length; at = end) {
    const keyLength = bytes.view.getUint16(at + 5)
    const db = databases[bytes.view.getUint32(at)]
    end = at + HEAD_BYTES + keyLength
    if (db === undefined || end > bytes.length) continue
    const ref = db.table.peek(bytes, at + HEAD_BYTES, keyLength)
    if (ref === 0) continue
    const own = db.records.word0(ref) & CLOCK_MASK
    const clock = state.lfu ? state.lfuClock(Math.max(bytes[at + 4]!, state.lfuDecayed(own))) : state.clock
    db.records.setClock(ref, clock)
  }
}
