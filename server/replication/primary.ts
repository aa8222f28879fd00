/**
 * The primary's side: knows our replicas, and decides which may continue from our history. A replica may have
 * replicas of its own: then this side runs next to the link to our primary, and the log holds its stream.
 */

import { latin1Bytes } from '../../shared/bytes/text.ts'
import { type Client, clientState } from '../../shared/client/client.ts'
import { featuresInUse } from '../persistence/file-dialect.ts'
import { dialectFor, HOLDFAST } from '../rdb/dialect.ts'
import { Feeder } from './feeder.ts'
import { FullSync } from './full-sync.ts'
import { GETACK, PING } from './keepalives.ts'
import { MetadataRepair } from './metadata-repair.ts'
import { knowsLaterWrites, warnOfReplica } from './replica-dialect.ts'
import { ReplicaPeer } from './replica-peer.ts'
import { maySpeakAsReplica } from './rights.ts'
import type { Wiring } from './wiring.ts'

const NEWLINE = latin1Bytes('\n')
/** The share of `quorum-lease` for which the stream may delay a heartbeat. */
const HEARTBEAT_DELAY = 1 / 8

/** What the primary's side needs from other parts. */
interface PrimarySurroundings {
  /** Whether we follow a primary: then the log is its stream, and we must not write to it. */
  isReplica(): boolean
  /** Database selected in our primary's stream; 0 without a primary. */
  streamDb(): number
  /** Whether a handover runs, which waits for what the replicas acknowledge. */
  handsOver(): boolean
}

export class Primary {
  readonly peers: Set<ReplicaPeer>
  readonly fullSync: FullSync
  readonly feeder: Feeder
  /** The full syncs that replicas of this site have begun. Backups do not count, and nothing resets it. */
  copies = 0
  /** The log's offset at the last write that only some replicas know (`knowsLaterWrites`); -1 for none. */
  laterWriteAt = -1
  private readonly wiring: Wiring
  private readonly around: PrimarySurroundings
  private readonly repair: MetadataRepair
  private getAckWanted: boolean
  /** Since when there has been no replica; 0 while there is one. */
  private aloneSince: number
  private pingedAt: number

  constructor(wiring: Wiring, around: PrimarySurroundings) {
    this.peers = new Set()
    this.wiring = wiring
    this.around = around
    const drop = (peer: ReplicaPeer): void => this.drop(peer)
    this.fullSync = new FullSync(wiring, this.peers, () => around.streamDb(), drop)
    this.feeder = new Feeder(wiring, this.peers, drop)
    this.repair = new MetadataRepair(wiring)
    this.getAckWanted = false
    this.aloneSince = 0
    this.pingedAt = 0
  }

  // Joining -------------------------------------------------------------------------------------------------

  /**
   * PSYNC: continues from byte `wanted` (starting at one) of history `id`; false when the replica needs a
   * full sync.
   */
  continueFrom(client: Client, id: string, wanted: number): boolean {
    const { server, history } = this.wiring
    const { replicationLog, stats, logger } = server
    const peer = ReplicaPeer.of(client)
    if (!history.shares(id, wanted)) {
      if (id !== '?') this.explainMismatch(id, wanted)
      return false
    }
    const exists = replicationLog.backlog || this.around.isReplica()
    if (!exists || wanted - 1 < replicationLog.earliest || wanted - 1 > replicationLog.end) {
      logger.notice(
        `Unable to partial resync with replica ${peer.name} for lack of backlog ` +
          `(Replica request was: ${wanted}).`,
      )
      return false
    }
    if (wanted - 1 === this.wiring.mendedAt && this.around.isReplica()) {
      logger.notice(`Unable to partial resync with replica ${peer.name}, which may have our former data.`)
      return false
    }
    if (!peer.isHoldfast && wanted - 1 <= server.keyspace.chunks.loggedAt) {
      logger.notice(
        `Unable to partial resync with replica ${peer.name}, which does not know values in chunks.`,
      )
      return false
    }
    const { hasLaterForms } = dialectFor(HOLDFAST, featuresInUse(server.keyspace))
    if ((hasLaterForms || wanted - 1 <= this.laterWriteAt) && !knowsLaterWrites(server, peer)) {
      logger.notice(`Unable to partial resync with replica ${peer.name}, which lacks commands of Redis 8.12.`)
      return false
    }
    this.join(client, peer)
    peer.state = 'online'
    peer.beginAt(wanted - 1, replicationLog, () => this.wiring.wake())
    // Until its first acknowledgement says otherwise.
    if (peer.knowsQuorum && this.wiring.consensus.governs) peer.window.received = peer.offset
    const end = peer.wantsEnd ? ` ${replicationLog.committed}` : ''
    server.reply.status(peer.psync2 ? `CONTINUE ${history.id}${end}` : 'CONTINUE')
    if (!peer.isStandby) this.repair.continued(peer)
    stats.syncPartialOk++
    logger.notice(
      `Partial resynchronization request from ${peer.name} accepted. ` +
        `Sending ${replicationLog.end - peer.offset} bytes of backlog starting from offset ${wanted}.`,
    )
    this.wiring.wake()
    return true
  }

  private explainMismatch(id: string, wanted: number): void {
    const { history, server } = this.wiring
    const known = id === history.id || id === history.secondId
    const why = known
      ? `Requested offset for second ID was ${wanted}, but I can reply up to ${history.secondOffset}`
      : `Replication ID mismatch (Replica asked for '${id}', my replication IDs are '${history.id}' and ` +
        `'${history.secondId}')`
    server.logger.notice(`Partial resynchronization not accepted: ${why}`)
  }

  /** Registers a replica that needs all data: it waits for a walk. */
  fullResync(client: Client, oldProtocol: boolean): void {
    const { server, history } = this.wiring
    const { replicationLog, logger } = server
    const peer = ReplicaPeer.of(client)
    logger.notice(`Full resync requested by replica ${peer.name}`)
    server.stats.syncFull++
    if (!(oldProtocol || peer.rdbOnly || peer.isStandby)) this.copies++
    if (!replicationLog.backlog && !this.around.isReplica()) {
      // Earlier writes are not in any log, so no replica can continue from there under the old ID.
      history.renew()
      replicationLog.beginHistory()
      replicationLog.mode({ backlog: true })
      logger.notice(
        `Replication backlog created, my new replication IDs are '${history.id}' and '${history.secondId}'`,
      )
    }
    this.join(client, peer)
    peer.oldProtocol = oldProtocol
    peer.syncsFromFile = peer.isStandby && peer.eof
    peer.state = 'wait_bgsave'
    this.wiring.wake()
  }

  private join(client: Client, peer: ReplicaPeer): void {
    const now = this.wiring.now()
    // From now on a replica receives the stream and no replies, whatever it requests.
    client.set(clientState.replica | clientState.replyOff)
    peer.ackAt = now
    peer.progressAt = now
    this.aloneSince = 0
    if (this.peers.size === 0) this.pingedAt = now
    // A replica loses power and connects again while its old connection still looks open: it would count
    // twice for WAIT. So the old one is doubted. But two replicas behind NAT can have one name, so it counts
    // again if it answers.
    for (const other of this.peers) {
      if (peer.port === 0 || other.name !== peer.name) continue
      other.doubtedAt = this.wiring.server.replicationLog.end
      this.requestAcks()
    }
    this.peers.add(peer)
    peer.isReader = peer.isStandby || !maySpeakAsReplica(this.wiring.server, client)
    if (!peer.isReader) this.wiring.server.confirmation.replicas.add(peer)
  }

  // Acknowledging -------------------------------------------------------------------------------------------

  /** `received` is -1 unless the replica reports it. */
  acknowledge(peer: ReplicaPeer, offset: number, aofOffset: number, received = -1): void {
    const { server } = this.wiring
    peer.ackAt = this.wiring.now()
    const delayMs = server.settings.quorumLeaseMillis * HEARTBEAT_DELAY
    peer.window.reported(Math.min(received, peer.offset), this.wiring.monotonicMs(), delayMs)
    server.confirmation.acknowledge(peer, offset, aofOffset)
    if (peer.state === 'send_bulk' && peer.bulkComplete && !peer.rdbOnly) this.feeder.goOnline(peer)
    const isFed = peer.isCurrent && peer.offset >= server.replicationLog.committed
    if (!isFed || server.confirmation.waiters.size > 0 || this.around.handsOver()) this.wiring.wake()
  }

  /** Asks all replicas for their offset, in the stream. */
  requestAcks(): void {
    this.getAckWanted = true
    this.wiring.wake()
  }

  /** Number of replicas that are online and have replied recently. */
  good(): number {
    const now = this.wiring.now()
    const { busyTime, settings } = this.wiring.server
    const lag = settings.minReplicasMaxLagSeconds
    let good = 0
    for (const peer of this.peers) {
      if (!peer.isCurrent) continue
      if (peer.lagSeconds(now) <= lag || !busyTime.exceeds(lag * 1000, peer.ackAt, now)) good++
    }
    return good
  }

  // Each turn -----------------------------------------------------------------------------------------------

  /** At the end of a turn: asks for offsets, and begins or continues a full sync. */
  work(): void {
    this.repair.work()
    if (this.getAckWanted) {
      this.getAckWanted = false
      this.toStream(GETACK)
    }
    this.feeder.standbys?.sync.work()
    this.fullSync.work()
  }

  /** Adds a keepalive to the stream, without selecting a database. */
  private toStream(bytes: Uint8Array): void {
    const { authority, replicationLog } = this.wiring.server
    if (this.peers.size === 0 || !authority.may('append-admitted') || authority.hasLapsed) return
    replicationLog.appendInert(bytes)
    this.wiring.wake()
  }

  // Time ----------------------------------------------------------------------------------------------------

  /**
   * Once a second: sends keepalives, logs what replicas cannot hold, drops silent replicas, and ends a log
   * that is not needed.
   */
  second(now: number, pingsAllowed: boolean): void {
    const { server } = this.wiring
    const { settings } = server
    if (
      this.peers.size > 0 &&
      pingsAllowed &&
      now - this.pingedAt >= settings.replPingReplicaPeriodSeconds * 1000
    ) {
      this.pingedAt = now
      this.toStream(PING)
    }
    for (const peer of [...this.peers]) {
      if (peer.state === 'wait_bgsave') this.wiring.world.send(peer.client.transport, NEWLINE)
      else this.checkTimeout(peer, now)
      if (peer.state === 'online') warnOfReplica(server, peer)
    }
    if (this.peers.size > 0) this.wiring.wake()
    else this.retireLog(now)
  }

  private checkTimeout(peer: ReplicaPeer, now: number): void {
    const limit = this.wiring.server.settings.replTimeoutSeconds * 1000
    // An old replica never acknowledges; whatever it sends, even a newline, shows that it is alive.
    const { now: wallMs, setBack } = this.wiring.server.keyspace.state
    const { lastInteraction } = peer.client
    const heard = Math.max(peer.ackAt, lastInteraction > wallMs ? 0 : lastInteraction + setBack)
    const sending = peer.state === 'send_bulk' && !(peer.bulkComplete && peer.bulkBytes === 0)
    const since = sending ? peer.progressAt : Math.max(heard, peer.progressAt)
    if (!this.wiring.server.busyTime.exceeds(limit, since, now) || (peer.oldProtocol && !sending)) return
    const what = peer.state === 'online' ? 'streaming sync' : 'full sync'
    this.wiring.server.logger.warning(`Disconnecting timedout replica (${what}): ${peer.name}`)
    this.drop(peer)
  }

  /** After repl-backlog-ttl without replicas, writes are no longer logged, so the history gets a new ID. */
  private retireLog(now: number): void {
    const { server, history } = this.wiring
    const ttl = server.settings.replBacklogTtlSeconds
    if (!server.replicationLog.backlog || this.around.isReplica() || this.wiring.consensus.governs) return
    if (this.aloneSince === 0) this.aloneSince = now
    if (ttl === 0 || now - this.aloneSince <= ttl * 1000) return
    history.renew()
    server.replicationLog.beginHistory()
    server.replicationLog.mode({ backlog: false })
    this.aloneSince = 0
    server.logger.notice(`Replication backlog freed after ${ttl} seconds without connected replicas.`)
  }

  // Leaving -------------------------------------------------------------------------------------------------

  /** Closes the connection to a replica. */
  drop(peer: ReplicaPeer): void {
    this.forget(peer)
    this.wiring.server.close(peer.client, true)
  }

  /** Closes the connections of all replicas: they reconnect and learn our current history. */
  dropAll(): void {
    for (const peer of [...this.peers]) this.drop(peer)
  }

  /** Forgets a closed connection. */
  disconnected(client: Client): void {
    const peer = client.replication
    if (!(peer instanceof ReplicaPeer) || !this.peers.has(peer)) return
    this.wiring.server.logger.notice(`Connection with replica ${peer.name} lost.`)
    this.forget(peer)
  }

  private forget(peer: ReplicaPeer): void {
    if (!this.peers.delete(peer)) return
    this.wiring.server.confirmation.replicas.delete(peer)
    this.wiring.server.replicationLog.removeReader(peer, peer.offset)
    this.fullSync.dropped(peer)
    if (peer.isStandby) this.feeder.standbys!.sync.leave(peer)
    if (this.peers.size === 0) this.aloneSince = this.wiring.now()
  }
}
