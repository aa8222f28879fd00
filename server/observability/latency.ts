/**
 * The latency monitor: for each kind of event, the worst duration in each second in which a duration reached
 * latency-monitor-threshold. All durations are milliseconds.
 */
const SAMPLES_MAX = 160

export type LatencySample = { at: number; ms: number }

export class LatencySeries {
  readonly samples: LatencySample[] = []
  /** Since the last reset. */
  max = 0

  add(at: number, ms: number): void {
    this.max = Math.max(this.max, ms)
    const last = this.samples.at(-1)
    if (last?.at === at) last.ms = Math.max(last.ms, ms)
    else this.samples.push({ at, ms })
    if (this.samples.length > SAMPLES_MAX) this.samples.shift()
  }
}

export class LatencyMonitor {
  readonly events = new Map<string, LatencySeries>()
  /** Milliseconds; 0 is off. */
  threshold = 0

  /** Records that an event took `ms`; `now` is wall-clock ms. */
  add(event: string, ms: number, now: number): void {
    if (this.threshold === 0 || ms < this.threshold) return
    let series = this.events.get(event)
    if (series === undefined) this.events.set(event, (series = new LatencySeries()))
    series.add(Math.floor(now / 1000), Math.floor(ms))
  }
}
