/**
 * Full synchronisation, always diskless: one snapshot walk feeds all replicas that wait when it begins and
 * read the same dialect, each through its own queue of shared chunks. The walk pauses while any queue is
 * full. A save or rewrite that waits then gets the same bytes (`snapshot-queue.ts`).
 *
 * Departs from Redis: there is no child process. A replica that connects while a walk runs waits for the next
 * one. `repl-diskless-sync-delay` applies if it was set (file, command line, CONFIG SET); otherwise the walk
 * starts at once, because it needs no fork; only a long walk waits a moment for a second replica. One that
 * does not understand `$EOF:` needs the length first: its payload is collected in memory.
 */

import { assert } from '../../shared/bytes/assert.ts'
import { copyOf, latin1Bytes } from '../../shared/bytes/text.ts'
import { SLICE_US } from '../engine/slices.ts'
import type { Snapshot } from '../keyspace/snapshot/snapshot.ts'
import { featuresInUse, fileDialect } from '../persistence/file-dialect.ts'
import type { ImageCopy } from '../persistence/image-copy.ts'
import type { WorkerStream } from '../persistence/image-worker.ts'
import { orderOf } from '../persistence/open-image.ts'
import { beginSnapshot, openRdb, rdbOptions, walkSlice } from '../persistence/rdb-start.ts'
import { Rank, type Walker } from '../persistence/snapshot-queue.ts'
import { type Dialect, dialectFor, isSameDialect } from '../rdb/dialect.ts'
import { rdbForm } from '../rdb/write/rdb-image.ts'
import { BUFFER_SIZE, type RdbSink, type RdbWriter } from '../rdb/write/rdb-writer.ts'
import { syncRefusal, targetOf, warnOfReplica } from './replica-dialect.ts'
import { BulkChunk, type ReplicaPeer } from './replica-peer.ts'
import type { Wiring } from './wiring.ts'

/**
 * The walk pauses while this many bytes of it wait for a replica. They leave in one turn when the replica has
 * read more, which takes some 0.5 ms per MiB on a loopback; the kernel's own buffer keeps the line busy.
 */
const QUEUE_MAX = 256 * 1024
/** Number of blocks kept for reuse. */
const SPARE_MAX = 16
/**
 * After a failover the replicas ask within moments, and the later one would wait for a whole walk. So the
 * first waits for a few percent of that time, if there is much data.
 */
const GATHER = { bytesPerMs: 4 * 1024 * 1024, leastMs: 50, mostMs: 1000 }

export class FullSync implements Walker {
  /** Whether a delay was configured; see above. */
  delayed: boolean
  private readonly wiring: Wiring
  private readonly peers: ReadonlySet<ReplicaPeer>
  /** The database selected in our primary's stream, if we have a primary. */
  private readonly streamDb: () => number
  /** Disconnects a replica. */
  private readonly drop: (peer: ReplicaPeer) => void
  private snapshot: Snapshot | null
  private writer: RdbWriter | null
  /** Makes the payload of a large walk. */
  private worker: WorkerStream | null
  /** The walk has ended, and the worker writes the end of the payload. */
  private finishing: boolean
  /** The replicas that the running walk feeds. */
  private attached: ReplicaPeer[]
  /** The files that it feeds. */
  private copies: ImageCopy[] = []
  /** Until when the only replica waits for another; 0 while none waits. */
  private gathersUntil = 0
  private startedAt: number
  /** Sent blocks, kept for the next chunks: new ones would produce megabytes of garbage. */
  private readonly spare: Uint8Array[]

  constructor(
    wiring: Wiring,
    peers: ReadonlySet<ReplicaPeer>,
    streamDb: () => number,
    drop: (peer: ReplicaPeer) => void,
  ) {
    this.delayed = false
    this.wiring = wiring
    this.peers = peers
    this.streamDb = streamDb
    this.drop = drop
    this.snapshot = null
    this.writer = null
    this.worker = null
    this.finishing = false
    this.attached = []
    this.startedAt = 0
    this.spare = []
  }

  /** Begins a walk if replicas wait for one and its delay is over; continues the running one. */
  work(): void {
    if (this.snapshot?.error) this.fail(this.snapshot.error)
    if (this.attached[0]?.isStandby && this.rank === Rank.sync) this.fail('a member needs a full sync first')
    if (this.snapshot === null) this.beginInTurn()
    this.goOn()
  }

  private beginInTurn(): void {
    const { snapshots } = this.wiring.saves
    if (this.due()) {
      const gathers = this.gathers()
      if (!snapshots.admits(this) || gathers) return
      this.begin()
    }
    this.gathersUntil = 0
    snapshots.leave(this)
  }

  private gathers(): boolean {
    const { server, world } = this.wiring
    const ms = Math.min(GATHER.mostMs, Math.floor(server.keyspace.arena.used / GATHER.bytesPerMs))
    if ([...this.peers].filter(peer => !peer.isStandby).length > 1 || ms < GATHER.leastMs) return false
    if (this.gathersUntil === 0) {
      this.gathersUntil = this.wiring.now() + ms
      world.later(ms)
    }
    return this.wiring.now() < this.gathersUntil
  }

  /** A walk is as slow as its slowest replica, so a standby shares none with others. */
  private get waiting(): ReplicaPeer[] {
    const all = [...this.peers].filter(peer => peer.state === 'wait_bgsave' && !peer.syncsFromFile)
    return all.every(peer => peer.isStandby) ? all : all.filter(peer => !peer.isStandby)
  }

  /** A tool that only fetches a snapshot restores no redundancy here, nor does a standby. */
  get rank(): number {
    return this.waiting.every(peer => peer.rdbOnly || peer.isStandby) ? Rank.asked : Rank.sync
  }

  /** A replica's files name its primary, which no payload does. */
  get carries(): boolean {
    const { waiting } = this
    const { server } = this.wiring
    if (server.keyspace.state.isReplica || waiting.length === 0 || waiting[0]!.isStandby) return false
    const used = featuresInUse(server.keyspace)
    const ofFiles = fileDialect(server)
    return waiting.every(
      peer => !peer.rdbOnly && isSameDialect(dialectFor(targetOf(server, peer), used), ofFiles),
    )
  }

  wake(): void {
    this.wiring.wake()
  }

  private goOn(): void {
    if (this.snapshot === null || !this.replicasHaveRoom()) return
    this.worker?.resume()
    if (!this.waitsForWorker && !this.waitsForKeyDelay && this.hasRoom()) this.wiring.world.walk()
  }

  /** Also while it waits for the delay of its last keys, after the snapshot has ended. */
  get running(): boolean {
    return this.snapshot !== null
  }

  /** Each slice leads to `work`, so to ask for one that can do nothing would keep the thread busy. */
  private get waitsForKeyDelay(): boolean {
    const { delay } = this.snapshot!
    return delay !== null && delay.left(this.wiring.server.parts.clock.monotonicUs()) > 0
  }

  private get waitsForWorker(): boolean {
    return this.finishing || this.worker?.walking === true
  }

  private due(): boolean {
    const { server } = this.wiring
    const now = this.wiring.now()
    let waiting = 0
    let longest = 0
    for (const peer of this.peers) {
      if (peer.state !== 'wait_bgsave' || peer.syncsFromFile) continue
      waiting++
      longest = Math.max(longest, now - peer.progressAt)
    }
    if (waiting === 0) return false
    const delay = this.delayed ? server.store.number('repl-diskless-sync-delay') * 1000 : 0
    const enough = server.store.number('repl-diskless-sync-max-replicas')
    return longest >= delay || (enough > 0 && waiting >= enough)
  }

  private begin(): void {
    const { server } = this.wiring
    const { replicationLog } = server
    const next = this.nextGroup()
    if (next === null) return
    const { waiting, dialect } = next
    const { carries } = this
    server.logger.notice('Starting BGSAVE for SYNC with target: replicas sockets')
    // The first write after the payload must select its database, because the replica does not know it.
    replicationLog.selected = -1
    const mark = server.random.hex(40)
    for (const peer of waiting) this.greet(peer, replicationLog.end, mark)
    for (const peer of waiting) if (peer.noData) this.sendEmpty(peer, dialect)
    this.attached = waiting.filter(peer => !peer.noData)
    if (this.attached.length === 0) {
      this.end()
      return
    }
    for (const peer of this.attached) warnOfReplica(server, peer)
    this.startedAt = this.wiring.now()
    if (carries) this.copies = this.wiring.saves.snapshots.board()
    const worker = this.startWorker(dialect)
    this.worker = worker
    this.writer =
      worker === null ? this.open(this.collect, dialect) : this.open(worker.write.bind(worker), dialect, true)
    this.snapshot = beginSnapshot(server, rdbForm(this.writer), worker)
  }

  /**
   * The replica that has waited longest, and those that read the same dialect; the others get the next walk.
   * Replicas that could not load the data are refused before they discard their own.
   */
  private nextGroup(): { waiting: ReplicaPeer[]; dialect: Dialect } | null {
    const { server, world } = this.wiring
    const used = featuresInUse(server.keyspace)
    const waiting: ReplicaPeer[] = []
    let dialect: Dialect | null = null
    for (const peer of this.waiting) {
      const refusal = syncRefusal(server, peer)
      if (refusal !== null) {
        server.logger.warning(`Full resync of replica ${peer.name} refused: ${refusal}`)
        world.send(peer.client.transport, latin1Bytes(`-ERR ${refusal}\r\n`))
        this.drop(peer)
        continue
      }
      const own = dialectFor(targetOf(server, peer), used)
      dialect ??= own
      if (isSameDialect(own, dialect)) waiting.push(peer)
    }
    return dialect === null ? null : { waiting, dialect }
  }

  /** Starts a worker; null when it is not worth one, or a replica needs the length first. */
  private startWorker(dialect: Dialect): WorkerStream | null {
    const { server, world } = this.wiring
    const order = this.attached.every(peer => peer.eof) ? orderOf(server, rdbOptions(server, dialect)) : null
    if (order === null) return null
    const ended = (error: string | null): void => {
      if (error === null) this.complete(this.worker!.size)
      else this.fail(error)
    }
    const transports = this.copies.length > 0 ? [] : this.attached.map(peer => peer.client.transport)
    const events = { piece: this.queue, sent: this.sent, room: () => this.goOn(), ended }
    return world.imageStream?.(order, transports, events) ?? null
  }

  /** Takes the next piece of the payload from the worker. */
  private readonly queue = (bytes: Uint8Array): void => {
    for (const copy of this.copies) copy.write(bytes, bytes.length)
    // Frees the memory at once: leaving tens of megabytes to the garbage collector would pause the server.
    const free = (): unknown => (bytes.buffer as ArrayBuffer).transfer(0)
    const chunk = new BulkChunk(bytes, this.attached.length, free)
    for (const peer of this.attached) peer.queueBulk(chunk)
    // The piece leaves at the end of the turn.
    this.wiring.wake()
  }

  /** The worker has sent more of the payload itself. */
  private readonly sent = (bytes: number): void => {
    const { stats } = this.wiring.server
    for (const peer of this.attached) {
      stats.netReplOut += bytes
      peer.client.bytesOut += bytes
      peer.progressAt = this.wiring.now()
    }
  }

  private fail(error: string): void {
    this.wiring.server.logger.warning(`Background transfer error: ${error}`)
    for (const peer of [...this.attached]) this.drop(peer)
  }

  private open(sink: RdbSink, dialect: Dialect, byWorker = false): RdbWriter {
    const { server, history } = this.wiring
    return openRdb(
      server,
      sink,
      { db: this.streamDb(), id: history.id, offset: server.replicationLog.end },
      { byWorker, dialect },
    )
  }

  /** Sends a payload without keys to a replica that asked for that. */
  private sendEmpty(peer: ReplicaPeer, dialect: Dialect): void {
    const writer = this.open(
      (chunk, length) => peer.queueBulk(new BulkChunk(copyOf(chunk, 0, length))),
      dialect,
    )
    writer.eof()
    peer.payloadBytes = writer.bytesWritten
  }

  /**
   * Tells a replica the payload's position in the history; the log keeps everything after it for the replica.
   */
  greet(peer: ReplicaPeer, offset: number, mark: string): void {
    const { server, history, world } = this.wiring
    const { transport } = peer.client
    peer.state = 'send_bulk'
    peer.mark = mark
    peer.progressAt = this.wiring.now()
    peer.beginAt(offset, server.replicationLog, () => this.wiring.wake())
    if (!peer.oldProtocol) world.send(transport, latin1Bytes(`+FULLRESYNC ${history.id} ${offset}\r\n`))
    if (peer.eof) world.send(transport, latin1Bytes(`$EOF:${mark}\r\n`))
  }

  /** Takes the writer's chunks. */
  private readonly collect = (chunk: Uint8Array, length: number): void => {
    if (this.attached.length === 0) return
    for (const copy of this.copies) copy.write(chunk, length)
    const block = this.spare.pop() ?? Buffer.allocUnsafeSlow(BUFFER_SIZE)
    block.set(chunk.subarray(0, length))
    const free = (): void => {
      if (this.spare.length < SPARE_MAX) this.spare.push(block)
    }
    const copy = new BulkChunk(block.subarray(0, length), this.attached.length, free)
    for (const peer of this.attached) peer.queueBulk(copy)
  }

  /** Works for a slice; true when there is more to do at once, not when a replica's queue is full. */
  slice(budgetUs = SLICE_US): boolean {
    const { snapshot } = this
    if (snapshot?.error) this.fail(snapshot.error)
    if (snapshot === null || !this.running || this.waitsForWorker) return false
    const walked = walkSlice(this.wiring.server, snapshot, this.hasRoom, budgetUs)
    if (walked === 'done') this.finish()
    // The queued bytes leave at the end of the turn.
    this.wiring.wake()
    return walked === 'more'
  }

  /**
   * How urgently the walk must end, 0 to 1: writes that are logged meanwhile wait for the replicas, which are
   * dropped when these reach client-output-buffer-limit.
   */
  urgency(): number {
    const { replicationLog, settings } = this.wiring.server
    const { hardBytes, softBytes } = settings.replicaLimit
    const limit = Math.min(hardBytes || Number.POSITIVE_INFINITY, softBytes || Number.POSITIVE_INFINITY)
    const most = Math.max(limit, settings.replBacklogSizeBytes)
    let owed = 0
    for (const { diskFeed, offset } of this.attached)
      if (diskFeed === null) owed = Math.max(owed, replicationLog.end - offset)
    return Math.min(1, Math.max(0, (2 * owed) / most - 0.5))
  }

  private readonly hasRoom = (): boolean => {
    if (this.worker !== null && this.worker.waiting >= QUEUE_MAX) return false
    return this.replicasHaveRoom()
  }

  private replicasHaveRoom(): boolean {
    return this.attached.every(peer => !peer.eof || peer.bulkBytes < QUEUE_MAX)
  }

  /** The walk has ended. */
  private finish(): void {
    const { worker } = this
    const writer = this.writer!
    if (worker === null) {
      writer.eof()
      this.complete(writer.bytesWritten)
      return
    }
    writer.flush()
    worker.finish()
    this.finishing = true
  }

  /** The whole payload, `bytes` long, is in the replicas' queues. */
  private complete(bytes: number): void {
    const { server } = this.wiring
    const seconds = (this.wiring.now() - this.startedAt) / 1000
    for (const peer of this.attached) {
      assert(
        this.peers.has(peer) && peer.state === 'send_bulk',
        'a walk feeds only replicas that wait for it',
      )
      peer.payloadBytes = bytes
      server.parts.observe.fullSync(seconds, bytes)
    }
    server.logger.notice(
      `Background RDB transfer terminated with success: ${bytes} bytes in ${seconds.toFixed(3)} seconds`,
    )
    for (const copy of this.copies.splice(0)) copy.end('whole')
    this.end()
  }

  private end(): void {
    for (const copy of this.copies.splice(0)) copy.end('lost')
    this.snapshot = null
    this.writer = null
    this.worker = null
    this.finishing = false
    this.attached = []
    // Other replicas may have connected meanwhile.
    this.wiring.wake()
  }

  /** A replica has disconnected. A walk without replicas is ended. */
  dropped(peer: ReplicaPeer): void {
    const at = this.attached.indexOf(peer)
    if (at < 0) return
    this.attached.splice(at, 1)
    this.worker?.leave(peer.client.transport)
    if (this.attached.length > 0) return
    this.snapshot!.stop()
    this.worker?.abandon()
    this.wiring.server.logger.warning('Snapshot for SYNC aborted: every replica it was for is gone')
    this.end()
  }
}
