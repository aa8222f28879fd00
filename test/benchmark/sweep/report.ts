// The tables of the sweep, worst first.
import { markdownTable, median } from '../table.ts'
import { ratios } from '../verdict.ts'
import type { SizeName } from './case.ts'

export interface Result {
  name: string
  group: string
  size: SizeName
  peer?: string | undefined
  /** Microseconds per request in each round: ours, then the peer's and the control's if there are any. */
  times: number[][]
  failure?: string
}

const limit = 1.5

/** The median ratio of a server's rounds to the peer's; 0 without one of them. */
const toPeer = ({ times }: Result, at = 0) =>
  times[1] && times[at] ? median(ratios(times[at], times[1])) : 0
const usOf = ({ times }: Result, at: number) => (times[at] ? median(times[at]) : 0)
const factor = (ratio: number) => (ratio ? `${ratio.toFixed(2)}x` : '')
const time = (us: number) => (us ? us.toFixed(us < 100 ? 2 : 0) : '')
const short = ({ name }: Result) => (name.length > 76 ? `${name.slice(0, 50)}...${name.slice(-23)}` : name)

/** A line for each case as it ends, so that an interrupted run is not lost. */
export function progress(result: Result): string {
  const figures = `${time(usOf(result, 0))} µs ${factor(toPeer(result))}`
  return `${result.size} ${short(result)}: ${result.failure ?? figures}`.trimEnd()
}

/** Their geometric mean, and how many are above the limit. */
function summary(all: number[]): string[] {
  const known = all.filter(Boolean)
  if (known.length === 0) return ['', '']
  const mean = Math.exp(known.reduce((sum, ratio) => sum + Math.log(ratio), 0) / known.length)
  return [factor(mean), `${known.filter(ratio => ratio > limit).length} of ${known.length}`]
}

function ofCases(size: string, results: Result[]): string {
  const cells = results
    .toSorted((a, b) => toPeer(b) - toPeer(a) || usOf(b, 0) - usOf(a, 0))
    .map(each => [
      ...[short(each), each.group, factor(toPeer(each)), time(usOf(each, 0)), time(usOf(each, 1))],
      ...[each.peer ?? '', factor(toPeer(each, 2))],
    ])
  return markdownTable([size, 'group', 'ratio', 'our µs', 'peer µs', 'peer', 'control'], cells)
}

function ofGrowth(large: Result[], huge: Result[]): string {
  const cells = huge
    .flatMap(after => {
      const before = large.find(({ name, group }) => name === after.name && group === after.group)
      if (before === undefined) return []
      const [ours = 0, theirs = 0] = [0, 1].map(at => usOf(after, at) / usOf(before, at))
      // Without a peer, the yardstick is linear growth.
      return { after, ours, theirs, excess: ours / (theirs || 10) }
    })
    .sort((a, b) => b.excess - a.excess)
    .map(({ after, ours, theirs }) => [
      short(after),
      after.group,
      ...[ours, theirs, toPeer(after)].map(factor),
    ])
  return markdownTable(['growth from large to huge', 'group', 'ours', 'peer', 'ratio when huge'], cells)
}

export function sweepReport(results: Result[]): string {
  const bySize = Map.groupBy(
    results.filter(({ failure }) => failure === undefined),
    ({ size }) => size,
  )
  const tables = [...bySize].map(([size, some]) => ofCases(size, some))
  if (bySize.has('large') && bySize.has('huge'))
    tables.push(ofGrowth(bySize.get('large')!, bySize.get('huge')!))
  const means = [...bySize].flatMap(([size, all]) =>
    [...Map.groupBy(all, ({ group }) => group), ['all', all] as const].map(([group, some]) => [
      ...[size, group, `${some.length}`],
      ...[0, 2].flatMap(at => summary(some.map(each => toPeer(each, at)))),
    ]),
  )
  const above = `above ${limit}x`
  tables.push(markdownTable(['size', 'group', 'cases', 'geometric mean', above, 'control', above], means))
  const failures = results.flatMap(({ name, size, failure }) =>
    failure === undefined ? [] : `${name} (${size}) could not be measured: ${failure}`,
  )
  return [...tables, ...failures].join('\n\n')
}
