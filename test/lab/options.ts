// The lab's command line, which `make lab` fills from its variables.
import { parseArgs } from 'node:util'
import { type Plan as JobPlan, planFrom, sequenceOf } from '../jobs/plan.ts'
import { FILE_HARMS, type Harm } from '../support/harms.ts'
import { type ShapeName, shapes } from './buffers/shapes.ts'
import type { Plan } from './campaign.ts'
import { libraries } from './clients/client.ts'
import { deployments } from './deployment.ts'
import { type FaultName, faultNames, faults } from './faults.ts'
import { defaultCommandMs } from './long-commands.ts'
import { type SystemName, systems } from './systems.ts'

const parts = [
  'faults',
  'recovery',
  'search',
  'import',
  'proxy',
  'damage',
  'damage-up',
  'soak',
  'power',
  'sites',
  'buffers',
  'jobs',
  'defaults',
] as const

export interface Options extends Omit<Plan, 'directory'> {
  part: (typeof parts)[number]
  /** The data of the parts `recovery`, `sites`, `damage` and `damage-up`; the maxmemory of `buffers`. */
  megabytes: number
  /** The data of the part `search`. */
  vectors: number
  /** The kinds of damage. */
  harms: (Harm | 'none')[]
  /** The loads of the part `buffers`. */
  shapeNames: ShapeName[]
  /** Rounds of the throughput comparison, of damage, or switches of sites. */
  rounds: number
  /** Kills of a cluster's primary, for each system. */
  kills: number
  /** The length of the soak. */
  minutes: number
  /** From one of its faults to the next; 0 for none. */
  faultSeconds: number
  /** The steps a second of its applications. */
  rate: number
  /** How much of one processor its appliance may use; 0 for no limit. */
  cpuPercent: number
  /** The sequences of the part `jobs`. */
  plans: JobPlan[]
  /** Where logs and journals are kept; without it they are kept only after a complaint. */
  logs: string | undefined
}

function integer(variable: string, text: string, least: number, most: number): number {
  if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text)
  throw new Error(`${variable} needs a whole number from ${least} to ${most}, not '${text}'.`)
}

function oneOf<Name extends string>(variable: string, word: string, names: readonly Name[]): Name {
  if (names.includes(word as Name)) return word as Name
  throw new Error(
    `${variable} has no '${word}'. ${names.length > 0 ? `Choose from: ${names.join(' ')}` : 'This part takes none'}.`,
  )
}

/** All names, if the text has none. */
function words(text: string | undefined, names: readonly string[]): readonly string[] {
  return text?.match(/[^\s,]+/g) ?? names
}

const systemNames = Object.keys(systems) as SystemName[]
const shapeNames = Object.keys(shapes) as ShapeName[]

/** What a part takes, and its kinds of faults by default. */
function choicesOf(part: Options['part'], isCluster: boolean) {
  if (part === 'damage' || part === 'defaults')
    return { systems: ['quorum'], deployments, kinds: [], usualKinds: [] } as const
  if (['damage-up', 'soak', 'sites', 'jobs', 'power'].includes(part))
    return { systems: ['quorum'], deployments: ['sentinels'], kinds: [], usualKinds: [] } as const
  if (part === 'buffers') {
    // A cluster's URL refuses MONITOR.
    const leftOut = isCluster ? ['unread-monitor'] : ['many-values', 'spanning-reply']
    const usualKinds = shapeNames.filter(name => !leftOut.includes(name))
    const compared: readonly SystemName[] = isCluster ? ['quorum'] : systemNames
    return { systems: compared, deployments, kinds: [], usualKinds } as const
  }
  if (part !== 'proxy')
    return { systems: systemNames, deployments, kinds: faultNames, usualKinds: faultNames }
  return {
    systems: ['quorum'],
    deployments,
    kinds: Object.keys(faults) as FaultName[],
    usualKinds: isCluster ? Object.keys(faults) : ['kill', 'freeze', 'partition', 'handover'],
  } as const
}

interface DamagePart {
  harms: Harm[]
  megabytes: string
  rounds: string
}

/** Their defaults. A plain `holdfast up` has no library that could fail its reads. */
const damageParts: Partial<Record<Options['part'], DamagePart>> = {
  damage: { harms: [...FILE_HARMS, 'rollback'], megabytes: '2', rounds: '28' },
  'damage-up': { harms: FILE_HARMS.filter(harm => harm !== 'failing-reads'), megabytes: '1000', rounds: '6' },
}

/** Every other sequence has TLS. */
function jobPlans(seeds: string, steps: string | undefined): JobPlan[] {
  const [from, to = from] = seeds.split(/-(.*)/)
  const first = integer('SEEDS', from, 0, 999_999_999)
  const length = integer('SEEDS', to, first, first + 10_000) - first + 1
  return Array.from({ length }, (_, at) => first + at).map(seed =>
    steps ? planFrom(seed, steps) : sequenceOf(seed, seed % 2 === 1),
  )
}

/** An empty value stands for the default, as make passes a variable that is not set. */
export function parseOptions(args: string[]): Options {
  const names = [
    'part',
    'megabytes',
    'vectors',
    'systems',
    'faults',
    'kinds',
    'deployment',
    'down-after',
    'command-ms',
    'appendfsync',
    'libraries',
    'jobs',
    'rounds',
    'kills',
    'minutes',
    'fault-seconds',
    'rate',
    'cpu-percent',
    'seeds',
    'steps',
    'logs',
  ]
  const options = Object.fromEntries(names.map(name => [name, { type: 'string' as const }]))
  const given = parseArgs({ args, options }).values
  const part = oneOf('PART', given.part || 'faults', parts)
  const choices = choicesOf(part, given.deployment === 'cluster')
  const damage = damageParts[part]
  const kinds = words(given.kinds, damage?.harms ?? choices.usualKinds)
  const each = integer('FAULTS', given.faults || `${2 * faultNames.length}`, 0, 100_000)
  const counts = words(given.systems, choices.systems).map(word => {
    const [name = '', count] = word.split(/:(.*)/)
    const number = count === undefined ? each : integer(`SYSTEMS (${name})`, count, 0, 100_000)
    return [oneOf('SYSTEMS', name, choices.systems), number] as const
  })
  return {
    part,
    megabytes: integer(
      'MEGABYTES',
      given.megabytes ||
        damage?.megabytes ||
        ({ buffers: '64', import: '200', sites: '1000' }[part] ?? '2000'),
      2,
      200_000,
    ),
    vectors: integer('VECTORS', given.vectors || '30000', 10, 10_000_000),
    counts: new Map(counts),
    harms: damage ? kinds.map(word => oneOf('KINDS', word, [...damage.harms, 'none'])) : [],
    shapeNames: part === 'buffers' ? kinds.map(word => oneOf('KINDS', word, shapeNames)) : [],
    kinds: damage || part === 'buffers' ? [] : kinds.map(word => oneOf('KINDS', word, choices.kinds)),
    downAfterMs: integer('DOWN_AFTER', given['down-after'] || '1000', 100, 30_000),
    deployment: oneOf('DEPLOYMENT', given.deployment || 'sentinels', choices.deployments),
    commandMs: integer('COMMAND_MS', given['command-ms'] || `${defaultCommandMs}`, 100, 20_000),
    directives: [
      'appendonly yes',
      'save ""',
      // As in `holdfast up`.
      'busy-reply-threshold 25000',
      'tcp-backlog 4096',
      `appendfsync ${oneOf('APPENDFSYNC', given.appendfsync || 'everysec', ['everysec', 'always'])}`,
    ],
    libraries: words(given.libraries, libraries).map(word => oneOf('LIBRARIES', word, libraries)),
    jobs: integer('JOBS', given.jobs || '2', 1, 64),
    rounds: integer(
      'ROUNDS',
      given.rounds ||
        damage?.rounds ||
        (part === 'sites' || part === 'power' ? '20' : part === 'defaults' ? '1' : '5'),
      0,
      1000,
    ),
    kills: integer('KILLS', given.kills || '9', 0, 1000),
    minutes: integer('MINUTES', given.minutes || '60', 1, 2880),
    faultSeconds: integer('FAULT_SECONDS', given['fault-seconds'] || '60', 0, 3600),
    rate: integer('RATE', given.rate || '50', 10, 10_000),
    cpuPercent: integer('CPU_PERCENT', given['cpu-percent'] || '0', 0, 6400),
    plans: part === 'jobs' ? jobPlans(given.seeds || (given.steps ? '1' : '1-20'), given.steps) : [],
    logs: given.logs || undefined,
  }
}
