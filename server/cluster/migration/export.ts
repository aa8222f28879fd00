/**
 * The source's end of an atomic slot migration. It goes on serving the slots while it sends a snapshot of
 * them, as commands, and then what the log has got for them meanwhile. When little is left, their requests
 * wait, the target gets the rest, and the slots are offered (`offer.ts`). Until then a failure changes
 * nothing here. `import.ts` has the protocol.
 */
import { slotOfDatabase } from '../../../shared/bytes/key-slot.ts'
import { copyOf } from '../../../shared/bytes/text.ts'
import { Snapshot } from '../../keyspace/snapshot/snapshot.ts'
import { type ClusterNode, NodeFlag } from '../cluster-node.ts'
import type { Move } from '../core/ownership/slot-commit.ts'
import { formatRanges } from '../slot-ranges.ts'
import type { CommandStream, MigrationParts } from './job.ts'
import { announceDatabases, LogFilter } from './log-filter.ts'
import { writeMarker } from './marker.ts'
import { SlotOffer } from './offer.ts'
import { SafePoint } from './safe-point.ts'
import { type Answered, TargetLink } from './target-link.ts'

/** The most requests that await their replies: each takes the target up to a millisecond. */
const WINDOW = 4
const KEEPALIVE_MS = 1000
/** How long the target's replicas get to catch up before the pause. */
const REPLICAS_MS = 5000
/** And its append only file: `appendfsync everysec` takes a second, and `no` may never sync. */
const FILE_MS = 1500
const FOREIGN = 'it is no Holdfast node, or an older one; move the slots with redis-cli --cluster'

export class SlotExport extends SlotOffer {
  declare protected link: TargetLink
  private readonly node: ClusterNode
  /** Whether no earlier migration of its slots is still running here. */
  private readonly isAlone: () => boolean
  /** The target's shard, as it has confirmed. */
  private shardId = ''
  private takesChunks = false
  /** Pieces of the stream that are not sent yet, and their bytes. */
  private readonly pieces: Uint8Array[] = []
  private queuedBytes = 0
  private stream: CommandStream | null = null
  private snapshot: Snapshot | null = null
  private log: LogFilter | null = null
  private isPrepared = false
  /** A trial: a replica that has just died would keep the requests waiting until it has failed. */
  private readonly beforePause = new SafePoint(this.parts)
  private readonly offered = new SafePoint(this.parts)
  /** What the record `offered` says, once it is logged. */
  private offering: Move | null = null
  /** The log's offset when the slots were paused; -1 while they are not. */
  private pausedAt = -1
  private pausedMs = 0

  constructor(parts: MigrationParts, slots: readonly number[], node: ClusterNode, isAlone: () => boolean) {
    super(parts, parts.engine.server.random.hex(40), slots, parts.cluster.topology.myself.id, node.id)
    this.node = node
    this.isAlone = isAlone
    this.link = new TargetLink(parts, node)
    this.begin()
  }

  override get isOffered(): boolean {
    return this.offering !== null
  }

  override remaining(): number {
    return this.queuedBytes + (this.log?.lag ?? 0)
  }

  // The connection
  // ---------------------------------------------------------------------------------------------------------

  private begin(): void {
    const { node, link } = this
    this.shardId = node.shardId
    const begun: Answered = (line, isError) => {
      this.message = isError ? line : ''
      if (isError && line.startsWith('TRYAGAIN')) return
      this.heard()
      this.takesChunks = line === 'OK CHUNKS'
      if (!isError) return this.enter('waiting-to-snapshot')
      const isForeign = /^ERR (syntax error|unknown subcommand|.*only allowed for internal clients)/i.test(
        line,
      )
      this.refused(isForeign ? FOREIGN : line + link.authRefusal)
    }
    const words = [this.sourceId, this.name, node.id, node.shardId, formatRanges(this.slots)]
    link.ask(begun, 'CLUSTER', 'SYNCSLOTS', 'BEGIN', ...words)
  }

  private sendData(piece: string | Uint8Array): void {
    if (this.link.pending === 0) this.silentMs = 0
    this.link.ask(this.mustSucceed, 'CLUSTER', 'SYNCSLOTS', 'DATA', piece)
  }

  private readonly mustSucceed: Answered = (line, isError) => {
    this.heard()
    if (isError) this.refused(line)
  }

  private refused(why: string): void {
    this.end('failed', `The target has refused: ${why}`)
  }

  /** Sends the pieces for which there is room; true when none is left. */
  private send(): boolean {
    while (this.pieces.length > 0 && this.link.pending < WINDOW) {
      const piece = this.pieces.shift()!
      this.queuedBytes -= piece.length
      this.sendData(piece)
    }
    return this.pieces.length === 0
  }

  // The stages
  // ---------------------------------------------------------------------------------------------------------

  override step(): boolean {
    if (this.isCommitted) return super.step()
    if (this.link.isLost) {
      this.end('failed', this.state === 'connecting' ? 'Cannot connect to the target' : 'Lost the target')
    }
    if (this.snapshot?.error) this.end('failed', this.snapshot.error)
    if (this.isOver || !this.checkData() || !this.send()) return false
    switch (this.state) {
      case 'waiting-to-snapshot':
        return this.beginSnapshot()
      case 'snapshotting':
        if (!this.snapshot!.step()) this.enter('replicating')
        return true
      case 'replicating':
        return this.replicate()
      case 'waiting-for-replicas':
        return this.forward()
      case 'paused':
        return this.log!.offset < this.pausedAt || this.log!.isInTransaction ? this.forward() : this.offer()
      case 'offering':
        if (this.offered.isReached('brief') && !this.parts.cluster.isUnsaved)
          this.commit(this.offering!, 'committing')
        return this.isCommitted
      default:
        return false
    }
  }

  private beginSnapshot(): boolean {
    const { engine, commandStream, leftovers, shardLog } = this.parts
    const { keyspace, shuttingDown } = engine.server
    if (keyspace.snapshotRunning || shuttingDown || !this.isAlone() || !shardLog.mayLog()) return false
    leftovers.clear(this.slots)
    const queue = (chunk: Uint8Array, length: number): void => {
      this.pieces.push(copyOf(chunk, 0, length))
      this.queuedBytes += length
    }
    this.stream = commandStream(queue, this.takesChunks ? this.name : null)
    this.log = new LogFilter(engine, this.members)
    const databases = keyspace.databases.filter(({ index }) => index === 0 || this.has(slotOfDatabase(index)))
    if (databases.some(({ index, table }) => index > 0 && table.count > 0)) announceDatabases(this.stream)
    // Idle times are kept under every policy that does not count uses.
    const policy = keyspace.state.lfu ? 'allkeys-lfu' : 'allkeys-lru'
    this.snapshot = new Snapshot(keyspace, this.stream.form, policy, null, databases)
    keyspace.slots.narrowSnapshot(this.members)
    this.enter('snapshotting')
    return true
  }

  /** Passes on some of the log; false when it is at the end. */
  private forward(): boolean {
    const log = this.log!
    if (log.lag === 0) return false
    if (!log.read(this.stream!)) this.end('failed', 'The log has a command whose slot is unknown')
    return true
  }

  private replicate(): boolean {
    const { store, replicationLog } = this.parts.engine.server
    if (this.log!.lag > store.number('cluster-slot-migration-handoff-max-lag-bytes')) return this.forward()
    this.stream!.flush()
    if (!this.send()) return false
    if (!this.isPrepared) return this.prepare()
    if (!this.beforePause.isReached('brief')) return this.forward()
    this.pause(this.slots)
    this.pausedAt = replicationLog.committed
    this.enter('paused')
    return true
  }

  /**
   * Our copy of the keys is about to be deleted, so the target's replicas and its file should have theirs.
   * One that is late, or a wait that is refused, does not stop the migration.
   */
  private prepare(): boolean {
    const { link } = this
    const replicas = this.node.replicas.filter(replica => !replica.has(NodeFlag.pfail | NodeFlag.fail))
    const mostMs = this.parts.engine.server.settings.replTimeoutSeconds * 400
    this.isPrepared = true
    this.silentMs = 0
    this.enter('waiting-for-replicas')
    const waited: Answered = () => {
      this.heard()
      this.enter('replicating')
    }
    link.ask(() => this.heard(), 'WAIT', String(replicas.length), String(Math.min(REPLICAS_MS, mostMs)))
    link.ask(waited, 'WAITAOF', '1', '0', String(Math.min(FILE_MS, mostMs)))
    return true
  }

  /** The log gets nothing for the slots after the pause, since their keys do not even expire. */
  private offer(): boolean {
    const { cluster, engine, shardLog } = this.parts
    const { slots, name, node, shardId: target } = this
    this.stream!.flush()
    if (!this.send() || this.link.pending > 0 || !shardLog.mayLog()) return false
    this.stopStream()
    const { usesRegisters, myself } = cluster.state
    if (usesRegisters) cluster.request('drawVersion', slots)
    const version = usesRegisters ? cluster.state.currentEpoch : null
    const ends = { shard: myself.shardId, peerId: node.id, peerShard: target }
    this.offering = { slots, source: myself.shardId, target, version }
    writeMarker(engine.server.metadata, { slots, commit: { state: 'offered', name, version, ...ends } })
    this.enter('offering')
    return true
  }

  protected override pass(elapsedMs: number): void {
    if (this.isCommitted) return super.pass(elapsedMs)
    const { settings, store } = this.parts.engine.server
    const { hardBytes } = settings.replicaLimit
    if (this.pausedAt >= 0) this.pausedMs += elapsedMs
    if (!this.node.isPrimary || this.node.has(NodeFlag.fail)) {
      this.end('failed', 'The target has failed, or has become a replica')
    } else if (this.pausedMs > store.number('cluster-slot-migration-write-pause-timeout')) {
      this.end('failed', 'The target has not caught up within cluster-slot-migration-write-pause-timeout')
    } else if (this.silentMs > settings.replTimeoutSeconds * 1000) {
      this.end('failed', this.message || 'The target has not answered within repl-timeout')
    } else if (hardBytes > 0 && this.remaining() > hardBytes) {
      this.end('failed', "More is waiting for the target than a replica's client-output-buffer-limit allows")
    } else if (this.link.pending === 0) {
      if (this.state === 'connecting') this.begin()
      else if (this.pausedAt < 0 && this.silentMs >= KEEPALIVE_MS) this.sendData('')
    } else this.link.wait(elapsedMs)
  }

  private stopStream(): void {
    this.snapshot?.stop()
    this.log?.close()
    this.snapshot = this.log = this.stream = null
    this.pieces.length = this.queuedBytes = 0
  }

  protected override release(): boolean {
    this.stopStream()
    return super.release() && this.isOffered
  }
}
