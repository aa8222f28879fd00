/** The atomic slot migrations of a node, running and ended; docs/internals/slots.md has the design. */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Client } from '../../../shared/client/client.ts'
import type { ClusterNode } from '../cluster-node.ts'
import { primaryOfShard } from '../core/ownership/registers.ts'
import {
  claimantOf,
  isDecided,
  isVersioned,
  type Move,
  openAcceptances,
} from '../core/ownership/slot-commit.ts'
import { SlotAcceptance } from './acceptance.ts'
import { SlotExport } from './export.ts'
import { SlotImport } from './import.ts'
import type { Job, MigrationParts } from './job.ts'
import { Leftovers } from './leftovers.ts'
import { listMarkers, readMarker } from './marker.ts'
import { convertMarkerKeys } from './marker-keys.ts'
import { SlotOffer } from './offer.ts'
import { forgetOutcomes, recallOutcomes } from './outcomes.ts'
import { SlotRefusal } from './refusal.ts'

/** What BEGIN and COMMIT have in common; see `import.ts`. */
export interface SourceRequest {
  readonly client: Client
  readonly sourceId: string
  readonly name: string
  readonly targetId: string
  readonly shardId: string
}

/** What COMMIT says where the registers decide. */
export type Offer = Pick<Move, 'slots' | 'version'>

const NOT_READY = 'TRYAGAIN The target is not ready'

export class SlotMigrations {
  /** The oldest first. */
  readonly jobs: Job[] = []
  /** How many have ended since the start. */
  readonly ended = {
    EXPORT: { success: 0, failed: 0, cancelled: 0 },
    IMPORT: { success: 0, failed: 0, cancelled: 0 },
  }
  private running: Job[] = []
  /** The latest import of each connection. */
  private readonly imports = new WeakMap<Client, SlotImport>()
  private readonly parts: MigrationParts
  /** Whether we have looked for markers since we became a primary. */
  isRecovered = false

  constructor(parts: Omit<MigrationParts, 'leftovers'>) {
    const { topology, onStep } = parts.cluster
    const leftovers = new Leftovers(parts, slot => this.jobOf(slot) !== undefined)
    this.parts = { ...parts, leftovers }
    topology.onChange.push(() => {
      for (const job of this.running) if (!job.isOver) job.review()
      if (!topology.myself.isPrimary) return this.forget()
      leftovers.review()
      this.refuseUnlogged()
    })
    onStep.push(() => this.running.length > 0 && parts.wake())
  }

  /** When a primary has its data, before it serves a request: takes on the markers that it finds. */
  recover(): void {
    const { cluster, engine, leftovers } = this.parts
    const { keyspace, metadata } = engine.server
    if (!cluster.topology.myself.isPrimary || keyspace.state.isReplica) return
    recallOutcomes(metadata, cluster)
    convertMarkerKeys(engine)
    for (const { slots, commit } of listMarkers(metadata)) {
      const slot = slots[0]!
      // An export that was ordered before now would pass for the marker's job, and serve offered slots.
      for (const job of this.isRecovered ? [] : this.running)
        if (job instanceof SlotExport && !job.isOffered && slots.some(each => job.has(each)))
          job.end('failed', 'An earlier migration has not ended')
      if (leftovers.has(slot) || this.jobOf(slot) !== undefined) continue
      // The data of another shard: from a backup, or of a replica that had moved and was promoted by force.
      const { shardId } = cluster.topology.myself
      if (commit === null || (commit.shard ?? shardId) !== shardId || commit.peerShard === shardId)
        leftovers.inspect(slot)
      else
        this.add((commit.state === 'offered' ? SlotOffer : SlotAcceptance).resume(this.parts, slots, commit))
    }
    this.isRecovered = true
    this.refuseUnlogged()
  }

  /** When this node no longer speaks for its shard: the markers stay, for the one that does. */
  forget(): void {
    this.isRecovered = false
    for (const job of this.running) job.end('failed', 'This node has been replaced')
    this.parts.leftovers.forget()
  }

  /** After CLUSTER RESET or REPLICATE NO ONE: the markers speak of a shard that this node has left. */
  leaveShard(): void {
    this.forget()
    this.parts.engine.server.metadata.forgetShard()
    this.recover()
  }

  get isOffering(): boolean {
    return !this.isRecovered || this.running.some(job => job instanceof SlotOffer && isCommitting(job))
  }

  get isTaking(): boolean {
    return this.running.some(job => job instanceof SlotAcceptance && isCommitting(job))
  }

  private jobOf(slot: number): Job | undefined {
    return this.running.find(job => !job.isOver && job.has(slot))
  }

  /** Why these slots cannot begin to move, or null. An export waits for the end of their import. */
  private obstacle(slots: readonly number[]): string | null {
    const { cluster } = this.parts
    const { topology } = cluster
    if (!topology.myself.isPrimary) return 'ERR Slot migration can only be used on primary nodes.'
    const open = slots.find(slot => topology.migrating.has(slot) || topology.importing.has(slot))
    if (open !== undefined) return `ERR Slot ${open} was opened with CLUSTER SETSLOT.`
    const rivals = this.running.filter(job => !job.isOver && !(job.operation === 'IMPORT' && job.isCommitted))
    const moving = slots.find(slot => rivals.some(job => job.has(slot)))
    return moving === undefined ? null : `ERR I am already migrating slot ${moving}.`
  }

  /** Why we cannot export these slots to a node, or null. */
  exportRefusal(slots: readonly number[], target: ClusterNode): string | null {
    const { topology } = this.parts.cluster
    const obstacle = this.obstacle(slots)
    if (obstacle !== null) return obstacle
    const owner = topology.owner(slots[0]!)
    if (slots.some(slot => topology.owner(slot) !== owner)) return 'ERR Requested slots span multiple shards'
    if (owner !== topology.myself) return 'ERR Slots are not served by this node.'
    if (target === topology.myself) return 'ERR Target node can not be this node.'
    return target.isPrimary ? this.mismatch(target.id) : 'ERR Target node is not a primary.'
  }

  /** An asynchronous shard may forget its half of a slot commit, and so undo the other's confirmed writes. */
  private mismatch(peerId: string): string | null {
    const { cluster } = this.parts
    const peer = cluster.node(peerId)
    if (peer?.claim == null || peer.hasSyncSet === cluster.hasSyncSet) return null
    const lacking = cluster.hasSyncSet ? peerId : cluster.topology.myself.id
    return `ERR Quorum writes must be on in both shards or in neither: the node ${lacking} has no sync set.`
  }

  beginExport(slots: readonly number[], target: ClusterNode): void {
    this.add(new SlotExport(this.parts, slots, target, () => !this.isBeingCommitted(slots)))
  }

  /** Whether SETSLOT would mix the keys of a migration with those that MIGRATE brings. */
  holds(slot: number): boolean {
    const { leftovers, shardLog } = this.parts
    const isDirty = leftovers.covers(slot) && !shardLog.mayLog()
    return isDirty || this.isImporting(slot) || this.isBeingCommitted([slot])
  }

  /**
   * Our own slots that are in a slot commit. If an operator released one, neither end would own it, and each
   * would delete its copy of the keys.
   */
  slotsAtStake(): number[] {
    const { topology } = this.parts.cluster
    const offered = this.running.flatMap(job => (job.isOffered && !job.isOver ? job.slots : []))
    return offered.filter(slot => topology.owner(slot) === topology.myself)
  }

  private isBeingCommitted(slots: readonly number[]): boolean {
    return this.running.some(job => isCommitting(job) && slots.some(slot => job.has(slot)))
  }

  /** Whether the source means this node, and it can answer for its shard. */
  private isReadyFor({ targetId, shardId }: SourceRequest): boolean {
    const { cluster, shardLog } = this.parts
    const { myself } = cluster.topology
    const isMeant = myself.id === targetId && myself.shardId === shardId
    return isMeant && this.isRecovered && cluster.hasStarted && shardLog.mayLog()
  }

  /** Returns an error, or null. */
  beginImport(request: SourceRequest, slots: readonly number[]): string | null {
    const { cluster, engine, gates, leftovers } = this.parts
    const { client, sourceId, name, targetId } = request
    const { topology } = cluster
    if (targetId !== topology.myself.id) return 'ERR Another node is at the address of the target.'
    if (this.importOf(client)?.isOpen) return 'ERR This connection is importing slots already.'
    // A source has one job per slot, so it has given up the earlier one.
    for (const job of this.running) {
      const isStale = job instanceof SlotImport && job.isOpen && job.sourceId === sourceId
      if (isStale && slots.some(slot => job.has(slot))) job.end('failed', 'The source has begun again')
    }
    if (this.isBeingCommitted(slots)) return 'TRYAGAIN An earlier migration of these slots has not ended'
    const obstacle = this.obstacle(slots) ?? this.mismatch(sourceId) ?? gates.writesRefused()
    if (obstacle !== null) return obstacle
    if (!this.isReadyFor(request)) return NOT_READY
    const other = slots.find(slot => topology.owner(slot)?.id !== sourceId || topology.isOfOurShard(slot))
    if (other !== undefined) return `ERR As far as the target knows, slot ${other} is not the source's.`
    leftovers.clear(slots)
    // They may be the only copies, from a migration by MIGRATE that was interrupted.
    const used = slots.find(slot => engine.server.keyspace.keysInSlot(slot) > 0)
    if (used !== undefined) return `ERR The target has keys of slot ${used}: run redis-cli --cluster fix.`
    const marked = slots.find(slot => readMarker(engine.server.metadata, slot) !== null)
    if (marked !== undefined) return 'TRYAGAIN An earlier migration of these slots has not ended'
    const job = new SlotImport(this.parts, client, sourceId, name, slots)
    this.imports.set(client, job)
    this.add(job)
    return null
  }

  /**
   * COMMIT for the migration whose first slot this is. Returns a status, or an error that begins with
   * TRYAGAIN.
   */
  commitImport(request: SourceRequest, slot: number, offer: Offer | null): string {
    const { cluster, leftovers, wake } = this.parts
    const { topology, state } = cluster
    const { myself } = topology
    const source = cluster.node(request.sourceId)
    const isPrimary = primaryOfShard(state, myself.shardId) === myself
    if (!source?.isPrimary || !isPrimary || !this.isReadyFor(request)) return NOT_READY
    const job = this.jobs.findLast(each => each.operation === 'IMPORT' && each.name === request.name)
    if (job instanceof SlotImport && job.isOpen) {
      // Another connection is that of a successor, or of a restarted source: it may have served the slots
      // since.
      const refusal = job.client === request.client ? this.mismatch(source.id)?.slice(4) : 'Lost the source'
      if (refusal === undefined) job.accept(source, offer?.version ?? null)
      else job.end('failed', refusal)
    }
    if (job instanceof SlotAcceptance && !job.isOver) {
      job.asked()
      wake()
      return 'TAKING'
    }
    const aborted = `ABORTED ${job?.message || 'It does not have the keys'}`
    const move = offer && { ...offer, source: source.shardId, target: myself.shardId }
    if (move !== null && isVersioned(state, move) && !isDecided(state, move)) {
      if (!move.slots.some(each => this.jobOf(each))) this.refuse(request.name, source.id, move)
      return aborted
    }
    if (topology.owner(slot) === myself) return leftovers.has(slot) ? 'TAKING' : 'DONE'
    // The source may not have heard that the slots have moved on, and would take them back.
    const shardId = claimantOf(state, slot)?.shardId ?? source.shardId
    return shardId === source.shardId || shardId === myself.shardId ? aborted : 'DONE'
  }

  /** Before a request could reach slots that the register gives us, and our log does not. */
  private refuseUnlogged(): void {
    const { cluster, engine } = this.parts
    for (const move of this.isRecovered ? openAcceptances(cluster.state) : []) {
      const slots = move.slots.filter(slot => !this.isBeingCommitted([slot]))
      if (slots.length === 0) continue
      for (const slot of slots) this.jobOf(slot)?.end('failed', 'An earlier migration has not ended')
      const sourceId = primaryOfShard(cluster.state, move.source)?.id ?? move.source
      this.refuse(engine.server.random.hex(40), sourceId, { ...move, slots })
    }
  }

  /** It is no migration of its own, so it is neither listed nor counted. */
  private refuse(name: string, sourceId: string, move: Move): void {
    this.running.push(new SlotRefusal(this.parts, name, sourceId, move))
    this.parts.wake()
  }

  importOf(client: Client): SlotImport | undefined {
    return this.imports.get(client)
  }

  private add(job: Job): void {
    const { jobs } = this
    const { logger, store } = this.parts.engine.server
    const verb = job.isCommitted ? 'goes on' : 'begins'
    logger.notice(
      `Migration ${job.name} of ${job.slots.length} slots ${verb}: ${job.sourceId} to ${job.targetId}.`,
    )
    const ended = jobs.filter(({ isOver }) => isOver)
    const surplus = Math.max(0, ended.length - store.number('cluster-slot-migration-log-max-len'))
    for (const old of ended.slice(0, surplus)) jobs.splice(jobs.indexOf(old), 1)
    jobs.push(job)
    this.running.push(job)
    this.parts.wake()
  }

  /** Cancels the exports that can still be; returns whether any was running. */
  cancel(why: string): boolean {
    const exports = this.running.filter(job => job instanceof SlotOffer).filter(({ isOver }) => !isOver)
    for (const job of exports) if (!job.isCommitted) job.end('cancelled', why)
    return exports.length > 0
  }

  /** Whether keys of this slot are being imported. */
  isImporting(slot: number): boolean {
    return this.jobOf(slot)?.operation === 'IMPORT'
  }

  /** Called several times a second, in a turn, outside scripts. */
  tick(): void {
    const { cluster, engine, leftovers, shardLog } = this.parts
    if (!cluster.state.usesRegisters && shardLog.mayLog()) forgetOutcomes(engine.server.metadata)
    for (const job of this.running) if (!job.isOver) job.tick()
    for (const job of this.running)
      if (job.outcome !== null && !(job instanceof SlotRefusal)) this.ended[job.operation][job.outcome]++
    this.running = this.running.filter(({ isOver }) => !isOver)
    leftovers.tick()
  }

  /** Works for about `budgetUs`; true when there is more to do at once. */
  slice(budgetUs: number): boolean {
    const hasMore = this.work(budgetUs)
    checkInvariants(this.running, this.parts.engine.server.migratingKeys.pausedSlots)
    return hasMore
  }

  private work(budgetUs: number): boolean {
    const { clock } = this.parts.engine.server.parts
    const untilUs = clock.monotonicUs() + budgetUs
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      let more = this.parts.leftovers.step()
      for (const job of this.running) {
        if (job.isOver) continue
        if (job.step()) more = true
        if (job.isOver) this.refuseUnlogged()
      }
      if (!more) return false
      if (clock.monotonicUs() >= untilUs) break
    }
    return true
  }
}

/** What holds after every slice. A node that finds otherwise stops. */
function checkInvariants(jobs: readonly Job[], pausedSlots: ReadonlySet<number>): void {
  const running = jobs.filter(({ isOver }) => !isOver)
  for (const slot of pausedSlots) {
    assert(
      running.some(job => job.has(slot)),
      'requests wait only for a migration that is running',
    )
  }
  for (const { isCommitted, outcome } of jobs) {
    assert(isCommitted || outcome !== 'success', 'slots move only by a slot commit')
    assert(!isCommitted || outcome !== 'cancelled', 'one end alone does not call a slot commit off')
  }
}

function isCommitting({ isCommitted, isOver }: Job): boolean {
  return isCommitted && !isOver
}

/** Ends a slice whose clock stands still. */
const STEPS_MAX = 256
