/*
 * What the files of tests cost, as test/support/cost.ts measures it. costs.tsv has the figures of CI's two
 * suites: they order the queue, and test/style/costs.test.ts holds their sum to the budget.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Suite } from './suites.ts'

export interface Cost {
  cpuSeconds: number
  seconds: number
  processes: number
}

/** @property file its path and its project, as in `test/unit/a.test.ts [unit]` */
export interface Recorded extends Omit<Cost, 'processes'> {
  suite: Suite
  file: string
}

const SHOWN_FILES = 15
const TABLE = join(import.meta.dirname, 'costs.tsv')
const HEADING = 'suite\tfile\tCPU s\telapsed s'

export function recordedCosts(): Recorded[] {
  const [, ...lines] = readFileSync(TABLE, 'utf8').trimEnd().split('\n')
  return lines.map(line => {
    const [suite, file = '', cpuSeconds, seconds] = line.split('\t')
    return { suite: suite as Suite, file, cpuSeconds: Number(cpuSeconds), seconds: Number(seconds) }
  })
}

/** Replaces the lines of that suite. */
export function recordCosts(suite: Suite, costs: readonly [file: string, cost: Cost][]): void {
  const rows = [
    ...recordedCosts().filter(each => each.suite !== suite),
    ...costs.map(([file, cost]) => ({ suite, file, ...cost })),
  ]
  const lines = rows.map(row =>
    [row.suite, row.file, row.cpuSeconds.toFixed(1), row.seconds.toFixed(1)].join('\t'),
  )
  writeFileSync(TABLE, `${[HEADING, ...lines.sort()].join('\n')}\n`)
}

function row(cells: readonly (number | string)[], name: string): string {
  const texts = cells.map(cell => (typeof cell === 'number' ? cell.toFixed(0) : cell))
  return `${texts.map(text => text.padStart(10)).join('')}  ${name}`
}

export function costliest(costs: readonly [file: string, cost: Cost][]): string {
  const fields = ['cpuSeconds', 'seconds', 'processes'] as const
  const shown = costs.toSorted(([, a], [, b]) => b.cpuSeconds - a.cpuSeconds).slice(0, SHOWN_FILES)
  const sums = fields.map(field => costs.reduce((sum, [, cost]) => sum + cost[field], 0))
  return [
    row(['CPU s', 'elapsed s', 'processes'], 'the costliest files'),
    ...shown.map(([file, cost]) =>
      row(
        fields.map(field => cost[field]),
        file,
      ),
    ),
    row(sums, `all ${costs.length} files`),
  ].join('\n')
}
