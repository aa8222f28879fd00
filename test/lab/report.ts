// The lab's results as Markdown tables, and its verdict.
import { median } from '../benchmark/table.ts'
import type { Result } from './campaign.ts'
import { libraries } from './clients/client.ts'
import type { Kills } from './cluster-failover.ts'
import type { Outcome } from './experiment.ts'
import { systems } from './systems.ts'
import type { Series } from './throughput.ts'

function table(head: readonly string[], rows: readonly string[][]): string {
  const widths = head.map((name, at) => Math.max(name.length, ...rows.map(row => row[at]!.length)))
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell, at) => cell.padEnd(widths[at]!)).join(' | ')} |`
  return [line(head), line(widths.map(width => '-'.repeat(width))), ...rows.map(line)].join('\n')
}

const whole = (number: number) => Math.round(number).toLocaleString('en-US')
const spread = (times: number[]) => `${whole(median(times))} / ${whole(Math.max(...times))}`

/** One row for each system and kind of fault, after the columns that name them and count the faults. */
function byFault(
  results: readonly Result[],
  columns: Record<string, (outcomes: Outcome[]) => string>,
): string {
  const outcomes = results.filter(result => 'outageMs' in result)
  const rows = Object.entries(systems).flatMap(([name, { title }]) => {
    const groups = Map.groupBy(
      outcomes.filter(({ system }) => system === name),
      ({ fault }) => fault,
    )
    return [...groups]
      .toSorted(([a], [b]) => a.localeCompare(b))
      .map(([fault, group]) => [
        title,
        fault,
        whole(group.length),
        ...Object.values(columns).map(cell => cell(group)),
      ])
  })
  return table(['system', 'fault', 'times', ...Object.keys(columns)], rows)
}

export function faultReport(results: readonly Result[]): string {
  const times = (read: (outcome: Outcome) => number) => (group: Outcome[]) => spread(group.map(read))
  const sum = (read: (outcome: Outcome) => number) => (group: Outcome[]) =>
    whole(group.reduce((total, outcome) => total + read(outcome), 0))
  return [
    'Outage in ms, median / worst: from the fault to the first acknowledged write.',
    byFault(results, {
      'first client': times(({ outageMs }) => Math.min(...Object.values(outageMs))),
      ...Object.fromEntries(libraries.map(library => [library, times(({ outageMs }) => outageMs[library])])),
      direct: times(({ directOutageMs }) => directOutageMs),
    }),
    'Writes, in total. Direct writes go to every server, without asking the sentinels.',
    byFault(results, {
      acknowledged: sum(({ acknowledged }) => acknowledged),
      'lost, clients': sum(({ lost }) => lost),
      'lost, direct': sum(({ lostDirect }) => lostDirect),
      'ran twice': sum(({ duplicated }) => duplicated),
      'two primaries, ms': sum(({ twoPrimariesMs }) => twoPrimariesMs),
    }),
  ].join('\n\n')
}

export function throughputReport(all: readonly Series[]): string {
  const quorum = all.find(({ system }) => system === 'quorum')
  const rows = all.map(series => {
    const { system, requests, rounds, target } = series
    const rates = rounds.map(round => round.writesPerSecond)
    const ratio = quorum && median(quorum.rounds.map((round, at) => round.writesPerSecond / rates[at]!))
    return [
      systems[system].title,
      requests,
      `${whole(median(rates))} (${whole(Math.min(...rates))} to ${whole(Math.max(...rates))})`,
      median(rounds.map(round => round.cpuUsPerWrite)).toFixed(1),
      ratio === undefined || series === quorum ? '' : `${ratio.toFixed(2)}x`,
      ratio === undefined || target === undefined ? '' : `${target}x: ${ratio >= target ? 'met' : 'NOT met'}`,
    ]
  })
  return table(['system', 'requests', 'writes/s', 'CPU µs/write, 3 servers', 'quorum / this', 'target'], rows)
}

export function clusterReport(all: readonly Kills[]): string {
  const rows = all.map(({ system, nodeTimeoutMs, outagesMs }) => [
    systems[system].title,
    ...[nodeTimeoutMs, outagesMs.length, median(outagesMs)].map(whole),
    `${whole(Math.min(...outagesMs))} to ${whole(Math.max(...outagesMs))}`,
  ])
  const head = ['system', 'node timeout', 'kills', 'median', 'range']
  return `From kill -9 of a primary to the first write on its slots, in ms.\n\n${table(head, rows)}`
}

/** What is wrong with a result, or undefined. Only quorum writes promise to lose nothing. */
export function complaint(result: Result): string | undefined {
  const where = `${systems[result.system].title}, ${result.fault}`
  if ('error' in result) return `${where}: ${result.error}`
  const lost = result.lost + result.lostDirect
  if (!systems[result.system].quorum || (lost === 0 && result.twoPrimariesMs === 0)) return undefined
  return `${where}: ${lost} acknowledged writes lost, ${whole(result.twoPrimariesMs)} ms with two primaries`
}

/** A peer that does not recover is reported, but does not fail the run. */
export function passed(results: readonly Result[]): boolean {
  return results.every(
    result => systems[result.system].maker !== 'holdfast' || complaint(result) === undefined,
  )
}
