/*
 * The part `url`: whole deployments, measured where applications connect. An idle one takes CPU time, and a
 * stopped one fails over when it goes on; so each is started for its turn of a round, and runs alone.
 */
import { join } from 'node:path'
import preparePrograms, { program } from '../../support/programs.ts'
import { buildEarlier } from '../lineup.ts'
import { markdownTable, median } from '../table.ts'
import { ratios, spreadOf } from '../verdict.ts'
import { crowds } from './crowds.ts'
import { startUp, startValkey, startWithoutRings, startWithTls } from './deployments.ts'
import { type Figures, loads, paced } from './loads.ts'

export interface UrlOptions {
  rows: string[]
  rounds: number
  /** Of one load. */
  seconds: number
  against: string | undefined
}

interface Contestant {
  name: string
  /** The `holdfast` command; Valkey has none. */
  cli?: string
  /** By row and round. A round that has failed is a hole. */
  results: Record<string, Figures[]>
}

/** The paced load on other deployments. */
const variants = { 'paced-epoll': startWithoutRings, 'paced-tls': startWithTls }

export const urlRows = [loads, variants, crowds].flatMap(Object.keys)

/** By its name, or one of its words. */
export const isUrlRowCalled = (row: string, word: string): boolean =>
  word === 'all' || `-${row}-`.includes(`-${word}-`)

/** @returns what has failed */
async function takeTurn({ name, cli, results }: Contestant, round: number, { rows, seconds }: UrlOptions) {
  const failures: string[] = []
  const note = (what: string) => (error: Error) =>
    void failures.push(`${name}, round ${round + 1}, ${what}: ${error.message}`)
  const record = (row: string, figures: Promise<Figures>) =>
    figures.then(measured => {
      results[row] ??= []
      results[row][round] = measured
    }, note(row))
  const loaded = rows.filter(row => row in loads)
  if (loaded.length > 0) {
    await using deployment = await (cli === undefined ? startValkey() : startUp(cli)).catch(note('the start'))
    if (deployment) for (const row of loaded) await record(row, loads[row]!(deployment, seconds))
  }
  for (const [row, start] of Object.entries(variants).filter(([row]) => rows.includes(row))) {
    await using deployment = await start(cli).catch(note(`the start for ${row}`))
    if (deployment) await record(row, paced(deployment, seconds))
  }
  for (const row of rows) if (cli !== undefined && row in crowds) await record(row, crowds[row]!(cli))
  return failures
}

function table({ rows, rounds }: UrlOptions, ours: Contestant, others: Contestant[], control: Contestant) {
  const line = (row: string, figure: string) => {
    const series = ({ results }: Contestant) =>
      Array.from({ length: rounds }, (_, round) => results[row]?.[round]?.[figure] ?? Number.NaN)
    const value = (of: Contestant) => {
      const middle = median(series(of).filter(Number.isFinite))
      if (Number.isNaN(middle)) return ''
      return middle < 100 ? middle.toPrecision(3) : Math.round(middle).toLocaleString('en')
    }
    const ratio = (of: Contestant, to: Contestant) => {
      const each = ratios(series(of), series(to)).filter(Number.isFinite)
      if (each.length === 0) return ''
      const spread = spreadOf(each)
      return `${spread.median.toFixed(2)} (${spread.low.toFixed(2)}-${spread.high.toFixed(2)})`
    }
    const compared = others.flatMap(other => [value(other), ratio(ours, other)])
    return [row, figure, value(ours), ...compared, ratio(control, others[0]!)]
  }
  return markdownTable(
    ['row', 'figure', ours.name, ...others.flatMap(({ name }) => [name, 'ratio']), 'control'],
    rows.flatMap(row => Object.keys(ours.results[row]?.at(-1) ?? {}).map(figure => line(row, figure))),
  )
}

export async function atUrl(options: UrlOptions): Promise<{ report: string; failures: string[] }> {
  await preparePrograms()
  const ours: Contestant = { name: 'Holdfast', cli: program('cli'), results: {} }
  const others: Contestant[] = [{ name: 'Valkey 9.1', results: {} }]
  if (options.against !== undefined) {
    const earlier = buildEarlier(options.against)
    others.push({ name: earlier.commit, cli: join(earlier.program, '../../cli/main.js'), results: {} })
  }
  const control: Contestant = { name: 'the control', results: {} }
  const all = [...others.toSpliced(1, 0, ours), control]
  const failures: string[] = []
  for (let round = 0; round < options.rounds; round++) {
    for (const contestant of round % 2 === 0 ? all : all.toReversed()) {
      console.error(`round ${round + 1}: ${contestant.name} ...`)
      failures.push(...(await takeTurn(contestant, round, options)))
    }
  }
  return { report: table(options, ours, others, control), failures }
}
