// What `--write` puts into docs/performance.md: the rows that a user decides by, those we lose included.
import { type Line, linesOf, rowName } from './report.ts'
import { markdownTable } from './table.ts'
import type { Result } from './throughput.ts'

type PageRow = readonly [row: string, setup?: Line['setup'], figure?: Line['figure']]

/** As an appliance and by CPU time, unless a row says otherwise. */
const pageRows: readonly PageRow[] = [
  ['SET, pipeline 16'],
  ['SET'],
  ['GET, pipeline 16'],
  ['GET'],
  ['SET, pipeline 16', 'bare'],
  ['SET', 'bare'],
  ['MGET 10, pipeline 16'],
  ['HSET, pipeline 16'],
  ['ZADD, pipeline 16'],
  ['LRANGE 100, pipeline 16'],
  ['PUBLISH to 50, pipeline 16'],
  ['cache, pipeline 16'],
  ['cache, pipeline 16', 'appliance', 'hitRate'],
  ['1000 connections GET'],
  ['busy neighbours GET'],
  ['TLS GET'],
  ['io-threads GET', 'appliance', 'mainThread'],
]

const units: Partial<Record<Line['figure'], string>> = {
  cpu: 'CPU, µs',
  mainThread: "main thread's CPU, µs",
  hitRate: 'hit rate, %',
}

const labelOf = ([row, setup = 'appliance']: PageRow) => (setup === 'appliance' ? row : `${row}, ${setup}`)

/** @throws an Error if the page has a row that is not among these: it would vanish from the page */
export function demandPageRows(rows: readonly Pick<Result, 'workload' | 'setup'>[]): void {
  const labels = new Set(rows.map(({ workload, setup }) => labelOf([rowName(workload), setup])))
  const lacking = new Set(pageRows.map(labelOf)).difference(labels)
  if (lacking.size > 0)
    throw new Error(`--write needs every row of the page, and lacks: ${[...lacking].join('; ')}`)
}

export function pageTable(results: Result[]): string {
  const measured = results.filter(({ failure }) => failure === undefined)
  demandPageRows(measured)
  const lines = measured.flatMap(result => linesOf(result, measured, false))
  const rows = pageRows.map(pageRow => {
    const [row, setup = 'appliance', figure = 'cpu'] = pageRow
    const { ours, peer, cells } = lines.find(
      line => line.cells.row === row && line.setup === setup && line.figure === figure,
    )!
    return [labelOf(pageRow), units[figure]!, ours, peer, cells.ratio!, cells.control!]
  })
  return markdownTable(['row', 'figure', 'Holdfast', 'peer', 'ratio', 'control'], rows)
}

const begin = '<!-- make bench ARGS=--write replaces from here -->'
const end = '<!-- to here -->'

/** The page with the text between its two marks replaced. */
export function withReport(page: string, text: string): string {
  const from = page.indexOf(begin)
  const to = page.indexOf(end, from)
  if (from < 0 || to < 0) throw new Error(`the page lacks the marks ${begin} and ${end}`)
  return `${page.slice(0, from)}${begin}\n\n${text}\n\n${page.slice(to)}`
}
