/** What both ends of an atomic slot migration have: its slots, its state, and the parts that it uses. */

import { assert } from '../../../shared/bytes/assert.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Dial } from '../../../shared/ports/dial.ts'
import type { Gates } from '../../engine/admission/gates.ts'
import type { Engine } from '../../engine/engine.ts'
import type { SlotTable } from '../../keyspace/table/slot-table.ts'
import type { ImageForm, ImageSink } from '../../rdb/write/image.ts'
import type { Cluster } from '../cluster.ts'
import type { Move } from '../core/ownership/slot-commit.ts'
import type { Leftovers } from './leftovers.ts'
import { logOutcomes } from './outcomes.ts'
import type { ShardLog } from './safe-point.ts'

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
  /** `chunksId` names the lists of large values; null if the target takes no chunks. */
  commandStream(sink: ImageSink, chunksId: string | null): CommandStream
  /** The name of such a list. */
  chunkList(slot: number, id: string): string
  /** Why chunks must not go into our log, or null. */
  chunkRefusal(): string | null
  /** The same for a command of Redis 8.12 that has no older form. */
  laterRefusal(command: string): string | null
  /** Asks for background slices. */
  wake(): void
}

export type Outcome = 'success' | 'failed' | 'cancelled'

/** A tick counts for at most this long: a process that was stopped has not listened meanwhile. */
const TICK_MAX_MS = 1000
/** An end that works is heard many times in this time. */
export const PATIENCE_MS = 3000

export abstract class Job {
  abstract readonly operation: 'EXPORT' | 'IMPORT'
  readonly name: string
  /** In ascending order. */
  readonly slots: readonly number[]
  readonly sourceId: string
  readonly targetId: string
  state = 'connecting'
  message = ''
  outcome: Outcome | null = null
  /** Wall-clock ms. */
  readonly createdAt: number
  updatedAt: number
  heardAt: number
  protected readonly parts: MigrationParts
  /** 1 for each of its slots. */
  protected readonly members: Uint8Array
  protected readonly holdsRequests: boolean = false
  /** What was offered; null before the slot commit. */
  protected move: Move | null = null
  /** For how long nothing was heard of the other node. */
  protected silentMs = 0
  private tickedAt: number
  private table: SlotTable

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

  /** Whether it has its outcome. Keys may still have to be deleted. */
  get isOver(): boolean {
    return this.outcome !== null
  }

  has(slot: number): boolean {
    return this.members[slot] === 1
  }

  /** Bytes that are still to be sent. */
  remaining(): number {
    return 0
  }

  /** Whether the slot commit has begun, which neither end can call off alone. */
  get isCommitted(): boolean {
    return this.move !== null
  }

  /** Whether the log has its offer or the answer to it, so that its end deletes the keys of lost slots. */
  get isOffered(): boolean {
    return this.isCommitted
  }

  protected commit(move: Move, state: string): void {
    assert(!this.isCommitted && !this.isOver, 'a migration is committed once')
    this.move = move
    this.enter(state)
    this.review()
  }

  /** After a change of the topology. Ends the job if that, or the data, does not allow it any more. */
  review(): void {
    const { cluster, engine } = this.parts
    const { topology } = cluster
    const isChanged = (slot: number): boolean =>
      topology.owner(slot)?.id !== this.sourceId ||
      topology.migrating.has(slot) ||
      topology.importing.has(slot)
    if (!topology.myself.isPrimary) this.conclude('This node has become a replica')
    else if (this.isCommitted) {
      const isOurs = (slot: number): boolean => topology.owner(slot) === topology.myself
      this.table = engine.server.keyspace.slots
      for (const slot of this.slots) this.table.setHidden(slot, !isOurs(slot))
      this.pause(this.slots.filter(isOurs))
    } else if (this.slots.some(isChanged)) this.end('failed', 'A slot was opened, or has another owner')
    else this.checkData()
  }

  /** Of its slots, only the requests for these wait. */
  protected pause(slots: readonly number[]): void {
    if (!this.holdsRequests) return
    const { migratingKeys } = this.parts.engine.server
    migratingKeys.pause(this.slots, false)
    migratingKeys.pause(slots, true)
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
    // A flush does not undo a slot commit, but its new table hides nothing.
    if (this.isCommitted && this.table !== this.parts.engine.server.keyspace.slots) this.review()
    if (this.isCommitted || this.checkData()) this.pass(elapsedMs)
    this.parts.wake()
  }

  /** Works for some tens of microseconds; false when there is nothing to do now. */
  abstract step(): boolean

  /** Time has passed. */
  protected pass(_elapsedMs: number): void {}

  /**
   * Gives up what the job holds; returns whether the slots are to be cleaned up. A target's are, also if the
   * outcome came before the marker: they were hidden from the start.
   */
  protected release(): boolean {
    return true
  }

  /** The slot commit has its outcome. Ends the job as soon as no successor could have missed that. */
  protected finish(otherwise: string): void {
    const { cluster, engine, shardLog } = this.parts
    if (this.isOver || !shardLog.mayLog() || cluster.isUnsaved || !cluster.state.facts.syncSet.isInCharge)
      return
    logOutcomes(engine.server.metadata, cluster)
    this.conclude(otherwise)
  }

  private conclude(otherwise: string): void {
    const { topology } = this.parts.cluster
    const hasMoved =
      this.isCommitted && this.slots.every(slot => topology.owner(slot)?.shardId === this.move!.target)
    this.end(hasMoved ? 'success' : 'failed', hasMoved ? '' : otherwise)
  }

  /** The state shows the outcome when the keys of the slots that we do not own are deleted. */
  end(outcome: Outcome, message = ''): void {
    if (this.isOver) return
    const { engine, leftovers } = this.parts
    const { logger } = engine.server
    this.outcome = outcome
    this.message = message
    const other = this.operation === 'EXPORT' ? `to ${this.targetId}` : `from ${this.sourceId}`
    const text = `Migration ${this.name} of ${this.slots.length} slots ${other}: ${outcome}.`
    if (outcome === 'success') logger.notice(text)
    else logger.warning(`${text} ${message}`)
    this.pause([])
    const hasLeftovers = this.release()
    this.enter(hasLeftovers ? 'cleaning-up' : outcome)
    if (hasLeftovers) leftovers.add(this.slots, () => this.enter(outcome))
  }

  /** Its slots that are not ours. */
  protected foreign(): number[] {
    const { topology } = this.parts.cluster
    return this.slots.filter(slot => topology.owner(slot) !== topology.myself)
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
