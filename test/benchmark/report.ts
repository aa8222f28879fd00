// The results of the comparison as Markdown: a count of the verdicts for each bar, then a table per figure.
import type { Setup } from './lineup.ts'
import type { Figure, Workload } from './row.ts'
import { markdownTable, median } from './table.ts'
import type { Result, Sample, Series } from './throughput.ts'
import { type Bar, judge, ratios, ratioText, type Verdict, verdicts } from './verdict.ts'

const titles: Record<Figure, string> = {
  cpu: 'CPU per request, µs (user + system)',
  mainThread: "main thread's CPU per request, µs",
  p50: 'median round trip, µs',
  p99: 'p99, µs',
  rate: 'requests per second',
  hitRate: 'hit rate, %',
  memory: 'used_memory of the data, MiB',
  growth: 'CPU with ten times the keys, as a factor',
}

const measures: Record<Exclude<Figure, 'growth'>, (sample: Sample, workload: Workload) => number> = {
  cpu: ({ allUs, requests }) => allUs / requests,
  mainThread: ({ mainThreadUs, requests }) => mainThreadUs / requests,
  p50: ({ p50Us }) => p50Us,
  p99: ({ p99Us }) => p99Us,
  rate: ({ requests, seconds }) => requests / seconds,
  memory: ({ usedBytes }) => usedBytes / 2 ** 20,
  hitRate: ({ misses, requests }, { readShare = 1 }) => 100 * (1 - misses / (requests * readShare)),
}

/** One figure of one row, with its verdict. */
export interface Line {
  setup: Setup
  figure: Figure
  group: string
  bar: string
  verdict: Verdict
  /** The medians of Holdfast and of the faster peer, the latter with its name. */
  ours: string
  peer: string
  /** By the heads of their columns. */
  cells: Record<string, string>
}

type Values = (series: Series) => number[]

const valuesOf =
  (figure: Figure, workload: Workload): Values =>
  ({ samples }) =>
    samples.map(sample => measures[figure as keyof typeof measures](sample, workload))

function shown(value: number): string {
  return value >= 100 ? Math.round(value).toLocaleString('en') : value.toFixed(value >= 10 ? 1 : 2)
}

/** The kernel tells user from system time by sampling, so the share is that of all rounds together. */
function split(cpuUs: number, samples: Sample[]): string {
  const user = samples.reduce((sum, { userUs }) => sum + userUs, 0)
  const both = samples.reduce((sum, { systemUs }) => sum + systemUs, user)
  return both === 0 ? '' : ` (${shown((cpuUs * user) / both)} + ${shown(cpuUs * (1 - user / both))})`
}

function fasterPeer({ workload, series }: Result): Series {
  const [figure, bar] = Object.entries(workload.bars)[0] as [Figure, Bar]
  const values = valuesOf(figure, workload)
  return series
    .filter(({ role }) => role === 'peer')
    .reduce((best, peer) =>
      median(ratios(values(peer), values(best))) < 1 === 'atMost' in bar ? peer : best,
    )
}

function lineOf(result: Result, figure: Figure, bar: Bar, values: Values): Line {
  const { workload, setup, series } = result
  const first = (role: Series['role']) => values(series.find(each => each.role === role)!)
  const peer = fasterPeer(result)
  const controls = ratios(first('control'), first('peer'))
  const { ratio, control, verdict } = judge(ratios(first('subject'), values(peer)), controls, bar)
  const cells: Line['cells'] = { row: rowName(workload) }
  for (const each of series.filter(({ role }) => role !== 'control')) {
    const value = median(values(each))
    const text = shown(value) + (figure === 'cpu' ? split(value, each.samples) : '')
    cells[each.name] = each === peer ? `*${text}*` : text
  }
  const limit = 'atMost' in bar ? `<= ${bar.atMost}` : `>= ${bar.atLeast}`
  cells.floor ??= ''
  cells.ratio = ratioText(ratio, controls)
  cells.control = `${((control - 1) * 100).toFixed(1)} %`
  return {
    setup,
    figure,
    group: workload.group,
    bar: limit,
    verdict,
    ours: shown(median(first('subject'))),
    peer: `${shown(median(values(peer)))} (${peer.name})`,
    cells: { ...cells, bar: limit, verdict },
  }
}

export function rowName({ name, pipeline }: Workload): string {
  return pipeline === 1 ? name : `${name}, pipeline ${pipeline}`
}

/** @param isEarlier the peer is an earlier commit, so every bar is to be no worse */
export function linesOf(result: Result, all: Result[], isEarlier: boolean): Line[] {
  const { workload, setup } = result
  const lines = (Object.entries(workload.bars) as [Figure, Bar][]).map(([figure, bar]) => {
    const level = 'atMost' in bar ? { atMost: 1 } : { atLeast: 1 }
    return lineOf(result, figure, isEarlier ? level : bar, valuesOf(figure, workload))
  })
  const tenth = all.find(
    each =>
      each.setup === setup &&
      each.workload.tenthOf === workload.name &&
      each.workload.pipeline === workload.pipeline,
  )
  if (tenth === undefined) return lines
  const cpu = valuesOf('cpu', workload)
  const growth: Values = series => ratios(cpu(series), cpu(tenth.series[result.series.indexOf(series)]!))
  const servers = result.series.filter(({ role }) => role !== 'floor')
  return [...lines, lineOf({ ...result, series: servers }, 'growth', { atMost: 1 }, growth)]
}

function summary(lines: Line[]): string {
  const occurring = verdicts.filter(verdict => lines.some(line => line.verdict === verdict))
  const byBar = Map.groupBy(lines, ({ setup, group, figure, bar }) => [setup, group, figure, bar].join())
  const rows = [...byBar.values()].map(same => {
    const { setup, group, figure, bar } = same[0]!
    const counts = occurring.map(verdict => String(same.filter(line => line.verdict === verdict).length))
    return [setup, group, titles[figure].split(',')[0]!, bar, ...counts]
  })
  return markdownTable(['setup', 'rows', 'figure', 'bar', ...occurring], rows)
}

export function report(results: Result[], isEarlier: boolean): string {
  const measured = results.filter(({ failure }) => failure === undefined)
  const lines = measured.flatMap(result => linesOf(result, measured, isEarlier))
  const tables = Map.groupBy(lines, ({ setup, figure, cells }) => [setup, figure, Object.keys(cells)].join())
  return [
    ...(lines.length === 0 ? [] : [summary(lines)]),
    ...[...tables.values()].flatMap(same => {
      const { setup, figure, cells } = same[0]!
      const rows = same.map(line => Object.values(line.cells))
      return [`**${setup}: ${titles[figure]}**`, markdownTable(Object.keys(cells), rows)]
    }),
    ...results
      .filter(({ failure }) => failure !== undefined)
      .map(({ workload, setup, failure }) => `Not measured: ${rowName(workload)}, ${setup}: ${failure}`),
  ].join('\n\n')
}
