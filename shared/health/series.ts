/** The points of the pages' plots. Each begins with its time in Unix ms. */
import type { Fields } from './fields.ts'

export interface Series {
  /** Commands a second; the age of the backups is in seconds. */
  load: [at: number, operations: number, clients: number, memory: number, keys: number, backupAge?: number][]
  /** What a replica has not acknowledged, and the time since its last acknowledgement. */
  lag: [at: number, bytes: number, seconds: number][]
  /** What counts against maxmemory, and that limit or 0. */
  memory: [at: number, bytes: number, limit: number][]
  latency: [at: number, usec: number][]
}

export const KEPT_MS = 900_000

export const noSeries = (): Series => ({ load: [], lag: [], memory: [], latency: [] })

/** The points after `since` of `series`, followed by the later ones of `more`. */
export function pointsAfter(since: number, series: Series, more: Series = noSeries()): Series {
  const joined = <Point extends [number, ...unknown[]]>(old: Point[], fresh: Point[]): Point[] =>
    [...old, ...fresh.filter(([at]) => at > (old.at(-1)?.[0] ?? 0))].filter(([at]) => at > since)
  return {
    load: joined(series.load, more.load),
    lag: joined(series.lag, more.lag),
    memory: joined(series.memory, more.memory),
    latency: joined(series.latency, more.latency),
  }
}

/** The counters of INFO that `latencyBetween` reads: a time, its unit in microseconds, and how often. */
const TURNS = ['eventloop_duration_sum', 1, 'eventloop_cycles'] as const
const SLOW_CALLS = ['slowlog_commands_time_ms_sum', 1000, 'slowlog_commands_count'] as const
const QUORUM_WAITS = ['quorum_wait_usec', 1, 'quorum_waits'] as const

/**
 * Microseconds that a request spent in a server between two INFOs: a reply leaves at the end of its turn, and
 * then waits for the quorum. Slow commands stand in for the mean turn, which would hide them.
 * Null if unknown.
 */
export function latencyBetween(before: Fields, after: Fields): number | null {
  const growth = (name: string): number => Number(after[name]) - Number(before[name])
  const mean = ([time, unit, times]: readonly [string, number, string]): number =>
    growth(times) > 0 && growth(time) > 0 ? (unit * growth(time)) / growth(times) : 0
  if (before.run_id !== after.run_id || mean(TURNS) === 0) return null
  return Math.round(Math.max(mean(TURNS), mean(SLOW_CALLS)) + mean(QUORUM_WAITS))
}
