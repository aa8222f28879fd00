/*
 * The part `url`: whole deployments, measured where applications connect. The speed of a machine drifts within
 * seconds. So all deployments run at once, and take turns under the load in short rounds.
 */
import { join } from 'node:path'
import { hasOracles } from '../../support/oracles.ts'
import preparePrograms, { program } from '../../support/programs.ts'
import { buildEarlier } from '../lineup.ts'
import { markdownTable, median } from '../table.ts'
import { ratios, ratioText, spreadOf } from '../verdict.ts'
import { crowds } from './crowds.ts'
import { type Deployment, ON_RECEIPT, startUp, startValkey, startWithTls } from './deployments.ts'
import { afterLoad, application, atRest, type Figures, loads, paced, type Round, type Row } from './loads.ts'
import { type Shape, shapes, syncedShapes } from './shapes.ts'
import { summary } from './summary.ts'

export interface UrlOptions {
  rows: string[]
  rounds: number
  /** Of one round. */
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

/** Rows that share their deployments. */
interface Group {
  start(cli?: string): Promise<Deployment>
  rows: Record<string, Row>
  /** Each deployment runs by itself, because processes of one program share pages, and so their memory. */
  isAlone?: boolean
}

const startUnsynced = (cli?: string) => (cli === undefined ? startValkey() : startUp(cli, ...ON_RECEIPT))
const startSynced = (cli?: string) =>
  cli === undefined ? startValkey(undefined, undefined, 'always') : startUp(cli)
const rowsOf = (table: Record<string, Shape>) =>
  Object.fromEntries(Object.entries(table).map(([name, shape]) => [name, application(shape)]))

const groups: Group[] = [
  { start: startUnsynced, rows: { rest: atRest }, isAlone: true },
  { start: startUnsynced, rows: { ...loads, ...rowsOf(shapes), 'after-load': afterLoad } },
  { start: startSynced, rows: rowsOf(syncedShapes) },
  { start: startWithTls, rows: { 'paced-tls': paced } },
]

const isShape = (row: string): boolean => row in shapes || row in syncedShapes

/** Four processes compile during these. The later rows of a group find most of their code compiled. */
const WARM_UP_ROUNDS = { first: 9, later: 4 }
/** Each round of a crowd starts appliances of its own. */
const CROWD_ROUNDS_MAX = 3

export const urlRows = [...groups.map(({ rows }) => rows), crowds].flatMap(Object.keys)

/** By its name, or one of its words. */
export const isUrlRowCalled = (row: string, word: string): boolean =>
  word === 'all' || (word === 'shapes' && isShape(row)) || `-${row}-`.includes(`-${word}-`)

/** Returns undefined, and notes the failure, if the work fails. */
type Attempt = <T>(who: Contestant, what: string, work: Promise<T>) => Promise<T | undefined>

async function runGroup(group: Group, contestants: Contestant[], options: UrlOptions, attempt: Attempt) {
  const rows = Object.entries(group.rows).filter(([name]) => options.rows.includes(name))
  if (rows.length === 0) return
  await using started = new AsyncDisposableStack()
  const deployments = new Map<Contestant, Deployment>()
  for (const each of contestants) {
    const deployment = await attempt(each, `the start for ${rows[0]![0]}`, group.start(each.cli))
    if (deployment) deployments.set(each, started.use(deployment))
  }
  for (const [name, prepare] of rows) {
    console.error(`${name}: ${contestants.map(each => each.name).join(', ')} ...`)
    const turns = new Map<Contestant, Round>()
    for (const [each, deployment] of deployments) {
      const turn = await attempt(each, name, prepare(deployment))
      if (turn) turns.set(each, turn)
    }
    using ended = new DisposableStack()
    for (const turn of turns.values()) ended.defer(() => turn[Symbol.dispose]?.())
    for (
      let round = -WARM_UP_ROUNDS[name === rows[0]![0] ? 'first' : 'later'];
      round < options.rounds;
      round++
    ) {
      for (const [each, turn] of round % 2 === 0 ? [...turns] : [...turns].reverse()) {
        const figures = await attempt(each, name, turn(options.seconds))
        if (figures === undefined) turns.delete(each)
        else if (round >= 0) record(each, name, round, figures)
      }
    }
  }
}

async function runCrowds(contestants: Contestant[], { rows, rounds }: UrlOptions, attempt: Attempt) {
  for (const row of rows.filter(each => each in crowds)) {
    for (let round = 0; round < Math.min(rounds, CROWD_ROUNDS_MAX); round++) {
      for (const each of contestants.filter(({ cli }) => cli !== undefined)) {
        console.error(`${row}, round ${round + 1}: ${each.name} ...`)
        const figures = await attempt(each, row, crowds[row]!(each.cli!))
        if (figures) record(each, row, round, figures)
      }
    }
  }
}

function record({ results }: Contestant, row: string, round: number, figures: Figures): void {
  results[row] ??= []
  results[row][round] = figures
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
    const ratiosOf = (of: Contestant, to: Contestant) =>
      ratios(series(of), series(to)).filter(Number.isFinite)
    const controls = ratiosOf(control, others[0]!)
    const ratio = (other: Contestant) => {
      const each = ratiosOf(ours, other)
      if (each.length === 0) return ''
      // Valkey takes no part in the crowds, so they have no control.
      return ratioText(spreadOf(each), row in crowds ? [1] : controls)
    }
    const compared = others.flatMap(other => [value(other), ratio(other)])
    return [row, figure, value(ours), ...compared, controls.length > 0 ? median(controls).toFixed(2) : '']
  }
  return markdownTable(
    ['row', 'figure', ours.name, ...others.flatMap(({ name }) => [name, 'ratio']), 'control'],
    rows.flatMap(row => Object.keys(ours.results[row]?.at(-1) ?? {}).map(figure => line(row, figure))),
  )
}

export async function atUrl(options: UrlOptions): Promise<{ report: string; failures: string[] }> {
  if (!hasOracles) throw new Error('Valkey 9.1 is not installed: run .ci/prepare')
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
  const attempt: Attempt = ({ name }, what, work) =>
    work.catch(error => void failures.push(`${name}, ${what}: ${error.message}`))
  for (const group of groups)
    for (const contestants of group.isAlone ? all.map(each => [each]) : [all])
      await runGroup(group, contestants, options, attempt)
  await runCrowds(all, options, attempt)
  const shaped = options.rows.filter(isShape)
  const summaries = (shaped.length > 0 ? others : []).map(
    ({ name, results }) =>
      `To ${name}:\n\n${summary(shaped, ours.results, results, control.results, others[0]!.results)}`,
  )
  return { report: [table(options, ours, others, control), ...summaries].join('\n\n'), failures }
}
