/**
 * The time and the traffic of each slot, for CLUSTER SLOT-STATS. While `cluster-slot-stats-enabled` is on,
 * requests with keys take the engine's long path, which measures them.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Server } from '../../engine/server.ts'

const DIRECTIVE = 'cluster-slot-stats-enabled'

export class SlotStats {
  enabled = false
  /** The measured figures by their names, each with a number per slot. */
  readonly metrics = new Map<string, Float64Array>()
  private readonly server: Server

  constructor(server: Server) {
    this.server = server
    this.configure()
    server.store.onChange([DIRECTIVE], () => this.configure())
    server.onResetStats.push(() => this.keepOnly(() => false))
  }

  private configure(): void {
    const { metrics } = this
    const { store, logger } = this.server
    const chosen = store.list(DIRECTIVE)
    const kinds = { 'cpu-usec': 'cpu', 'network-bytes-in': 'net', 'network-bytes-out': 'net' }
    const before = new Map(metrics)
    metrics.clear()
    for (const [name, kind] of Object.entries(kinds)) {
      const wanted = chosen.includes('yes') || chosen.includes(kind)
      if (wanted) metrics.set(name, before.get(name) ?? new Float64Array(SLOT_COUNT))
    }
    this.enabled = metrics.size > 0
    if (chosen.includes('mem'))
      logger.warning(`'${DIRECTIVE} mem' has no effect: memory is not counted by slot`)
  }

  /** Runs a request of `bytes` bytes and counts it for its slot, if it has one. */
  measure(slot: number, bytes: number, run: () => void): void {
    const { reply, parts } = this.server
    const since = parts.clock.monotonicUs()
    const made = reply.made + reply.pos
    run()
    if (slot < 0) return
    this.add('cpu-usec', slot, parts.clock.monotonicUs() - since)
    this.add('network-bytes-in', slot, bytes)
    this.add('network-bytes-out', slot, (reply.made + reply.pos - made) >>> 0)
  }

  private add(name: string, slot: number, amount: number): void {
    const figures = this.metrics.get(name)
    if (figures !== undefined) figures[slot]! += amount
  }

  /** Resets the figures of all other slots. */
  keepOnly(keeps: (slot: number) => boolean): void {
    for (const figures of this.metrics.values()) {
      for (let slot = 0; slot < SLOT_COUNT; slot++) if (figures[slot] !== 0 && !keeps(slot)) figures[slot] = 0
    }
  }
}
