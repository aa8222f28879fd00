/**
 * The server's timer: `hz` ticks per second, each in a turn. Longer work that the ticks begin (expiry,
 * eviction, freeing) continues as background work.
 */
import type { Timer } from '../../shared/ports/timers.ts'
import { Cron } from '../engine/cron.ts'
import type { Engine } from '../engine/engine.ts'
import type { Upkeep } from '../engine/upkeep.ts'
import type { Background } from './background.ts'
import type { Turns } from './turns.ts'

const HZ_MAX = 500

export class ServerCron {
  /** Called at each tick, in the turn, with wall-clock ms. */
  readonly listeners: ((now: number) => void)[] = []
  private readonly engine: Engine
  private readonly cron: Cron
  private readonly upkeep: Upkeep
  private readonly turns: Turns
  private timer: Timer | null = null
  private hz = 0
  private readonly work: () => void

  constructor(engine: Engine, upkeep: Upkeep, turns: Turns, background: Background) {
    this.engine = engine
    this.cron = new Cron(engine.server, engine)
    this.upkeep = upkeep
    this.turns = turns
    const { keyspace } = engine.server
    this.work = background.add({ slice: budgetUs => upkeep.slice(budgetUs) || keyspace.reclaimable() })
    keyspace.onPending = this.work
    this.cron.defrag.onWork = background.add(this.cron.defrag)
  }

  /** Starts the ticks, or changes their frequency. */
  setFrequency(hz: number): void {
    const rate = Math.min(HZ_MAX, Math.max(1, hz))
    if (rate === this.hz) return
    this.timer?.cancel()
    this.hz = rate
    this.timer = this.turns.timers.every(1000 / rate, this.tick)
  }

  private readonly tick = (): void => {
    this.turns.begin()
    if (this.engine.server.debug.cronPaused) return
    const { now } = this.engine.ctx
    this.cron.tick(now)
    // While a script is suspended, nothing else may change the data.
    const { busy, busyTime, keyspace } = this.engine.server
    if (busy !== null) return
    busyTime.tick(keyspace.state.steadyNow)
    for (const listener of this.listeners) listener(now)
    this.upkeep.tick()
    this.work()
  }
}
