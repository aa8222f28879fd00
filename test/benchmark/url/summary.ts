// The shapes of applications in one table, with their mean and their worst row.
import { markdownTable } from '../table.ts'
import type { Figures } from './loads.ts'

type Results = Record<string, Figures[]>

const mean = (numbers: number[]): number => numbers.reduce((a, b) => a + b, 0) / numbers.length

/**
 * Each figure is a ratio of means, so that a cost which falls into few rounds counts too.
 * @param twin the deployment of which `control` is a copy
 */
export function summary(
  rows: string[],
  ours: Results,
  peer: Results,
  control: Results,
  twin: Results,
): string {
  const of = (results: Results, row: string, figure: string) =>
    mean((results[row] ?? []).flatMap(figures => [figures[figure]!]))
  const ratios = (row: string) =>
    ['requests/s', 'CPU, µs'].flatMap(figure => [
      of(ours, row, figure) / of(peer, row, figure),
      of(control, row, figure) / of(twin, row, figure),
    ])
  const lines = rows.map(ratios)
  const columns = lines[0]!.map((_, at) => lines.map(line => line[at]!))
  const worst = columns.map((column, at) => (at < 2 ? Math.min : Math.max)(...column))
  return markdownTable(
    ['shape', 'rate', 'control', 'CPU', 'control'],
    [...lines, columns.map(mean), worst].map((line, at) => [
      [...rows, 'mean', 'worst'][at]!,
      ...line.map(ratio => ratio.toFixed(2)),
    ]),
  )
}
