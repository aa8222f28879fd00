/* What the files of a run have cost, as test/support/cost.ts measures it. */
export interface Cost {
  cpuSeconds: number
  seconds: number
  processes: number
}

const SHOWN_FILES = 15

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
