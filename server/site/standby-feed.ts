/**
 * Sends the log to the standby so that a slow, distant or absent one costs the active site only disk space.
 * What it lacks stays in the incremental parts of the append only file, and is sent from there. A standby
 * that is up to date gets the log in batches.
 */
import type { Quorum } from '../quorum/quorum.ts'
import { DiskFeed } from '../replication/disk-feed.ts'
import type { Standbys } from '../replication/feeder.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { StandbySync } from './standby-sync.ts'

/** The most log that waits in memory for a standby, once the files have it. */
const MEMORY_MAX = 4 * 2 ** 20
const BATCH_MS = 10
const BATCH_BYTES = 64 * 1024
/** What must stay free besides room for a new base and a snapshot. */
const RESERVE_BYTES = 256 * 2 ** 20
const MEASURE_MS = 1000

/** What a server of the standby lacks: the log from that offset on, or with -1 perhaps all of it. */
export interface Need {
  readonly offset: number
  readonly isFollowing: boolean
}

export class StandbyFeed implements Standbys {
  readonly sync: StandbySync
  private readonly quorum: Quorum
  private isSealed = false
  private isBatchDue = false
  private freeBytes = Number.POSITIVE_INFINITY
  private measured = { at: Number.NEGATIVE_INFINITY, end: -1 }
  private hadRoom = true

  constructor(quorum: Quorum) {
    this.quorum = quorum
    this.sync = new StandbySync(quorum, done => this.measure(() => done(this.hasRoom)))
    quorum.replication.primary.feeder.standbys = this
  }

  /** About ten times a second, on every server. */
  review(needs: readonly Need[], isSealed: boolean): void {
    const { logger, replicationLog: log } = this.quorum.server
    const served = needs.filter(({ offset }) => offset < 0 || offset >= log.earliest)
    const isBehind = served.some(({ isFollowing, offset }) => !isFollowing || log.end - offset > MEMORY_MAX)
    const { at, end } = this.measured
    if (isBehind && log.end !== end && this.quorum.now() - at >= MEASURE_MS) this.measure(() => {})
    const hasRoom = !isBehind || this.hasRoom
    if (this.hadRoom && !hasRoom)
      logger.warning(
        'Site: the disk is too full to keep the log for the standby, which may need a full sync.',
      )
    this.hadRoom = hasRoom
    this.isSealed = isSealed
    const from = Math.min(...served.map(({ offset }) => offset))
    log.onDisk.demand = hasRoom && served.length > 0 ? { from, isBehind } : null
  }

  private get hasRoom(): boolean {
    return this.freeBytes >= RESERVE_BYTES + 2 * this.quorum.server.keyspace.arena.used
  }

  private measure(done: () => void): void {
    const { now, server, world } = this.quorum
    this.measured = { at: Number.POSITIVE_INFINITY, end: server.replicationLog.end }
    world.files.freeBytes('.', (error, bytes) => {
      if (error === null) this.freeBytes = bytes
      this.measured.at = now()
      done()
    })
  }

  /** Whether the files have more than `bytes` of log that this server lacks. */
  isFar({ offset }: ReplicaPeer, bytes: number = MEMORY_MAX / 2): boolean {
    const { onDisk } = this.quorum.server.replicationLog
    return offset >= onDisk.start && onDisk.end - offset > bytes
  }

  /** Moves a server that lags to the files. Returns whether it should be sent more now. */
  prepare(peer: ReplicaPeer): boolean {
    const { replication, server } = this.quorum
    const log = server.replicationLog
    if (peer.state === 'wait_bgsave') return false
    if (peer.diskFeed === null && this.isFar(peer, MEMORY_MAX)) {
      log.removeReader(peer, peer.offset)
      peer.diskFeed = new DiskFeed(log.onDisk, () => replication.wake())
    }
    const owed = log.committed - peer.offset
    if (owed === 0 || owed >= BATCH_BYTES || this.isSealed || server.shuttingDown) return true
    return this.isTimeFor(peer)
  }

  /**
   * Whether the last batch is old enough, so a lone write leaves at once. If not, sets a timer for the next.
   */
  private isTimeFor(peer: ReplicaPeer): boolean {
    const { replication, world } = this.quorum
    if (replication.wiring.now() - peer.fedAt >= BATCH_MS) return true
    if (this.isBatchDue) return false
    this.isBatchDue = true
    world.after(BATCH_MS, () => {
      this.isBatchDue = false
      replication.wake()
    })
    return false
  }
}
