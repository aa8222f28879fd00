// The command line of the benchmark.
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { type Setup, setups } from './lineup.ts'
import type { Workload } from './row.ts'
import { type SizeName, sizes } from './sweep/case.ts'
import { selectSuites, suites } from './sweep/suites.ts'
import type { Sweep } from './sweep/sweep.ts'
import type { TurnOptions } from './turn/turn.ts'
import { isUrlRowCalled, type UrlOptions, urlRows } from './url/url.ts'
import { idOf, isCalled, workloads } from './workloads.ts'

/** The parts that are selections of the comparison's rows, by setup. */
const selections: Record<string, Partial<Record<Setup, string[]>>> = {
  throughput: { appliance: ['standard', 'traffic', 'weak', 'threads'], bare: ['standard'] },
  'request-path': { bare: ['ping'] },
  appending: { appliance: ['set', 'spop', 'xadd', 'xreadgroup'] },
}

export const parts = [
  'cluster',
  'memory',
  'value-sizes',
  'compaction',
  'collections',
  'vector-sets',
  'gc',
  'stall',
  'slicing',
  'saving',
  'backups',
  'scraping',
  'storm',
  'search',
  'full-text',
  'open-load',
  'first-minute',
  'failover',
  'handover',
  'proxy',
  'shards',
  'shard-clients',
] as const
export type Part = (typeof parts)[number]

export interface Comparison {
  rows: { workload: Workload; setup: Setup }[]
  rounds: number
  keys: number
  /** Multiplies the requests of a round. */
  scale: number
  /** A commit that takes the place of the peers. */
  against: string | undefined
  /** The directory with the peers' modules. */
  modules: string
  write: boolean
}

export interface Options {
  /** Fewer operations, keys and rounds. */
  quick: boolean
  only: readonly Part[]
  /** Rounds of the measurements that are repeated; their results are medians over these. */
  rounds: number
  comparison: Comparison
  sweep: Sweep
  url: UrlOptions
  turn: TurnOptions | null
}

const partNames = [...Object.keys(selections), 'sweep', 'url', 'turn', ...parts]
const groups = Map.groupBy(workloads, ({ group }) => group)

const usage = `usage: make bench ARGS="..."
  --quick           fewer rounds, requests and keys; the comparison only as an appliance
  --only PARTS      all, or some of ${partNames.join(',')}; throughput by default
  --rounds N        11 in the comparison and 8 at the URL (5 if quick), 5 in other parts (2 if quick, the sweep 3)
For every command (part sweep), which also takes --against:
  --cases NAMES     commands, pieces of cases with + for a space, or groups: sort,copy+hash,@geo
                    ${[...new Set(suites.map(({ group }) => `@${group}`))].join(' ')}
  --sizes SIZES     some of ${Object.keys(sizes).join(',')}; small,large by default
  --profile         lists the functions in which our server spends each case
For holdfast up beside Valkey behind HAProxy (part url), which also takes --against and --scale:
  --url-rows NAMES  all, shapes, rows, or words of them: set,p16,rest
                    ${urlRows.join(' ')}
The part turn counts instructions with valgrind, and takes --against and --profile.
For the comparison (part throughput):
  --rows NAMES      all, groups, rows, or their first words: standard,tls,get-p16; also --commands
  --setup SETUPS    ${setups.join(',')}
  --against COMMIT  compares this tree with a commit, in place of Valkey and Redis
  --modules DIR     has the modules that the peers need for the group types, which you have built
  --keys N          1000000 (200000 if quick)
  --scale FACTOR    multiplies the requests of a round: 1 (0.4 if quick)
  --write           puts the table into docs/performance.md
Groups and their rows:
${[...groups].map(([group, rows]) => `  ${group}: ${rows.map(idOf).join(' ')}`).join('\n')}`

function names(flag: string, text: string | undefined, isKnown: (word: string) => boolean) {
  const words = text?.toLowerCase().split(',')
  const unknown = words?.find(word => !isKnown(word))
  if (unknown !== undefined) throw new Error(`--${flag} does not know '${unknown}'; --help lists the names`)
  return words
}

function count(flag: string, text: string | undefined, least: number, most: number): number | undefined {
  if (text === undefined) return undefined
  const number = Number(text)
  if (Number.isInteger(number) && number >= least && number <= most) return number
  throw new Error(`--${flag} takes a whole number from ${least} to ${most}, not '${text}'`)
}

/** @throws an Error that says what is wrong, or has the usage as its message */
export function readOptions(argv: readonly string[]): Options {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const { values } = parseArgs({
    args: [...argv],
    options: {
      ...{ help: flag, quick: flag, write: flag },
      ...{ only: text, rounds: text, rows: text, commands: text, setup: text },
      ...{ against: text, keys: text, scale: text, modules: text },
      ...{ cases: text, sizes: text, profile: flag, 'url-rows': text },
    },
  })
  const { quick, write, against, profile } = values
  const modules = resolve(values.modules ?? '.')
  if (values.help) throw new Error(usage)
  const named = names('only', values.only, word => word === 'all' || partNames.includes(word))
  const cases = names('cases', values.cases, word => selectSuites([word]).length > 0)
  const chosenSizes = names('sizes', values.sizes, word => Object.hasOwn(sizes, word)) as
    | SizeName[]
    | undefined
  const asksSweep = cases !== undefined || chosenSizes !== undefined || (profile && !named?.includes('turn'))
  const urlWords = names('url-rows', values['url-rows'], word =>
    urlRows.some(row => isUrlRowCalled(row, word)),
  )
  const implied = asksSweep ? 'sweep' : urlWords ? 'url' : 'throughput'
  const only = named?.includes('all') ? partNames : (named ?? [implied])
  const hasTurn = only.includes('turn')
  const hasUrl = only.includes('url')
  if (urlWords && !hasUrl) throw new Error('--url-rows needs the part url')
  const sweeps = only.includes('sweep')
  if (asksSweep && !sweeps) throw new Error('--cases, --sizes and --profile need the part sweep')
  const words = names('rows', values.rows ?? values.commands, word => workloads.some(w => isCalled(w, word)))
  const chosenSetups = names('setup', values.setup, word => setups.includes(word as Setup))
  const rounds = count('rounds', values.rounds, 1, 1000)
  const keys = count('keys', values.keys, 1000, 20_000_000) ?? (quick ? 200_000 : 1_000_000)
  const scale = Number(values.scale ?? (quick ? 0.4 : 1))
  if (!(scale > 0 && scale <= 20))
    throw new Error(`--scale takes a number above 0, up to 20, not '${values.scale}'`)

  /** The words that select a part's rows in a setup. */
  const selection = (part: string, setup: Setup): string[] => {
    const usual = selections[part]
    if (usual === undefined || chosenSetups?.includes(setup) === false) return []
    if (chosenSetups) return words ?? Object.values(usual).flat()
    if (usual[setup] === undefined || (quick && part === 'throughput' && setup === 'bare')) return []
    return words ?? usual[setup]
  }
  const rows = setups.flatMap(setup => {
    const wanted = only.flatMap(part => selection(part, setup))
    return workloads
      .filter(w => wanted.some(word => isCalled(w, word)))
      .map(workload => ({ workload, setup }))
  })
  if (rows.length === 0 && (write || (against !== undefined && !sweeps && !hasUrl && !hasTurn)))
    throw new Error('--write and --against need the part throughput')
  if (write && against !== undefined)
    throw new Error('--write is for the comparison with the peers, not --against')
  return {
    quick,
    only: parts.filter(part => only.includes(part)),
    rounds: rounds ?? (quick ? 2 : 5),
    comparison: { rows, rounds: rounds ?? (quick ? 5 : 11), keys, scale, against, modules, write },
    sweep: {
      suites: sweeps ? selectSuites(cases ?? ['all']) : [],
      sizes: chosenSizes ?? ['small', 'large'],
      rounds: rounds ?? (quick ? 3 : 5),
      quick,
      against,
      profile,
    },
    turn: hasTurn ? { rounds: rounds ?? 3, against, profile } : null,
    url: {
      rows: urlRows.filter(row => hasUrl && (urlWords ?? ['all']).some(word => isUrlRowCalled(row, word))),
      rounds: rounds ?? (quick ? 5 : 8),
      seconds: scale,
      against,
    },
  }
}
