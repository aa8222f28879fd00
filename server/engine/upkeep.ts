/**
 * The keyspace's own background work, in slices (`slices.ts`): expiring keys, evicting keys while no request
 * does, freeing flushed databases, large removed values and blocks of the log. The owner of the timer
 * calls `tick` at `hz`, then `slice` in each turn while it returns true; nothing here waits or blocks.
 */
import { applyPolicy, Eviction, type EvictionHost } from '../keyspace/eviction/eviction.ts'
import { ExpireCycle } from '../keyspace/expiry/expire-cycle.ts'
import { FieldExpireCycle } from '../keyspace/expiry/field-expire-cycle.ts'
import { OwnExpiryCycle } from '../keyspace/expiry/own-expiry-cycle.ts'
import { mayBeReplaced } from './admission/quiet-log.ts'
import { evictionPolicy, importRole } from './import-mode.ts'
import type { Server } from './server.ts'
import { SLICE_US } from './slices.ts'

/** How often the arena returns empty pages, and after a while chunks, that it keeps in reserve. */
const TRIM_MS = 10_000
/** The percentage of time that active expiry may take at effort 1, and how much each further effort adds. */
const EXPIRE_PERCENT = 25
const EXPIRE_PERCENT_STEP = 2
/** The most IDs of idempotent producers that one step of an expire cycle removes. */
const FORGOTTEN_PER_STEP = 128

export class Upkeep {
  readonly eviction: Eviction
  private readonly server: Server
  private readonly cycle: ExpireCycle
  /** Runs after the keys' cycle, within the same time limit. */
  private readonly fieldCycle: FieldExpireCycle
  /** Replaces both cycles on a replica. */
  private readonly ownCycle: OwnExpiryCycle
  private keysDone = false
  /** Whether an expire cycle is under way, and the microseconds it has taken. */
  private expiring = false
  private spentUs = 0
  /** Wall-clock ms. */
  private trimmedAt = 0

  constructor(server: Server) {
    this.server = server
    this.eviction = new Eviction(server.keyspace, server.random, evictionHost(server))
    this.cycle = new ExpireCycle(server.keyspace, server.random)
    this.fieldCycle = new FieldExpireCycle(server.keyspace)
    this.ownCycle = new OwnExpiryCycle(server.keyspace, this.fieldCycle)
    server.metadata.listen('restore', () => this.configure())
    this.configure()
  }

  /** Applies the eviction directives; called after each change of the configuration. */
  configure(): void {
    const { clients, keyspace, metadata, settings, store } = this.server
    const isImporting = store.bool('import-mode') || metadata.get('restore', 'source') !== undefined
    keyspace.state.importing = isImporting ? () => importRole(clients.current) : null
    const { maxmemoryPolicy, lfuLogFactor, lfuDecayTimeMinutes } = settings
    applyPolicy(keyspace, maxmemoryPolicy, lfuLogFactor, lfuDecayTimeMinutes)
    // A lower limit or another policy may evict keys now.
    if (this.server.memoryLimit() > 0) keyspace.onPending()
  }

  /** Begins a new expire cycle; called every 1000 / hz ms, in a turn. */
  tick(): void {
    if (this.expiring) this.finish(true)
    const { authority, debug } = this.server
    this.expiring = debug.activeExpire && !authority.hasLapsed && !mayBeReplaced(this.server)
    this.spentUs = 0
    const { arena, state } = this.server.keyspace
    if (Math.abs(state.now - this.trimmedAt) < TRIM_MS) return
    this.trimmedAt = state.now
    arena.trim()
    arena.pool.rest()
  }

  /** Works for a slice; true when there is more to do in a later turn. */
  slice(budgetUs = SLICE_US): boolean {
    const { clock } = this.server.parts
    const start = clock.monotonicUs()
    this.eviction.makeRoom()
    if (this.expiring) this.expire(start, budgetUs)
    const { keyspace, replicationLog } = this.server
    keyspace.arena.release()
    let more: boolean
    do more = keyspace.reclaim() || replicationLog.release()
    while (more && clock.monotonicUs() - start < budgetUs)
    return this.expiring || this.eviction.unfinished || more || keyspace.arena.releasable
  }

  private expire(start: number, budgetUs: number): void {
    const { parts, settings, stats } = this.server
    const effort = settings.activeExpireEffort
    let more = true
    let now = start
    while (more && now - start < budgetUs) {
      more = this.expireStep(effort)
      now = parts.clock.monotonicUs()
    }
    stats.expireCycleUsec += now - start
    this.spentUs += now - start
    const percent = EXPIRE_PERCENT + EXPIRE_PERCENT_STEP * (effort - 1)
    const outOfTime = this.spentUs >= (10_000 * percent) / settings.hz
    if (more && !outOfTime) return
    this.finish(more)
  }

  /** Expires the IDs that streams remember of idempotent producers, then keys, then fields of hashes. */
  private expireStep(effort: number): boolean {
    const { state, values, isWalked } = this.server.keyspace
    // A snapshot learns of changes through their keys, and this visits none.
    const mayForget = !state.paused && !isWalked
    if (mayForget && values.streams.producers.forgetDue(state.now, FORGOTTEN_PER_STEP)) return true
    if (this.server.keyspace.state.isReplica) return this.ownCycle.step()
    if (this.keysDone) return this.fieldCycle.step()
    this.keysDone = !this.cycle.step(effort)
    return true
  }

  private finish(outOfTime: boolean): void {
    this.cycle.finish(outOfTime)
    this.fieldCycle.finish()
    this.ownCycle.finish()
    this.keysDone = false
    this.expiring = false
  }
}

function evictionHost(server: Server): EvictionHost {
  const { settings, keyspace } = server
  return {
    limit: () => server.memoryLimit(),
    used: () => server.countedMemory(),
    policy: () => evictionPolicy(server),
    samples: () => settings.maxmemorySamples,
    tenacity: () => settings.maxmemoryEvictionTenacity,
    suspended: () => server.loading || (keyspace.state.isReplica && settings.replicaIgnoreMaxmemory),
    recount: () => server.buffers.recount(keyspace.state.now),
    onBatch: (policy, keys) => server.parts.observe.evicted(policy, keys),
  }
}
