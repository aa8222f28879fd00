/** The atomic slot migrations of a node, running and ended; docs/internals/slots.md has the design. */
import type { Client } from '../../../shared/client/client.ts'
import type { ClusterNode } from '../../cluster/cluster-node.ts'
import { SlotExport } from './export.ts'
import { SlotImport } from './import.ts'
import type { Job, MigrationParts } from './job.ts'
import { Leftovers } from './leftovers.ts'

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

  constructor(parts: Omit<MigrationParts, 'leftovers'>) {
    const { topology } = parts.cluster
    const leftovers = new Leftovers(
      parts.engine,
      parts.cluster,
      slot => this.jobOf(slot) !== undefined,
      parts.wake,
    )
    this.parts = { ...parts, leftovers }
    topology.onChange.push(() => {
      for (const job of this.running) if (!job.isOver) job.review()
      leftovers.review()
    })
  }

  /** See `Leftovers.recover`. */
  recover(): void {
    this.parts.leftovers.recover()
  }

  private jobOf(slot: number): Job | undefined {
    return this.running.find(job => !job.isOver && job.has(slot))
  }

  /** Why these slots cannot begin to move, or null. */
  private obstacle(slots: readonly number[]): string | null {
    const { topology } = this.parts.cluster
    if (!topology.myself.isPrimary) return 'ERR Slot migration can only be used on primary nodes.'
    const open = slots.find(slot => topology.migrating.has(slot) || topology.importing.has(slot))
    if (open !== undefined) return `ERR Slot ${open} was opened with CLUSTER SETSLOT.`
    const moving = slots.find(slot => this.jobOf(slot) !== undefined)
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
    return target.isPrimary ? null : 'ERR Target node is not a primary.'
  }

  beginExport(slots: readonly number[], target: ClusterNode): void {
    this.parts.leftovers.clear(slots)
    this.add(new SlotExport(this.parts, slots, target))
  }

  /** Returns an error, or null. */
  beginImport(client: Client, sourceId: string, name: string, slots: readonly number[]): string | null {
    const { cluster, engine, gates, leftovers } = this.parts
    if (this.importOf(client)?.isOpen) return 'ERR This connection is importing slots already.'
    // A source has one job per slot, so it has given up the earlier one.
    for (const job of this.running) {
      const isStale = job instanceof SlotImport && job.isOpen && job.sourceId === sourceId
      if (isStale && slots.some(slot => job.has(slot))) job.end('failed', 'The source has begun again')
    }
    const obstacle = this.obstacle(slots) ?? gates.writesRefused()
    if (obstacle !== null) return obstacle
    const { topology } = cluster
    const other = slots.find(slot => topology.owner(slot)?.id !== sourceId || topology.isOfOurShard(slot))
    if (other !== undefined) return `ERR As far as the target knows, slot ${other} is not the source's.`
    leftovers.clear(slots)
    // They may be the only copies, from a migration by MIGRATE that was interrupted.
    const used = slots.find(slot => engine.server.keyspace.keysInSlot(slot) > 0)
    if (used !== undefined) return `ERR The target has keys of slot ${used}: run redis-cli --cluster fix.`
    const job = new SlotImport(this.parts, client, sourceId, name, slots)
    this.imports.set(client, job)
    this.add(job)
    return null
  }

  /** PREPARE. A new epoch would void the claim that an export of ours waits for; the source asks again. */
  prepareImport(): void {
    if (!this.isHandingOver) this.parts.cluster.raiseEpoch()
  }

  /** Whether an export waits for its target's claim. */
  get isHandingOver(): boolean {
    return this.running.some(job => job instanceof SlotExport && job.isCommitted)
  }

  importOf(client: Client): SlotImport | undefined {
    return this.imports.get(client)
  }

  private add(job: Job): void {
    const { jobs } = this
    const { logger, store } = this.parts.engine.server
    logger.notice(
      `Migration ${job.name} of ${job.slots.length} slots begins: ${job.sourceId} to ${job.targetId}.`,
    )
    const ended = jobs.filter(({ isOver }) => isOver)
    const surplus = Math.max(0, ended.length - store.number('cluster-slot-migration-log-max-len'))
    for (const old of ended.slice(0, surplus)) jobs.splice(jobs.indexOf(old), 1)
    jobs.push(job)
    this.running.push(job)
  }

  /** Cancels the exports that can still be; returns whether any was running. */
  cancel(why: string): boolean {
    const exports = this.running.filter(job => job instanceof SlotExport).filter(({ isOver }) => !isOver)
    for (const job of exports) if (!job.isCommitted) job.end('cancelled', why)
    return exports.length > 0
  }

  /** Whether keys of this slot are being imported. */
  isImporting(slot: number): boolean {
    return this.jobOf(slot) instanceof SlotImport
  }

  /** Called several times a second, in a turn, outside scripts. */
  tick(): void {
    for (const job of this.running) if (!job.isOver) job.tick()
    for (const { operation, outcome } of this.running) if (outcome !== null) this.ended[operation][outcome]++
    this.running = this.running.filter(({ isOver }) => !isOver)
    this.parts.leftovers.tick()
  }

  /** Works for about `budgetUs`; true when there is more to do at once. */
  slice(budgetUs: number): boolean {
    const { clock } = this.parts.engine.server.parts
    const untilUs = clock.monotonicUs() + budgetUs
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      let more = this.parts.leftovers.step()
      for (const job of this.running) if (job instanceof SlotExport && job.step()) more = true
      if (!more) return false
      if (clock.monotonicUs() >= untilUs) break
    }
    return true
  }
}

/** Ends a slice whose clock stands still. */
const STEPS_MAX = 256
