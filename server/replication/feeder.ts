/**
 * Sends each replica its payload and then the command log, whose blocks go to the sockets without copying,
 * and drops one that is too far behind.
 */

import { assert } from '../../shared/bytes/assert.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'
import { clientState } from '../../shared/client/client.ts'
import { BulkChunk, type ReplicaPeer } from './replica-peer.ts'
import { Spares } from './spares.ts'
import type { Wiring } from './wiring.ts'

/** The most bytes passed to a socket at once. */
const FEED_MAX = 256 * 1024
/** A member that has taken no bytes for this long is not just busy with a large value, ms. */
const BUSY_MS = 10_000

/** How the servers of a standby site are fed (`site/standby-feed.ts`). */
export interface Standbys {
  readonly sync: { work(): void; leave(peer: ReplicaPeer): void }
  /** Moves it to the files if it is far behind. False while its log waits for a batch. */
  prepare(peer: ReplicaPeer): boolean
  isFar(peer: ReplicaPeer): boolean
}

export class Feeder {
  /** Set before any peer `isStandby`. */
  standbys: Standbys | null = null
  readonly spares: Spares
  private readonly wiring: Wiring
  private readonly peers: ReadonlySet<ReplicaPeer>
  private readonly drop: (peer: ReplicaPeer) => void

  constructor(wiring: Wiring, peers: ReadonlySet<ReplicaPeer>, drop: (peer: ReplicaPeer) => void) {
    this.spares = new Spares(wiring)
    this.wiring = wiring
    this.peers = peers
    this.drop = drop
  }

  /** After `Primary.work`: sends each replica as much as its socket accepts. */
  feed(): void {
    for (const peer of this.peers) {
      if (peer.payloadBytes >= 0 && !peer.bulkComplete) this.endPayload(peer)
      if (peer.client.has(clientState.closed)) continue
      if (peer.state === 'send_bulk') this.feedBulk(peer)
      const isDue = !peer.isStandby || this.standbys!.prepare(peer)
      if (peer.state === 'online' && isDue) this.feedLog(peer)
      if (peer.diskFeed !== null) this.checkDiskFeed(peer)
      else if (peer.state !== 'wait_bgsave') this.checkOutput(peer)
    }
  }

  /** Before the replies of a turn leave: sends the log to the replicas whose stream has begun. */
  feedAhead(): void {
    for (const peer of this.peers) {
      if (peer.streaming && !peer.isStandby && !peer.client.has(clientState.closed)) this.feedLog(peer)
    }
  }

  /** A backup is complete only when what it shows is committed. */
  private endPayload(peer: ReplicaPeer): void {
    const { confirmation, logger, settings } = this.wiring.server
    const { commit } = confirmation
    if (this.mayShow(peer, peer.offset)) {
      if (peer.eof) peer.queueBulk(new BulkChunk(latin1Bytes(peer.mark)))
      else this.wiring.world.send(peer.client.transport, latin1Bytes(`$${peer.payloadBytes}\r\n`))
      peer.bulkComplete = true
    } else if (commit.stalledMs < settings.quorumTimeoutMillis) commit.watch()
    else {
      logger.warning(`Quorum: the snapshot for ${peer.name} is given up, because it has unconfirmed writes.`)
      this.drop(peer)
    }
  }

  private feedBulk(peer: ReplicaPeer): void {
    if (!peer.eof && !peer.bulkComplete) return
    const { transport } = peer.client
    let moved = false
    while (transport.pending() === 0) {
      const chunk = peer.nextBulk()
      if (chunk === null) break
      this.send(peer, chunk)
      moved = true
    }
    if (moved) {
      peer.progressAt = this.wiring.now()
      // The walk may have been waiting for room in this queue.
      if (!peer.bulkComplete) this.wiring.wake()
    }
    if (!peer.bulkComplete || peer.bulkBytes > 0 || peer.rdbOnly) return
    // After a payload with `$EOF:`, the stream may begin only when the replica has confirmed the end.
    if (!peer.eof) this.goOnline(peer)
  }

  goOnline(peer: ReplicaPeer): void {
    assert(peer.state === 'send_bulk' && peer.bulkComplete, 'the stream follows a complete payload')
    peer.state = 'online'
    peer.ackAt = this.wiring.now()
    this.wiring.server.logger.notice(`Synchronization with replica ${peer.name} succeeded`)
    this.wiring.wake()
  }

  private feedLog(peer: ReplicaPeer): void {
    const { replicationLog } = this.wiring.server
    const { transport } = peer.client
    const { offset, window } = peer
    peer.streaming = true
    const due = offset < replicationLog.committed ? this.spares.limitOf(peer) : offset
    if (offset >= due) return
    const now = window.received < 0 ? 0 : this.wiring.monotonicMs()
    const end = Math.min(due, this.shownTo(peer), window.limit(now))
    // Only the last piece may wait in the socket: the log reuses the blocks before it (`CommandLog.read`).
    while (peer.offset < end && transport.pending() === 0) {
      const bytes = (peer.diskFeed ?? replicationLog).read(peer.offset, Math.min(FEED_MAX, end - peer.offset))
      if (bytes.length === 0) break
      peer.offset += bytes.length
      const isInMemory = peer.diskFeed !== null && replicationLog.covers(peer.offset)
      if (isInMemory && !(peer.isStandby && this.standbys!.isFar(peer))) {
        peer.diskFeed = null
        replicationLog.addReader(peer)
      }
      this.send(peer, bytes)
    }
    if (peer.offset === offset) return
    peer.fedAt = this.wiring.now()
    window.sent(peer.offset, now)
  }

  /** The end of the stream for that replica. */
  private shownTo(peer: ReplicaPeer): number {
    const { confirmation, replicationLog } = this.wiring.server
    const { commit } = confirmation
    if (this.mayShow(peer, replicationLog.committed)) return replicationLog.committed
    commit.watch()
    return Math.min(commit.offset, replicationLog.committed)
  }

  /** A standby continues with the next primary, which may lack even an uncommitted keepalive. */
  private mayShow({ isStandby, onlyCommitted }: ReplicaPeer, offset: number): boolean {
    const { commit } = this.wiring.server.confirmation
    return isStandby ? offset <= commit.offset : !onlyCommitted || commit.covers(offset)
  }

  private send(peer: ReplicaPeer, bytes: Uint8Array): void {
    const { stats } = this.wiring.server
    stats.netReplOut += bytes.length
    peer.client.bytesOut += bytes.length
    this.wiring.world.send(peer.client.transport, bytes)
  }

  private checkDiskFeed(peer: ReplicaPeer): void {
    if (!peer.diskFeed!.hasFailed) return
    this.wiring.server.logger.warning(`The append only file no longer has what replica ${peer.name} lacks.`)
    this.drop(peer)
  }

  /**
   * Drops a replica that is too far behind, according to client-output-buffer-limit replica: the log has to
   * keep the bytes for it.
   */
  private checkOutput(peer: ReplicaPeer): void {
    const { server } = this.wiring
    const { replicaLimit, replBacklogSizeBytes } = server.settings
    const owed = server.replicationLog.end - peer.offset + peer.client.transport.pending()
    const counted = owed - this.allowance(peer)
    // As in Redis: a limit below the backlog's size would drop replicas that cost nothing.
    const hard =
      replicaLimit.hardBytes > 0 && counted >= Math.max(replicaLimit.hardBytes, replBacklogSizeBytes)
    let soft = false
    if (replicaLimit.softBytes > 0 && counted >= Math.max(replicaLimit.softBytes, replBacklogSizeBytes)) {
      const now = this.wiring.now()
      if (peer.softLimitSince === 0) peer.softLimitSince = now
      soft = now - peer.softLimitSince > replicaLimit.softSeconds * 1000
    } else peer.softLimitSince = 0
    if (!hard && !soft) return
    server.stats.outputBufferDrops++
    server.parts.observe.outputBufferDrop('replica')
    server.logger.warning(
      `Client id=${peer.client.id} addr=${peer.client.addr} (replica ${peer.name}) omem=${owed} scheduled ` +
        'to be closed ASAP for overcoming of output buffer limits.',
    )
    this.drop(peer)
  }

  /**
   * A client writes a value that is larger than client-output-buffer-limit. The members are dropped for being
   * that far behind, and no write can be confirmed until they have synced again. So for a member that takes
   * the stream, what is uncommitted does not count against the limit, nor does one value more: the member
   * that is not needed for the majority may be that far behind. Returns these bytes.
   */
  private allowance(peer: ReplicaPeer): number {
    const { confirmation, replicationLog, settings } = this.wiring.server
    const { isEnforced, offset } = confirmation.commit
    if (!isEnforced || !peer.knowsQuorum || this.wiring.now() - peer.fedAt > BUSY_MS) return 0
    return replicationLog.end - Math.max(offset, peer.offset) + settings.protoMaxBulkLen
  }
}
