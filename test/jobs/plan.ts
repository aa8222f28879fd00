/*
 * A sequence of jobs and faults. A seed makes one, and a line of words describes it:
 * "names renamed rotate:interrupted crash-sentinels failover+replace:dry-run".
 */
import { SeededRandom } from '../simulation/world/random.ts'
import { FAULTS, type FaultName } from './faults.ts'
import { jobsOf } from './manual/jobs.ts'
import { MANNERS, type Manner } from './operator.ts'

export interface Variant {
  /** Whether hosts go by names, or by addresses. */
  readonly names: boolean
  readonly tls: boolean
  /** 0 with sentinels. */
  readonly shards: number
  /** The commands that the servers lack. */
  readonly renamed: readonly string[]
  /** A save takes long enough for timers and messages to fall into it. */
  readonly slowDisks: boolean
}

/** The jobs of one step follow each other without a pause. */
export type Step =
  { readonly jobs: readonly string[]; readonly manner: Manner } | { readonly fault: FaultName }

export interface Plan {
  readonly seed: number
  readonly words: string
  readonly variant: Variant
  readonly steps: readonly Step[]
}

const VARIANTS = ['names', 'tls', 'shards', 'renamed', 'no-config', 'slow-disks']
const DANGEROUS = ['FLUSHALL', 'FLUSHDB', 'KEYS', 'DEBUG', 'SHUTDOWN', 'MONITOR', 'SAVE', 'BGSAVE', 'SWAPDB']
const NAMES = namesOf([])
const LENGTH = 10

/** So many sequences have every ordered pair of jobs. */
export const LAP = Math.ceil(NAMES.length ** 2 / LENGTH)

function variantOf(words: readonly string[]): Variant {
  const has = (word: string): boolean => words.includes(word)
  const renamed = [...(has('renamed') ? DANGEROUS : []), ...(has('no-config') ? ['CONFIG'] : [])]
  const shards = has('shards') ? 2 : 0
  return { names: has('names'), tls: has('tls'), shards, renamed, slowDisks: has('slow-disks') }
}

function namesOf(variants: readonly string[]): string[] {
  return Object.keys(jobsOf(variantOf(variants)))
}

/** @throws if a word means nothing */
export function planFrom(seed: number, words: string): Plan {
  const all = words.match(/\S+/g) ?? []
  const steps = all.filter(word => !VARIANTS.includes(word)).map(word => stepFrom(word, namesOf(all)))
  return { seed, words, variant: variantOf(all), steps }
}

function stepFrom(word: string, known: readonly string[]): Step {
  if (Object.hasOwn(FAULTS, word)) return { fault: word as FaultName }
  const [names, manner = 'plain'] = word.split(/:(.*)/) as [string, Manner?]
  const jobs = names.split('+')
  if (jobs.every(job => known.includes(job)) && MANNERS.includes(manner)) return { jobs, manner }
  throw new Error(
    `STEPS has no '${word}'. Variants: ${VARIANTS.join(' ')}. Faults: ${Object.keys(FAULTS).join(' ')}. ` +
      `Jobs of this variant: ${known.join(' ')}. After a job and a colon: ${MANNERS.join(' ')}.`,
  )
}

function someVariants(random: SeededRandom): string[] {
  return ['names', 'renamed'].filter(() => random.chance(0.35))
}

function planAround(
  seed: number,
  random: SeededRandom,
  variants: readonly string[],
  jobs: readonly string[],
): Plan {
  const faults = Object.keys(FAULTS).filter(name => !variants.includes('shards') || !/sentinels/.test(name))
  const words = jobs.flatMap(job => [
    `${job}:${random.pick(MANNERS)}`.replace(':plain', ''),
    ...(random.chance(0.3) ? [random.pick(faults)] : []),
  ])
  return planFrom(seed, [...variants, ...words].join(' '))
}

/** Every fifth has shards, and every seventh lacks CONFIG. */
export function sequenceOf(seed: number, tls = false): Plan {
  const random = new SeededRandom(~seed)
  const fixed = Object.entries({ tls, shards: seed % 5 === 0, 'no-config': seed % 7 === 0 })
  const variants = [...someVariants(random), ...fixed.filter(([, isSo]) => isSo).map(([name]) => name)]
  const names = namesOf(variants)
  const step = (): string => random.pick(names) + (random.chance(0.1) ? `+${random.pick(names)}` : '')
  return planAround(seed, random, variants, Array.from({ length: LENGTH }, step))
}

/** The seeds from 1 to `LAP` share one tour, and each further lap has another. */
export function pairsOf(seed: number): Plan {
  const lap = Math.floor((seed - 1) / LAP)
  const start = (seed - 1 - lap * LAP) * LENGTH
  const jobs = tourOf(new SeededRandom(lap)).slice(start, start + LENGTH + 1)
  const random = new SeededRandom(~seed)
  return planAround(seed, random, someVariants(random), jobs)
}

/** Each job follows each job once: an Eulerian circuit, by Hierholzer's algorithm. */
function tourOf(random: SeededRandom): string[] {
  const unused = new Map(NAMES.map(name => [name, [...NAMES]]))
  const tour: string[] = []
  for (const path = [NAMES[0]]; path.length > 0;) {
    const next = unused.get(path.at(-1))
    if (next.length === 0) tour.push(path.pop())
    else path.push(...next.splice(random.below(next.length), 1))
  }
  return tour
}
