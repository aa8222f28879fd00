// The lab's results as Markdown tables, and its verdict.
import { median } from '../benchmark/table.ts'
import type { Result } from './campaign.ts'
import { libraries } from './clients/client.ts'
import type { Kills } from './cluster-failover.ts'
import type { Outcome } from './experiment.ts'
import { type SystemName, systems } from './systems.ts'
import type { Series } from './throughput.ts'

/** The CPU time of a storm, as a multiple of Valkey's. */
const mostStormCpu = 1.5

function table(head: readonly string[], rows: readonly string[][]): string {
  const widths = head.map((name, at) => Math.max(name.length, ...rows.map(row => row[at]!.length)))
  const line = (cells: readonly string[]) =>
    `| ${cells.map((cell, at) => cell.padEnd(widths[at]!)).join(' | ')} |`
  return [line(head), line(widths.map(width => '-'.repeat(width))), ...rows.map(line)].join('\n')
}

export const whole = (number: number) => Math.round(number).toLocaleString('en-US')

function spread(values: (number | undefined)[]): string {
  const times = values.filter(value => value !== undefined)
  return times.length === 0 ? '' : `${whole(median(times))} / ${whole(Math.max(...times))}`
}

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
  const times = (read: (outcome: Outcome) => number | undefined) => (group: Outcome[]) =>
    spread(group.map(read))
  const sum = (read: (outcome: Outcome) => number) => (group: Outcome[]) =>
    whole(group.reduce((total, outcome) => total + read(outcome), 0))
  const incidents = results.filter(result => 'impact' in result)
  const tables = [
    'Outage in ms, median / worst: from the fault to the first acknowledged write, or the longest pause.',
    byFault(results, {
      'first client': times(({ outageMs }) => Object.values(outageMs).toSorted((a, b) => a - b)[0]),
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
  ]
  if (incidents.length > 0) {
    tables.push(
      'Incidents, as clients without a timeout saw them. Times in ms, median / worst; counts in total.',
      byFault(incidents, {
        'writes stopped': times(({ directOutageMs }) => directOutageMs),
        failovers: sum(({ impact }) => impact!.failovers),
        errors: sum(({ impact }) => impact!.errors),
        closed: sum(({ impact }) => impact!.closed),
        lost: sum(({ lost, lostDirect }) => lost + lostDirect),
        took: times(({ impact }) => impact!.tookMs),
        CPU: times(({ impact }) => impact!.cpuMs),
      }),
    )
  }
  return tables.join('\n\n')
}

/** One line for each system. @param counts the faults that were planned */
export function totals(results: readonly Result[], counts: ReadonlyMap<SystemName, number>): string[] {
  return [...counts].map(([name, planned]) => {
    const all = results.filter(({ system, fault }) => system === name && fault !== 'start')
    const outcomes = all.filter(result => 'outageMs' in result)
    const sum = (read: (outcome: Outcome) => number) =>
      whole(outcomes.reduce((total, each) => total + read(each), 0))
    return (
      `${systems[name].title}: ${outcomes.length} of ${planned} faults completed, with ` +
      `${sum(each => each.lost + each.lostDirect)} of ${sum(each => each.acknowledged)} writes lost and ` +
      `${sum(each => each.twoPrimariesMs)} ms of two primaries; ${all.length - outcomes.length} given up.`
    )
  })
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

function* excesses({ impact, directOutageMs }: Outcome): Generator<string> {
  if (impact === undefined) return
  const { bounds, failovers, errors, closed, example, defect } = impact
  if (directOutageMs > (bounds.stoppedMs ?? Infinity)) {
    yield `writes stopped for ${whole(directOutageMs)} ms (at most ${whole(bounds.stoppedMs!)})`
  }
  if (failovers > bounds.failovers) yield `${failovers} failovers (at most ${bounds.failovers})`
  if (bounds.unnoticed && errors + closed > 0) {
    yield `${errors} errors and ${closed} closed connections, such as '${example}'`
  }
  if (defect !== undefined) yield defect
}

/** What is wrong with a result, or undefined. Only quorum writes promise to lose nothing. */
export function complaint(result: Result): string | undefined {
  const { title, maker, quorum } = systems[result.system]
  const where = `${title}, ${result.fault}`
  if ('error' in result) return `${where}: ${result.error}`
  const wrong = maker === 'holdfast' ? [...excesses(result)] : []
  const lost = result.lost + result.lostDirect
  if (quorum && (lost > 0 || result.twoPrimariesMs > 0)) {
    wrong.unshift(`${lost} acknowledged writes lost, ${whole(result.twoPrimariesMs)} ms with two primaries`)
  }
  return wrong.length === 0 ? undefined : `${where}: ${wrong.join('; ')}`
}

/** Compares medians, if Valkey has had a storm too. */
function costlyStorms(results: readonly Result[]): string[] {
  const cpuMs = (name: string) => {
    const all = results.flatMap(result =>
      result.system === name && result.fault === 'storm' && 'impact' in result
        ? (result.impact!.cpuMs ?? [])
        : [],
    )
    return all.length === 0 ? Number.NaN : median(all)
  }
  return Object.entries(systems).flatMap(([name, { title }]) => {
    const ratio = cpuMs(name) / cpuMs('valkey')
    return ratio > mostStormCpu
      ? `${title}, storm: ${ratio.toFixed(1)}x Valkey's CPU time (at most ${mostStormCpu}x)`
      : []
  })
}

export function complaints(results: readonly Result[]): string[] {
  return [...results.flatMap(result => complaint(result) ?? []), ...costlyStorms(results)]
}

/** A peer that does not recover is reported, but does not fail the run. */
export function passed(results: readonly Result[]): boolean {
  const ours = results.filter(({ system }) => systems[system].maker === 'holdfast')
  return ours.every(result => complaint(result) === undefined) && costlyStorms(results).length === 0
}
