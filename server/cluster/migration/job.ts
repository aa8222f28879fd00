/** What both ends of an atomic slot migration have: its slots, its state, and the parts that it uses. */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Dial } from '../../../shared/ports/dial.ts'
import type { Gates } from '../../engine/admission/gates.ts'
import type { Engine } from '../../engine/engine.ts'
import type { SlotTable } from '../../keyspace/slot-table.ts'
import type { ImageForm, ImageSink } from '../../rdb/write/image.ts'
import type { Cluster } from '../cluster.ts'
import type { Canvass } from '../core/canvass.ts'
import type { Leftovers } from './leftovers.ts'

/** The log of this node's shard, in which the markers decide a handover. */
export interface ShardLog {
  /** Whether this node may add to it now. */
  mayLog(): boolean
  /** Calls `done`, possibly at once, when what is logged so far will survive a failover. */
  secure(done: () => void): void
}

/** Writes commands to a sink: those that recreate keys (`form`), and others as they are. */
export interface CommandStream {
  readonly form: ImageForm
  raw(bytes: Uint8Array, off: number, len: number): void
  flush(): void
}

export interface MigrationParts {
  readonly engine: Engine
  readonly gates: Gates
  readonly cluster: Cluster
  readonly shardLog: ShardLog
  readonly leftovers: Leftovers
  readonly dial: Dial
  commandStream(sink: ImageSink): CommandStream
  /** Asks for background slices. */
  wake(): void
}

export type Outcome = 'success' | 'failed' | 'cancelled'

/** A tick counts for at most this long: a process that was stopped has not listened meanwhile. */
const TICK_MAX_MS = 1000
/** How often the nodes that disagree get a PING without a wait for the next tick. */
const EAGER_PINGS = 8

export abstract class Job {
  abstract readonly operation: 'EXPORT' | 'IMPORT'
  readonly name: string
  /** In ascending order. */
  readonly slots: readonly number[]
  readonly sourceId: string
  readonly targetId: string
  state = 'connecting'
  message = ''
  /** Whether it has its outcome. Keys may still have to be deleted. */
  isOver = false
  outcome: Outcome | null = null
  /** Whether the handover has begun, which neither end can call off alone. */
  isCommitted = false
  /** Wall-clock ms. */
  readonly createdAt: number
  updatedAt: number
  heardAt: number
  protected readonly parts: MigrationParts
  /** 1 for each of its slots. */
  protected readonly members: Uint8Array
  /** For how long nothing was heard of the other node. */
  protected silentMs = 0
  private securing: 'no' | 'begun' | 'done' = 'no'
  private canvassed: Canvass | null = null
  private polled: { readonly claims: string; readonly canvass: Canvass } | null = null
  private pingsLeft = EAGER_PINGS
  private tickedAt: number
  private readonly table: SlotTable

  constructor(
    parts: MigrationParts,
    name: string,
    slots: readonly number[],
    sourceId: string,
    targetId: string,
  ) {
    const { keyspace } = parts.engine.server
    this.parts = parts
    this.name = name
    this.slots = slots
    this.sourceId = sourceId
    this.targetId = targetId
    this.members = new Uint8Array(SLOT_COUNT)
    for (const slot of slots) this.members[slot] = 1
    this.createdAt = this.updatedAt = this.heardAt = keyspace.state.now
    this.tickedAt = keyspace.state.steadyNow
    this.table = keyspace.slots
  }

  has(slot: number): boolean {
    return this.members[slot] === 1
  }

  /** Bytes that are still to be sent. */
  remaining(): number {
    return 0
  }

  /** Ends the job if the topology or the data do not allow it any more. */
  review(): void {
    const { topology } = this.parts.cluster
    const source = this.operation === 'EXPORT' ? topology.myself.id : this.sourceId
    const isChanged = (slot: number): boolean =>
      topology.owner(slot)?.id !== source || topology.migrating.has(slot) || topology.importing.has(slot)
    if (!topology.myself.isPrimary) this.end('failed', 'This node has become a replica')
    else if (this.slots.some(isChanged)) this.end('failed', 'A slot was opened, or has another owner')
    else this.checkData()
  }

  /** Ends the job, and returns false, if the data set is not the one that it began with. */
  protected checkData(): boolean {
    const isSame = this.table === this.parts.engine.server.keyspace.slots
    if (!isSame) this.end('failed', 'The data was flushed or replaced')
    return isSame
  }

  /** Called several times a second. */
  tick(): void {
    const { steadyNow } = this.parts.engine.server.keyspace.state
    const elapsedMs = Math.min(steadyNow - this.tickedAt, TICK_MAX_MS)
    this.tickedAt = steadyNow
    this.silentMs += elapsedMs
    this.pingsLeft = Math.max(1, this.pingsLeft)
    if (this.checkData()) this.pass(elapsedMs)
    this.parts.wake()
  }

  /** Works for some tens of microseconds; false when there is nothing to do now. */
  abstract step(): boolean

  /** Time has passed. */
  protected abstract pass(elapsedMs: number): void

  /** Gives up what the job holds; returns whether the slots have a marker. */
  protected abstract release(): boolean

  /** The state shows the outcome when the keys of the slots that we do not own are deleted. */
  end(outcome: Outcome, message = ''): void {
    if (this.isOver) return
    const { engine, leftovers } = this.parts
    const { logger } = engine.server
    this.isOver = true
    this.outcome = outcome
    this.message = message
    const other = this.operation === 'EXPORT' ? `to ${this.targetId}` : `from ${this.sourceId}`
    const text = `Migration ${this.name} of ${this.slots.length} slots ${other}: ${outcome}.`
    if (outcome === 'success') logger.notice(text)
    else logger.warning(`${text} ${message}`)
    const isMarked = this.release()
    this.enter(isMarked ? 'cleaning-up' : outcome)
    if (isMarked) leftovers.add(this.slots, () => this.enter(outcome))
  }

  /** Whether what was logged before the first call will survive a failover. */
  protected isSecure(): boolean {
    const { shardLog, wake } = this.parts
    if (this.securing === 'no' && shardLog.mayLog()) {
      this.securing = 'begun'
      shardLog.secure(() => {
        this.securing = 'done'
        wake()
      })
    }
    return this.securing === 'done'
  }

  /** Its slots that are not ours. */
  protected foreign(): number[] {
    const { topology } = this.parts.cluster
    return this.slots.filter(slot => topology.owner(slot) !== topology.myself)
  }

  /** Returns those slots. */
  protected hideForeign(): number[] {
    const { topology } = this.parts.cluster
    for (const slot of this.slots) this.table.setHidden(slot, topology.owner(slot) !== topology.myself)
    return this.foreign()
  }

  /** Whether all nodes agree on the owners of its slots, and nodes.conf has them. */
  protected isAgreed(): boolean {
    const { cluster } = this.parts
    return cluster.isSaved && cluster.isAgreed(this, this.poll(), this.pingsLeft-- > 0)
  }

  /** Asks all nodes, and again whenever the claims on its slots have changed. */
  protected poll(): Canvass {
    const { cluster } = this.parts
    const byOwner = Map.groupBy(this.slots, slot => cluster.claimantOf(slot))
    const claims = [...byOwner].map(([owner, { length }]) => [owner?.id, owner?.configEpoch, length]).join()
    if (this.polled?.claims !== claims) this.polled = { claims, canvass: cluster.canvass('all') }
    return this.polled.canvass
  }

  /**
   * Asks the other primaries; null until a majority has answered. The epoch of a claim covers all our slots,
   * so a primary that has been replaced, or is being, must not take one.
   */
  protected canvass(): Canvass | null {
    const { cluster, shardLog } = this.parts
    if (!shardLog.mayLog()) this.canvassed = null
    else if (this.canvassed?.isRecent !== true) this.canvassed = cluster.canvass('primaries')
    return this.canvassed?.hasMajority ? this.canvassed : null
  }

  /** Only after `canvass`. */
  protected claim(slots: readonly number[]): void {
    this.canvassed = null
    this.parts.cluster.claimSlots(slots)
    if (!this.isOver) this.review()
  }

  protected enter(state: string): void {
    this.state = state
    this.updatedAt = this.parts.engine.server.keyspace.state.now
  }

  protected heard(): void {
    this.silentMs = 0
    this.heardAt = this.parts.engine.server.keyspace.state.now
  }
}
