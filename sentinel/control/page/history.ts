/** The data of the plots in uPlot's format: a row of times, and a row of values for each server. */
import type { AlignedData } from 'uplot'

/** [Unix ms, commands a second, clients, bytes of memory, keys, seconds since the last restorable moment] */
export type LoadPoint = [
  at: number,
  operations: number,
  clients: number,
  memory: number,
  keys: number,
  backupAge?: number,
]
/** [Unix ms, bytes, seconds] */
export type LagPoint = [at: number, bytes: number, seconds: number]
export type SeriesByServer = Record<string, { load: LoadPoint[]; lag: LagPoint[] }>

/** The newest point of each server. */
export type Latest = Record<string, { load?: LoadPoint; lag?: LagPoint }>

const KEPT_MS = 900_000
/** If a server has no point for longer than this, its line is interrupted, in ms. */
const SILENCE_MS = 25_000

type Point = [at: number, value: number]

export interface Plotted {
  load: Map<string, Point[]>
  lag: Map<string, Point[]>
  /** Time of the newest point, Unix ms. */
  newest: number
}

export const nothingPlotted = (): Plotted => ({ load: new Map(), lag: new Map(), newest: 0 })

export function withPoints(old: Plotted, fresh: SeriesByServer): Plotted {
  const newest = Math.max(
    old.newest,
    ...Object.values(fresh).flatMap(({ load, lag }) => [load.at(-1)?.[0] ?? 0, lag.at(-1)?.[0] ?? 0]),
  )
  const extended = (kind: 'load' | 'lag'): Map<string, Point[]> => {
    return new Map(
      Object.entries(fresh).map(([address, series]) => {
        const added = series[kind].map(([at, value]): Point => [at, value])
        const all = [...(old[kind].get(address) ?? []), ...added]
        return [address, all.filter(([at]) => at > newest - KEPT_MS)]
      }),
    )
  }
  return { load: extended('load'), lag: extended('lag'), newest }
}

export function withLatest(old: Latest, fresh: SeriesByServer): Latest {
  return Object.fromEntries(
    Object.entries(fresh).map(([address, series]) => {
      const load = series.load.at(-1) ?? old[address]?.load
      const lag = series.lag.at(-1) ?? old[address]?.lag
      return [address, { ...(load && { load }), ...(lag && { lag }) }]
    }),
  )
}

/**
 * Seconds, then values in the order of `addresses`; null is a gap, undefined a time at which only other
 * servers have values.
 */
export function aligned(points: ReadonlyMap<string, Point[]>, addresses: readonly string[]): AlignedData {
  const rows = new Map<number, (number | null | undefined)[]>()
  const put = (at: number, index: number, value: number | null): void => {
    const second = Math.round(at / 1000)
    let row = rows.get(second)
    if (row === undefined) rows.set(second, (row = new Array(addresses.length).fill(undefined)))
    row[index] = value
  }
  addresses.forEach((address, index) => {
    let before = Number.POSITIVE_INFINITY
    for (const [at, value] of points.get(address) ?? []) {
      if (at - before > SILENCE_MS) put(before + 1000, index, null)
      put(at, index, value)
      before = at
    }
  })
  const times = [...rows.keys()].sort((a, b) => a - b)
  return [times, ...addresses.map((_, index) => times.map(at => rows.get(at)![index]))] as AlignedData
}
