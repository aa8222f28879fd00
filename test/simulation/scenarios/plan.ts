/*
 * What a seed stands for: an appliance, and the faults that happen to it. A plan is plain data, so that it
 * can be shrunk, printed, and kept as a test.
 */
import type { DocumentPlan } from '../documents/workload.ts'
import type { ProxyPlan } from '../proxy/proxies.ts'
import type { Written } from '../world/host.ts'
import { SeededRandom } from '../world/random.ts'
import { FAULTS, type FaultKind } from './faults.ts'
import { isStrain, type Strain, strained } from './strains.ts'

export interface Setup {
  readonly servers: number
  readonly sentinels: number
  readonly downAfterMs: number
  readonly failoverTimeoutMs?: number
  /** Lines of every server's configuration file. */
  readonly directives: readonly string[]
  readonly written?: Written
  /** The `deployment-id` of servers and sentinels. */
  readonly id?: string
  /** Whether the last server has `replica-priority 0`. */
  readonly lastNeverPromoted: boolean
}

export interface Fault<Kind extends string = FaultKind | Strain> {
  /** Counted from the moment at which the appliance is healthy. */
  readonly atMs: number
  readonly kind: Kind
  /** How long it lasts. */
  readonly ms: number
  /** Seeds the fault's own choices, such as its victims. */
  readonly dice: number
}

export interface Plan extends DocumentPlan, ProxyPlan {
  /** Seeds everything else: delays, and what the clients do. */
  readonly seed: number
  readonly setup: Setup
  readonly faults: readonly Fault[]
}

const FAULTS_END_MS = 6000
const DURATIONS_MS = [5, 50, 300, 800, 1500, 3000]

const PERSISTENCE = [
  ['appendonly yes', 'appendfsync everysec', 'save ""'],
  ['appendonly yes', 'appendfsync everysec', 'save 2 1'],
  ['appendonly yes', 'appendfsync always', 'save ""'],
  ['appendonly yes', 'appendfsync always', 'save 2 1'],
  ['appendonly yes', 'appendfsync no', 'save ""'],
  ['appendonly no', 'save 2 1'],
  ['appendonly no', 'save ""'],
]

/** A run has each of these with a probability of one in four. */
const OPTIONS = [
  'aof-use-rdb-preamble no',
  'aof-timestamp-enabled yes',
  'auto-aof-rewrite-min-size 2kb',
  'min-replicas-to-write 1',
  'repl-backlog-size 1',
  'repl-diskless-load swapdb',
  'repl-ping-replica-period 1',
  'repl-timeout 11',
  'shutdown-on-sigterm failover',
]

export function planOf(seed: number): Plan {
  const random = new SeededRandom(~seed)
  const setup = {
    servers: random.pick([2, 3, 3, 3, 4]),
    sentinels: random.pick([3, 3, 3, 3, 3, 5]),
    downAfterMs: random.pick([1000, 1000, 2000]),
    directives: [...random.pick(PERSISTENCE), ...OPTIONS.filter(() => random.chance(0.25))],
    lastNeverPromoted: false,
  }
  setup.lastNeverPromoted = setup.servers > 2 && random.chance(0.2)
  // Each run has only some kinds of faults: a few kinds that meet often find more than all of them rarely.
  const onlyPlanned = random.chance(0.2)
  const all = (Object.keys(FAULTS) as FaultKind[]).filter(kind => !onlyPlanned || FAULTS[kind].planned)
  const kinds = Array.from({ length: random.between(2, 6) }, () => random.pick(all))
  const faults: Fault[] = []
  for (let atMs = random.between(0, 500); atMs < FAULTS_END_MS;) {
    faults.push({ atMs, kind: random.pick(kinds), ms: random.pick(DURATIONS_MS), dice: random.below(10_000) })
    // Often the next fault falls into the midst of what the last one has set off.
    atMs += random.between(0, random.pick([10, 100, 1200, 2500]))
  }
  const strains: Strain[] = onlyPlanned ? ['scripts'] : ['memory limit', 'scripts', 'large values']
  return { seed, setup, faults: strained(seed, faults, strains) }
}

/** Whether it is more than what an operator does on purpose, so that writes may be lost from then on. */
export function isAccident({ kind }: Fault): boolean {
  return isStrain(kind)
    ? !['scripts', 'proxy crash', 'users'].includes(kind)
    : FAULTS[kind]?.planned === false
}
