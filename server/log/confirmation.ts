/**
 * How safe the command log is: up to which offset it is written to the append only file, synced there, and on
 * which replicas. Everything that waits for that waits here: replies that must not leave yet, WAIT and
 * WAITAOF.
 *
 * With `appendfsync always`, anything sent to any client waits until everything logged before is synced. With
 * `everysec` and `no`, a reply to a client that wrote waits until the system has that write, so that it
 * survives the end of the process. Usually nothing waits: before the first reply of a turn leaves, what the
 * turn has logged is written, and replies are held only while the disk is busy with our file. The connections
 * keep the bytes; this class knows which connection waits for which offset, in order.
 *
 * While the disk fails, clients whose writes are affected continue to wait for a moment, then their
 * connections are closed; other clients, whose writes are refused, get their replies as usual. Redis, unless
 * it syncs each write, confirms what it could not write.
 */

import { assert } from '../../shared/bytes/assert.ts'
import { type Client, clientState } from '../../shared/client/client.ts'
import { isSentinel, MEMBER_NAME } from '../../shared/client/peers.ts'
import type { SendBatch } from '../../shared/net/send-batch.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Keeper, ReplyBarrier } from '../../shared/ports/transport.ts'
import type { CommandLog } from './command-log.ts'
import { Commit, type CommitWaiter, NOTHING } from './commit.ts'

/** The append only file, as far as confirmations depend on it. */
export interface LogFile {
  /** False after `appendonly no`. */
  readonly enabled: boolean
  /**
   * Everything before these log offsets is written, is synced, and is not cut off again after a failed sync;
   * null while no complete file exists.
   */
  readonly progress: Readonly<{ written: number; durable: number; offset: number; lastSyncMs: number }> | null
  /** A failed sync may have left a hole that later syncs do not fill, and there is no new base yet. */
  readonly suspect: boolean
  /** Whether syncs must currently be omitted (`no-appendfsync-on-rewrite`). */
  syncsPaused(): boolean
  /** Writes what was logged, unless that would mean waiting for the disk. */
  writeNow(): void
}

/** What a replica has acknowledged. It counts only while it is online. */
interface ReplicaProgress {
  readonly state: string
  ackOffset: number
  /** The offset that it has synced to its append only file (FACK). */
  aofOffset: number
  readonly hasFile: boolean
  /** It does not count until it has acknowledged more than this offset. */
  readonly doubtedAt: number
}

/** Somebody who waits until everything before a log offset is safe enough. */
export interface OffsetWaiter {
  readonly offset: number
  /** Whether our own append only file must have synced it. */
  readonly local: boolean
  /** How many replicas must have it, and whether in their append only files. */
  readonly replicas: number
  readonly synced: boolean
  /** `reached` is false if it never will be, because the append only file was switched off. */
  settle(reached: boolean): void
}

interface HeldReply {
  readonly keeper: Keeper
  readonly offset: number
  /** The end of its client's last change. */
  readonly logged: number
}

const NO_FILE: LogFile = {
  enabled: false,
  progress: null,
  suspect: false,
  syncsPaused: () => false,
  writeNow: () => {},
}
/** How long clients wait while the disk fails. */
const PATIENCE_MS = 3000

export class Confirmation {
  file: LogFile
  /** Whether the disk fails, so that writes are refused. */
  failing: boolean
  /** Everything before this offset is synced to the append only file; -1: no complete file exists. */
  synced: number
  readonly replicas: Set<ReplicaProgress>
  readonly waiters: Set<OffsetWaiter>
  /** With quorum writes, replies first wait there. */
  readonly commit: Commit
  /** Whether they need every write synced, whatever `appendfsync` says. */
  quorumSyncs: boolean
  /** False if handovers from a stalled disk are off, or the disk has stalled and none is to be expected. */
  sparesSentinels = true
  /** Called after progress of the file; set while they are on. */
  onProgress: (() => void) | null
  /** Since when the disk fails; infinite while it does not. */
  private failingSince: number
  private readonly log: CommandLog
  private readonly settings: { readonly appendfsync: string }
  private readonly logger: Log
  private readonly batch: SendBatch
  private readonly held: HeldReply[]

  constructor(log: CommandLog, settings: { readonly appendfsync: string }, logger: Log, batch: SendBatch) {
    this.file = NO_FILE
    this.failing = false
    this.synced = -1
    this.replicas = new Set()
    this.waiters = new Set()
    this.commit = new Commit(log, batch)
    this.quorumSyncs = false
    this.onProgress = null
    this.failingSince = Number.POSITIVE_INFINITY
    this.log = log
    this.settings = settings
    this.logger = logger
    this.batch = batch
    this.held = []
  }

  // Progress ------------------------------------------------------------------------------------------------

  /** After progress or a failure of the file: releases replies. True if waiters or our primary must know. */
  fileChanged(): boolean {
    const { file, held, confirmed, synced } = this
    let count = 0
    while (count < held.length && held[count]!.offset <= confirmed) count++
    if (count > 0) this.release(count)
    if (!file.suspect) this.synced = file.progress?.durable ?? -1
    const written = file.progress?.written ?? -1
    assert(
      (file.suspect || this.synced <= written) && written <= this.log.end,
      'what is synced is written, and logged',
    )
    this.onProgress?.()
    return this.synced !== synced || (!file.enabled && this.waiters.size > 0)
  }

  private release(count: number): void {
    this.batch.open()
    for (const { keeper } of this.held.splice(0, count)) keeper.release()
    this.batch.close()
  }

  /** REPLCONF ACK. A replica cannot have bytes that were never sent, whatever it claims. */
  acknowledge(replica: ReplicaProgress, offset: number, aofOffset: number): void {
    const { end } = this.log
    replica.ackOffset = Math.max(replica.ackOffset, Math.min(offset, end))
    replica.aofOffset = Math.max(replica.aofOffset, Math.min(aofOffset, end))
  }

  /** Number of replicas that have everything before `offset`; `synced`: in their append only files. */
  replicasWith(offset: number, synced: boolean): number {
    let count = 0
    for (const { state, ackOffset, aofOffset, doubtedAt, hasFile } of this.replicas) {
      // Writes from before the first replica are at offset 0, which also one without a file has reached.
      const has = synced ? aofOffset >= offset && (hasFile || offset > 0) : ackOffset >= offset
      if (state === 'online' && ackOffset > doubtedAt && has) count++
    }
    return count
  }

  /** Replies may leave up to this offset; Infinity when none has to wait. */
  private get confirmed(): number {
    const { progress } = this.file
    if (progress === null) return Number.POSITIVE_INFINITY
    return this.syncsEach && !this.file.syncsPaused() ? progress.durable : progress.written
  }

  private get syncsEach(): boolean {
    return this.settings.appendfsync === 'always'
  }

  // WAIT and WAITAOF ----------------------------------------------------------------------------------------

  /** Settles the waiters that are due; true if there was one. Called at the end of a turn. */
  settle(): boolean {
    const { waiters } = this
    const before = waiters.size
    if (before === 0) return false
    for (const waiter of waiters) {
      const { offset, local, replicas, synced } = waiter
      const reached = (!local || this.synced >= offset) && this.replicasWith(offset, synced) >= replicas
      if (!reached && (!local || this.file.enabled)) continue
      waiters.delete(waiter)
      waiter.settle(reached)
    }
    return waiters.size < before
  }

  // Replies -------------------------------------------------------------------------------------------------

  /** Returns the object that holds back the replies to a client. */
  barrier(client: Client): ReplyBarrier {
    return new ClientBarrier(this, client)
  }

  /** Whether a reply must wait, for a client whose last change ends at offset `logged`. */
  holds(logged: number): boolean {
    if (Math.max(this.log.committed, logged) <= this.confirmed) return false
    if (this.syncsEach) return !this.failing || logged > this.confirmed
    this.file.writeNow()
    return logged > this.confirmed
  }

  /** Whether popped elements are to leave before the replicas get the log (`Outbox.sendAhead`). */
  get popsGoFirst(): boolean {
    return this.replicas.size > 0 && !this.commit.isEnforced
  }

  /** Writes what was logged as the first reply would, so that the replicas get it after the file. */
  writeAhead(): void {
    this.holds(this.log.committed)
  }

  keep(keeper: Keeper, logged: number): void {
    const offset = this.syncsEach ? Math.max(this.log.committed, logged) : logged
    this.held.push({ keeper, offset, logged })
  }

  /** A piece has waited for the quorum; the file has rarely been slower. */
  committed(keeper: Keeper, logged: number): void {
    const committed = Math.min(this.commit.offset, this.log.committed)
    const offset = this.syncsEach ? Math.max(committed, logged) : logged
    const follows = this.held.some(reply => reply.keeper === keeper)
    if (offset <= this.confirmed && !follows) keeper.release()
    else this.held.push({ keeper, offset, logged })
  }

  /** Must be called a few times a second: gives up held replies when the disk has failed for too long. */
  tick(now: number): void {
    if (!this.failing) this.failingSince = Number.POSITIVE_INFINITY
    else if (this.failingSince > now) this.failingSince = now
    else if (now - this.failingSince > PATIENCE_MS && this.held.length > 0) this.giveUp()
  }

  /**
   * Nobody knows when the disk will accept these writes: their clients lose the connection, and learn the
   * reason when they ask again.
   */
  giveUp(): void {
    const lost = new Set<Keeper>()
    for (const { keeper, logged } of this.held.splice(0)) {
      if (logged <= this.confirmed) keeper.release()
      else lost.add(keeper)
    }
    for (const keeper of lost) keeper.destroy()
    if (lost.size === 0) return
    this.logger.warning(`AOF: closed ${lost.size} connections whose writes the disk does not accept`)
  }
}

/** A replica begins with PING, and then introduces itself. */
function shakesHands({ commandsRun, lastCommand, replication }: Client): boolean {
  const name = lastCommand?.name
  if (name === 'ping') return commandsRun <= 1
  return Boolean(replication) && (name === 'replconf' || name === 'info')
}

class ClientBarrier implements ReplyBarrier, CommitWaiter {
  uncommitted = 0
  /** What `holds` has just found that the next piece waits for (`Commit.due`); null if it was not asked. */
  private due: number | null = null
  private readonly confirmation: Confirmation
  private readonly client: Client

  constructor(confirmation: Confirmation, client: Client) {
    this.confirmation = confirmation
    this.client = client
  }

  holds(): boolean {
    const { client, confirmation } = this
    if (!confirmation.commit.isEnforced) return confirmation.holds(client.logged) && !this.isExempt
    const due = confirmation.commit.due(client)
    if (due === NOTHING && (!confirmation.holds(client.logged) || this.isExempt)) return false
    this.due = due
    return true
  }

  /**
   * Members and sentinels are shown no data, and would take a slow disk for a server that is down. But where
   * we do not hand over, only the sentinels can replace us. A failover waits for each step of a handshake.
   */
  private get isExempt(): boolean {
    const { client, confirmation } = this
    if (client.logged !== 0) return false
    // With quorum writes a replica may be ahead of our file, so its sync need not wait for ours.
    if (client.has(clientState.replica)) return confirmation.commit.isEnforced
    if (client.name === '') return confirmation.sparesSentinels && shakesHands(client)
    if (client.name === MEMBER_NAME) return true
    return confirmation.sparesSentinels && isSentinel(client)
  }

  keep(keeper: Keeper): void {
    const { client, confirmation } = this
    const due = this.due ?? confirmation.commit.due(client)
    this.due = null
    if (due !== NOTHING || this.uncommitted > 0) confirmation.commit.keep(this, keeper, client.logged, due)
    else confirmation.keep(keeper, client.logged)
  }

  committed(keeper: Keeper, logged: number): void {
    this.confirmation.committed(keeper, logged)
  }
}
