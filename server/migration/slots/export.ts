/**
 * The source's end of an atomic slot migration. It goes on serving the slots while it sends a snapshot of
 * them, as commands, and then what the log has got for them meanwhile. When little is left, their requests
 * wait; the target gets the rest and claims the slots; and the requests are answered with MOVED.
 * `import.ts` has the protocol.
 *
 * Before COMMIT a failure changes nothing here. After it the target may hold a claim that nobody has heard
 * of, even on its disk. So the slots stay paused until we hear the claim, or a majority has not heard it
 * either; then a higher epoch of ours makes it void, whenever it appears.
 */
import { copyOf, latin1Bytes } from '../../../shared/bytes/text.ts'
import { type ClusterNode, NodeFlag } from '../../cluster/cluster-node.ts'
import { Snapshot } from '../../keyspace/snapshot.ts'
import { Target, type TargetUser } from '../target.ts'
import { type CommandStream, Job, type MigrationParts } from './job.ts'
import { LogFilter } from './log-filter.ts'
import { writeMarker } from './marker.ts'
import { formatRanges } from './slot-ranges.ts'

/** The most requests that await their replies: each takes the target up to a millisecond. */
const WINDOW = 4
const KEEPALIVE_MS = 1000
/** How long the target's replicas get to catch up before the pause. */
const REPLICAS_MS = 5000
/** How long the target's claim may take after COMMIT. */
const CLAIM_MS = 1000

/** What the target has answered; `isError` if it has refused. */
type Answered = (line: string, isError: boolean) => void

export class SlotExport extends Job implements TargetUser {
  readonly operation = 'EXPORT'
  private readonly node: ClusterNode
  private readonly link: Target
  private readonly expected: Answered[] = []
  /** Pieces of the stream that are not sent yet, and their bytes. */
  private readonly pieces: Uint8Array[] = []
  private queuedBytes = 0
  private stream: CommandStream | null = null
  private snapshot: Snapshot | null = null
  private log: LogFilter | null = null
  private isMarked = false
  /** The log's offset when the slots were paused; -1 while they are not. */
  private pausedAt = -1
  /** For how long they have been: before COMMIT, and after it. */
  private pausedMs = 0
  private committedMs = 0
  /** Null until the claim is overdue; then whether a majority has answered us without it. */
  private isCanvassed: (() => boolean) | null = null

  constructor(parts: MigrationParts, slots: readonly number[], node: ClusterNode) {
    const { random, store } = parts.engine.server
    super(parts, random.hex(40), slots, parts.cluster.topology.myself.id, node.id)
    this.node = node
    this.link = new Target(parts.dial, node.ip, node.port(store.bool('tls-cluster')), this, () => {})
  }

  /** The target may have claimed the slots already: only the bus ends the job now. */
  get isCommitted(): boolean {
    return this.state === 'committing'
  }

  override remaining(): number {
    return this.queuedBytes + (this.log?.lag ?? 0)
  }

  // The connection
  // ---------------------------------------------------------------------------------------------------------

  opened(): void {
    const { store } = this.parts.engine.server
    const [user, password] = [store.text('masteruser'), store.text('masterauth')]
    // A target without a password refuses AUTH; for any other, BEGIN fails too.
    let refusal = ''
    const note: Answered = (line, isError) => {
      if (isError) refusal = ` (AUTH: ${line})`
    }
    if (password !== '') this.ask(note, 'AUTH', ...(user === '' ? [] : [user]), password)
    const begun: Answered = (line, isError) => {
      if (!isError) return this.enter('waiting-to-snapshot')
      const isForeign = /^ERR (syntax error|unknown subcommand)/i.test(line)
      this.refused(
        isForeign ? 'it is no Holdfast node; move the slots with redis-cli --cluster' : line + refusal,
      )
    }
    this.ask(begun, 'CLUSTER', 'SYNCSLOTS', 'BEGIN', this.sourceId, this.name, formatRanges(this.slots))
  }

  private ask(answered: Answered, ...words: (string | Uint8Array)[]): void {
    const parts = words.flatMap(word => [`$${word.length}\r\n`, word, '\r\n'])
    const all = [`*${words.length}\r\n`, ...parts]
    this.link.send(Buffer.concat(all.map(part => (typeof part === 'string' ? latin1Bytes(part) : part))))
    if (this.expected.length === 0) this.silentMs = 0
    this.expected.push(answered)
  }

  replied(line: string): void {
    const answered = this.expected.shift()
    if (answered === undefined) return this.lost()
    this.heard()
    answered(line.slice(1), line.startsWith('-'))
    this.parts.wake()
  }

  lost(): void {
    if (this.isCommitted) this.isCanvassed ??= this.parts.cluster.canvass()
    else this.end('failed', this.state === 'connecting' ? 'Cannot connect to the target' : 'Lost the target')
  }

  private readonly mustSucceed: Answered = (line, isError) => {
    if (isError) this.refused(line)
  }

  private refused(why: string): void {
    this.end('failed', `The target has refused: ${why}`)
  }

  /** Sends the pieces for which there is room; true when none is left. */
  private send(): boolean {
    while (this.pieces.length > 0 && this.expected.length < WINDOW) {
      const piece = this.pieces.shift()!
      this.queuedBytes -= piece.length
      this.ask(this.mustSucceed, 'CLUSTER', 'SYNCSLOTS', 'DATA', piece)
    }
    return this.pieces.length === 0
  }

  // The stages
  // ---------------------------------------------------------------------------------------------------------

  /** Works for some tens of microseconds; false when there is nothing to do now. */
  step(): boolean {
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
        return this.log!.offset < this.pausedAt ? this.forward() : this.commit()
      default:
        return false
    }
  }

  private beginSnapshot(): boolean {
    const { engine, commandStream } = this.parts
    const { keyspace, shuttingDown } = engine.server
    if (keyspace.snapshotRunning || shuttingDown) return false
    this.stream = commandStream((chunk, length) => {
      this.pieces.push(copyOf(chunk, 0, length))
      this.queuedBytes += length
    })
    this.log = new LogFilter(engine, this.members)
    this.snapshot = new Snapshot(keyspace, this.stream.form, 'noeviction')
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
    const { engine, gates } = this.parts
    const { store, migratingKeys, replicationLog } = engine.server
    if (this.log!.lag > store.number('cluster-slot-migration-handoff-max-lag-bytes')) return this.forward()
    this.stream!.flush()
    if (!this.send()) return false
    if (!this.isMarked) return this.prepare()
    migratingKeys.pause(this.slots, true)
    gates.refresh()
    this.pausedAt = replicationLog.committed
    this.enter('paused')
    return true
  }

  /**
   * Our copy of the keys is about to be deleted, so the target's replicas should have theirs. One that is
   * late, or a WAIT that is refused, does not stop the migration.
   */
  private prepare(): boolean {
    const { engine } = this.parts
    const { pauses, settings } = engine.server
    if (pauses.until > 0) return false
    const replicas = this.node.replicas.filter(replica => !replica.has(NodeFlag.pfail | NodeFlag.fail))
    const limitMs = Math.min(REPLICAS_MS, settings.replTimeoutSeconds * 500)
    writeMarker(engine, this.slots)
    this.isMarked = true
    this.enter('waiting-for-replicas')
    this.ask(this.mustSucceed, 'CLUSTER', 'SYNCSLOTS', 'PREPARE')
    this.ask(() => this.enter('replicating'), 'WAIT', String(replicas.length), String(limitMs))
    return true
  }

  /** What the log gets for the slots after the pause is expiry and eviction, which the target does itself. */
  private commit(): boolean {
    const { node } = this
    this.stream!.flush()
    if (!this.send() || this.expected.length > 0) return false
    // A replica that is being elected would claim the slots too.
    if (this.parts.engine.server.pauses.has('failover')) return false
    if (node.configEpoch <= this.parts.cluster.topology.myself.configEpoch) return this.prepareAgain()
    this.enter('committing')
    this.ask(this.committed, 'CLUSTER', 'SYNCSLOTS', 'COMMIT', String(node.configEpoch))
    return false
  }

  private readonly committed: Answered = (line, isError) => {
    if (isError && line.startsWith('TRYAGAIN') && this.isCanvassed === null) this.prepareAgain()
    else if (isError) this.refused(line)
  }

  /** One of the two epochs has changed, or the bus has not told of it yet. */
  private prepareAgain(): boolean {
    this.enter('paused')
    this.ask(this.mustSucceed, 'CLUSTER', 'SYNCSLOTS', 'PREPARE')
    return false
  }

  override review(): void {
    const { topology } = this.parts.cluster
    const isGone = (slot: number): boolean => ![null, topology.myself].includes(topology.owner(slot))
    const hasMoved = this.isCommitted && this.slots.every(isGone)
    // After a failover in our own shard they are gone too.
    const owner = topology.owner(this.slots[0]!)
    if (hasMoved && (owner === this.node || owner === this.node.primary)) this.end('success')
    else super.review()
  }

  protected pass(elapsedMs: number): void {
    const { settings, store } = this.parts.engine.server
    const { hardBytes } = settings.replicaLimit
    if (this.isCommitted) return this.awaitClaim(elapsedMs)
    if (this.pausedAt >= 0) this.pausedMs += elapsedMs
    if (this.pausedMs > store.number('cluster-slot-migration-write-pause-timeout')) {
      this.end('failed', 'The target has not caught up within cluster-slot-migration-write-pause-timeout')
    } else if (this.silentMs > settings.replTimeoutSeconds * 1000) {
      this.end('failed', 'The target has not answered within repl-timeout')
    } else if (hardBytes > 0 && this.remaining() > hardBytes) {
      this.end('failed', "More is waiting for the target than a replica's client-output-buffer-limit allows")
    } else if (this.link.isOpen && this.expected.length === 0 && this.silentMs >= KEEPALIVE_MS) {
      if (this.pausedAt < 0) this.ask(this.mustSucceed, 'CLUSTER', 'SYNCSLOTS', 'DATA', '')
    }
    this.parts.wake()
  }

  private awaitClaim(elapsedMs: number): void {
    const { cluster } = this.parts
    this.committedMs += elapsedMs
    if (this.isCanvassed?.()) {
      this.review()
      if (this.isOver) return
      cluster.raiseEpoch()
      this.end('failed', 'The target has not claimed the slots')
    } else if (this.committedMs > CLAIM_MS) this.isCanvassed ??= cluster.canvass()
  }

  protected release(): boolean {
    const { engine, gates } = this.parts
    this.link.destroy()
    this.snapshot?.stop()
    this.log?.close()
    this.snapshot = this.log = this.stream = null
    this.pieces.length = this.queuedBytes = 0
    if (this.pausedAt >= 0) engine.server.migratingKeys.pause(this.slots, false)
    gates.refresh()
    return this.isMarked
  }
}
