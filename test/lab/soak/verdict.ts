// The samples of a soak as a table, and what in them has grown.
import { markdownTable } from '../../benchmark/table.ts'
import { whole } from '../report.ts'
import { floorsOf, isFlat } from './flatness.ts'
import { mortals } from './soak.ts'
import { type Measure, type Sample, tolerances } from './usage.ts'

/** Backups are meant to grow: to `backup-max-size` and the current span, which is a log and two snapshots. */
const mostBackupMebibytes = 1024 + 256 + 128

const measures = Object.keys(tolerances) as Measure[]

export const figure = (value: number): string => (value < 10 ? value.toFixed(1) : whole(value))
const floors = (series: number[]): string => floorsOf(series).map(figure).join(' / ')

function seriesOf(samples: readonly Sample[], name: string, measure: Measure): number[] | undefined {
  return measure in samples[0][name] ? samples.map(sample => sample[name][measure]!) : undefined
}

export function floorTable(samples: readonly Sample[]): string {
  const rows = Object.keys(samples[0]).map(name => [
    mortals.includes(name) ? `${name} (killed)` : name,
    ...measures
      .map(measure => seriesOf(samples, name, measure))
      .map(series => (series ? floors(series) : '')),
  ])
  return markdownTable(['', ...measures], rows)
}

export function* growthIn(samples: readonly Sample[]): Generator<string> {
  for (const name of Object.keys(samples[0])) {
    for (const measure of measures) {
      const series = seriesOf(samples, name, measure)
      if (series === undefined) continue
      if (name === 'backups') {
        const most = Math.max(...series)
        if (most > mostBackupMebibytes)
          yield `The backups took ${whole(most)} MiB (at most ${whole(mostBackupMebibytes)})`
      } else if (!isFlat(series, tolerances[measure]))
        yield `${name} is not flat in ${measure}: ${floors(series)}`
    }
  }
}
