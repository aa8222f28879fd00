/** The data of the plots in uPlot's format: a row of times, and a row of values for each server. */
import type { AlignedData } from 'uplot'
import { KEPT_MS, noSeries, pointsAfter, type Series } from '../../../shared/health/series.ts'

export type SeriesByServer = Record<string, Series>
export type LagPoint = Series['lag'][number]

/** The newest points of each server. */
export type Latest = Record<
  string,
  { [Kind in 'load' | 'lag' | 'memory']?: Series[Kind][number] | undefined }
>

/** If a server has no point for longer than this, its line is interrupted, in ms. */
const SILENCE_MS = 25_000

/** Only a primary that answers tells the lag of its replicas, and an old figure says nothing. */
const LAG_HOLDS_MS = 5000

export type Points = ReadonlyMap<string, Series[keyof Series]>

export interface Plotted {
  series: SeriesByServer
  /** Time of the newest point, Unix ms. */
  newest: number
}

export const nothingPlotted = (): Plotted => ({ series: {}, newest: 0 })

export function withPoints(old: Plotted, fresh: SeriesByServer): Plotted {
  const newest = Math.max(old.newest, ...Object.values(fresh).map(({ load }) => load.at(-1)?.[0] ?? 0))
  const series = Object.entries(fresh).map(([address, more]) => [
    address,
    pointsAfter(newest - KEPT_MS, old.series[address] ?? noSeries(), more),
  ])
  return { series: Object.fromEntries(series), newest }
}

export function latestOf({ series, newest }: Plotted): Latest {
  return Object.fromEntries(
    Object.entries(series).map(([address, { load, lag, memory }]) => [
      address,
      { load: load.at(-1), lag: lag.findLast(([at]) => at > newest - LAG_HOLDS_MS), memory: memory.at(-1) },
    ]),
  )
}

export function pointsOf({ series }: Plotted, kind: keyof Series): Points {
  return new Map(Object.entries(series).map(([address, all]) => [address, all[kind]]))
}

/**
 * Seconds, then values in the order of `addresses`; null is a gap, undefined a time at which only other
 * servers have values.
 */
export function aligned(points: Points, addresses: readonly string[]): AlignedData {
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
