/**
 * Decides when the arena is compacted (`keyspace/compaction.ts`), and for how much of the thread's time.
 *
 * The `active-defrag-*` directives mean what they do in Redis: a pass begins when enough memory can be
 * gained, and its share of the time rises with that amount. Departs from Redis in what it does for
 * `maxmemory`: when the pages in use outgrow the limit, a pass begins whatever the thresholds are, and takes
 * as much time as it needs to keep up with the writes.
 */
import { leaves } from '../memory/reserve.ts'
import type { Server } from './server.ts'

/** Idle memory returns to the system after this long to twice as long. */
const AGE_MS = 1000
/** Pages that a pass could not empty are tried again after this long. */
const RETRY_MS = 2000
/** As multiples of maxmemory: where pages in use begin to cause pressure, and where it is full. */
const PRESSURE_FROM = 1.03
const PRESSURE_FULL = 1.09
/** The same for the memory that idle units may fill. */
const RESIDENT_MAX = 1.06
/** Under pressure, a pass begins if it gains this share of maxmemory, and this many bytes. */
const GAIN_SHARE = 0.04
const GAIN_MIN = 512 * 1024
/** The same as a share of the reserve, once the pages reach into it. */
const RESERVE_GAIN_SHARE = 1 / 8
/** Under pressure, the arena reports each growth by this share of maxmemory. */
const GROWTH_SHARE = 1 / 128
/** At full pressure: the share of the time in percent, and the fewest steps of a slice, some milliseconds. */
const PERCENT_FULL = 75
const STEPS_FULL = 128
/** The longest slice under pressure; it is never much longer than the turn before it. */
const SLICE_MAX_US = 25_000
/** Time that was not used is saved up for at most this long. */
const SAVED_US = 1_000_000

export class Defrag {
  /** Asks for slices; set by the owner of the timer. */
  onWork: () => void = () => {}
  private readonly server: Server
  /** The time that the pass may still take, and when that was last raised; microseconds. */
  private creditUs = 0
  private creditedUs = 0
  /** When the pool was last aged, and the last pass ended; wall-clock ms. */
  private agedAt = 0
  private endedAt = 0
  /** Whether the log has said that maxmemory does not bound the resident memory. */
  private warned = false
  private working = false

  constructor(server: Server) {
    this.server = server
    server.keyspace.arena.onGrowth = () => this.grew()
  }

  /** Called at each tick, with wall-clock ms. */
  tick(now: number): void {
    const { arena, compaction } = this.server.keyspace
    if (Math.abs(now - this.agedAt) >= AGE_MS) {
      this.agedAt = now
      arena.pool.age()
    }
    if (Math.abs(now - this.endedAt) >= RETRY_MS) compaction.stuck = 0
    this.warn()
    this.setMarks()
    if (compaction.running || arena.releasable || this.isDue()) this.onWork()
  }

  /** Whether it needs a slice at the end of this turn. */
  begins(): boolean {
    return !this.working && this.pressure() > 0 && (this.server.keyspace.compaction.running || this.isDue())
  }

  /** Compacts, and returns idle memory to the system; true when there is more to do at once. */
  slice(budgetUs: number): boolean {
    const { arena } = this.server.keyspace
    const { clock } = this.server.parts
    const start = clock.monotonicUs()
    this.working = true
    const more = this.compact(start, budgetUs)
    this.working = false
    this.setMarks()
    while (arena.release() && clock.monotonicUs() - start < budgetUs);
    return more || arena.releasable
  }

  private compact(start: number, budgetUs: number): boolean {
    const { keyspace, parts, store } = this.server
    const { compaction } = keyspace
    if (!compaction.purging && !this.isOn) compaction.end()
    if (!compaction.running) {
      if (!this.isDue()) return false
      compaction.begin()
      this.creditUs = 0
      this.creditedUs = start
    }
    const pressure = this.pressure()
    this.credit(start, this.percent(pressure))
    const usual = Math.min(budgetUs, store.number('active-defrag-cycle-us') || budgetUs)
    const longest = pressure > 0 ? SLICE_MAX_US : usual
    const until = start + Math.min(this.creditUs, longest)
    let now = start
    for (
      let steps = pressure >= 1 ? STEPS_FULL : 0;
      compaction.running && (now < until || steps > 0);
      steps--
    ) {
      compaction.step()
      now = parts.clock.monotonicUs()
    }
    this.creditUs = Math.max(-usual, this.creditUs - (now - start))
    this.creditedUs = now
    if (!compaction.running) this.endedAt = keyspace.state.now
    return compaction.running ? this.creditUs > usual || pressure >= 1 : this.isDue()
  }

  /** Adds the pass's share of the time since its last slice. */
  private credit(now: number, percent: number): void {
    const ratio = percent / (100 - percent)
    this.server.keyspace.compaction.percent = percent
    this.creditUs = Math.min(this.creditUs + (now - this.creditedUs) * ratio, SAVED_US * ratio)
  }

  /** The share of the time that a pass gets, in whole percent. */
  private percent(pressure: number): number {
    const { keyspace, store } = this.server
    const least = store.number('active-defrag-cycle-min')
    const most = Math.max(least, store.number('active-defrag-cycle-max'))
    const lower = store.number('active-defrag-threshold-lower')
    const upper = store.number('active-defrag-threshold-upper')
    if (pressure > 0) return Math.round(most + Math.max(0, PERCENT_FULL - most) * pressure ** 3)
    const sparse = (100 * keyspace.arena.sparse()) / Math.max(1, keyspace.arena.used)
    const part = keyspace.compaction.purging || sparse >= upper ? 1 : (sparse - lower) / (upper - lower)
    return Math.round(least + (most - least) * Math.min(1, Math.max(0, part)))
  }

  private get isOn(): boolean {
    return this.server.store.bool('activedefrag')
  }

  /** Whether a pass would gain enough to begin one. */
  private isDue(): boolean {
    const { keyspace, store } = this.server
    const { arena, compaction } = keyspace
    const gain = arena.sparse() - compaction.stuck
    if (gain <= 0 || !this.isOn) return false
    if (this.crowding() > 0 && gain >= arena.reserve * RESERVE_GAIN_SHARE) return true
    if (this.pressure() > 0 && gain >= Math.max(GAIN_MIN, this.room() * GAIN_SHARE)) return true
    const least = (arena.used * store.number('active-defrag-threshold-lower')) / 100
    return gain >= Math.max(least, store.number('active-defrag-ignore-bytes'))
  }

  /** The bytes of blocks that maxmemory allows, or those in use if they are more; Infinity without it. */
  private room(): number {
    const { server } = this
    const { maxmemoryBytes } = server.settings
    if (maxmemoryBytes === 0) return Number.POSITIVE_INFINITY
    return server.keyspace.arena.used + Math.max(0, maxmemoryBytes - server.countedMemory())
  }

  /** How close the pages in use are to the bound that maxmemory promises, 0 to 1. */
  private pressure(): number {
    const share = this.server.keyspace.arena.active() / Math.max(1, this.room())
    return Math.min(
      1,
      Math.max(0, this.crowding(), (share - PRESSURE_FROM) / (PRESSURE_FULL - PRESSURE_FROM)),
    )
  }

  /** How far the pages reach into the arena's reserve: 1 where requests are refused. */
  private crowding(): number {
    const { arena } = this.server.keyspace
    return arena.crowded ? (1 - arena.room() / arena.reserve) / (1 - leaves.request) : 0
  }

  private setMarks(): void {
    const { arena } = this.server.keyspace
    const room = this.room()
    arena.pool.limit = room * RESIDENT_MAX
    arena.growthMark = Math.max(room * PRESSURE_FROM, arena.active() + room * GROWTH_SHARE)
  }

  /** Writes can outgrow the bound between two ticks, so the arena reports its growth. */
  private grew(): void {
    this.setMarks()
    if (this.begins()) this.onWork()
  }

  private warn(): void {
    const unbounded = !this.isOn && this.server.settings.maxmemoryBytes > 0
    if (unbounded && !this.warned) {
      this.server.logger.warning(
        "With 'activedefrag no', resident memory can grow to several times maxmemory when the sizes of " +
          'values change. Remove the directive, or set it to yes',
      )
    }
    this.warned = unbounded
  }
}
