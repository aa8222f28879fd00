/**
 * A primary whose disk hangs, or is far slower than its replicas', hands over by a planned failover, which
 * loses no write (docs/internals/persistence.md). Nothing on the way waits for that disk.
 *
 * When all disks are slow, another primary would be no better. So a replica counts only if it reports a much
 * shorter wait, and has synced an entry that was logged after our trouble began. One that syncs no file
 * shows nothing of its disk, and keeps writes less safely: it counts only while our disk hangs.
 */
import type { Log } from '../../shared/ports/log.ts'
import type { Progress } from '../health/progress.ts'
import { nameOf } from '../peers/address.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { mostMembers } from '../quorum/sync-set.ts'
import { PING } from '../replication/keepalives.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { runTask, type Task } from '../scheduler/task.ts'
import type { Turns } from '../scheduler/turns.ts'

/** Ends when one of the replicas has taken over, or in `timeoutMs`. Null if nobody would tell the clients. */
export type HandOver = (replicas: readonly ReplicaPeer[], timeoutMs: number) => Task | null

/** A disk is far slower than another if it takes this many times as long. */
const FACTOR = 4
/** The share of `disk-stall-timeout` after which the entry is logged. Its sync may take a second more. */
const PROBE_AT = 1 / 8
/** The limit of an attempt, and the pause after one that has failed. */
const ATTEMPT_MS = 10_000
/** In this time, a replica that syncs its file begins to do so, and reports that it waits. */
const REPORT_MS = 2200
/** What a replica reports whose disk is in doubt. */
const ENDLESS_MS = 2 ** 31 - 1

export class DiskRelief {
  /** The end of the entry that the replicas are to sync; -1 while the disk keeps up. */
  private probe = -1
  private probedAt = 0
  private notBefore = 0
  private readonly quorum: Quorum
  private readonly progress: Progress
  private readonly turns: Turns
  private readonly log: Log
  private readonly handOver: HandOver

  constructor(quorum: Quorum, progress: Progress, turns: Turns, log: Log, handOver: HandOver) {
    this.quorum = quorum
    this.progress = progress
    this.turns = turns
    this.log = log
    this.handOver = handOver
  }

  /** After each tick of `progress`. */
  tick(): void {
    const { progress, quorum } = this
    const { replication, server } = quorum
    const { diskWaitMs, diskDebtMs, diskLatencyMs } = progress
    const timeoutMs = server.settings.diskStallTimeoutMillis
    const mayHandOver = replication.primary.peers
      .values()
      .some(peer => (peer.aofOffset > 0 && !peer.isStandby) || peer.knowsQuorum)
    server.confirmation.sparesSentinels = diskWaitMs < (mayHandOver ? 2 : 1) * timeoutMs
    this.log.avoidsDisk = diskWaitMs > 0
    quorum.isDiskWaiting = diskWaitMs > 0
    replication.link.diskLatencyMs = progress.isDiskInDoubt ? ENDLESS_MS : diskLatencyMs
    if (diskDebtMs === 0 || replication.isReplica()) this.probe = -1
    if (timeoutMs === 0 || diskWaitMs === 0 || server.shuttingDown) return
    if (replication.isReplica()) {
      // Clients from our time as the primary must look for the new one.
      if (diskWaitMs >= timeoutMs) server.confirmation.giveUp()
      return
    }
    if (this.probe < 0 && diskDebtMs >= PROBE_AT * timeoutMs) this.logProbe()
    const isDue = diskDebtMs >= timeoutMs && diskLatencyMs >= timeoutMs / FACTOR
    if (isDue && this.probe >= 0 && this.turns.nowMs() >= this.notBefore) this.begin()
  }

  private logProbe(): void {
    const { replication, server } = this.quorum
    if (replication.primary.peers.size === 0 || !server.authority.may('append')) return
    server.replicationLog.appendInert(PING)
    this.probe = server.replicationLog.end
    this.probedAt = this.turns.nowMs()
    replication.wake()
  }

  private begin(): void {
    const { log, progress, quorum, turns } = this
    const { governs, leader, replication } = quorum
    const better = [...replication.primary.peers].filter(peer => this.isBetter(peer))
    // Our own vote may never be saved.
    const canElect =
      leader !== null &&
      mostMembers(leader.set, id => better.some(peer => peer.client.id === leader.contacts.get(id)?.feed))
    const task = (governs ? canElect : better.length > 0) ? this.handOver(better, ATTEMPT_MS) : null
    if (task === null) return
    replication.wiring.failovers.leavesDisk()
    const names = better.map(({ ip, port }) => nameOf({ host: ip, port })).join(', ')
    log.warning(
      `Handing over, because the disk has taken ${Math.round(progress.diskLatencyMs)} ms. Faster: ${names}.`,
    )
    const end = (): void => {
      const hasSucceeded = replication.isReplica() && !replication.failover.running
      this.notBefore = hasSucceeded ? 0 : turns.nowMs() + ATTEMPT_MS
    }
    this.notBefore = Number.POSITIVE_INFINITY
    runTask(
      (function* () {
        yield* task
        // As a replica in mid-failover, it may still become the primary again.
        yield* turns.until(() => !replication.failover.running, turns.nowMs() + ATTEMPT_MS)
        end()
      })(),
    )
  }

  private isBetter(peer: ReplicaPeer): boolean {
    if (peer.state !== 'online' || peer.isReader || FACTOR * peer.diskLatencyMs > this.progress.diskLatencyMs)
      return false
    const keepsUp = peer.aofOffset >= this.probe || this.needsNoSync(peer)
    return keepsUp && this.quorum.replication.wiring.consensus.maySucceed(peer)
  }

  private needsNoSync({ ackOffset, diskLatencyMs, hasFile, knowsQuorum }: ReplicaPeer): boolean {
    const { confirmation, settings } = this.quorum.server
    if (this.progress.diskWaitMs < settings.diskStallTimeoutMillis || confirmation.quorumSyncs) return false
    // Redis and Valkey report no wait, however slow their disks are.
    if (!knowsQuorum || diskLatencyMs > 0 || ackOffset < this.probe) return false
    return !hasFile || this.turns.nowMs() - this.probedAt >= REPORT_MS
  }
}
