/* What a seed stands for in the runs with damaged files, under sentinels or in one shard of a cluster. */
import { FILE_HARMS, type Harm } from '../../support/harms.ts'
import { type ClusterSetup, recordedIn } from '../cluster/shards.ts'
import type { DocumentPlan } from '../documents/workload.ts'
import type { Mode } from '../quorum/deployment.ts'
import type { Fault, Setup } from '../scenarios/plan.ts'
import { SeededRandom } from '../world/random.ts'
import { ACCIDENTS, DAMAGES, type DamageFaultKind } from './faults.ts'

/** Whose files are harmed: nobody's, one member's, those of several, or all of one member's at once. */
export const EXTENTS = ['none', 'one', 'several', 'rollback'] as const
export type Extent = (typeof EXTENTS)[number]

export interface DamageFault extends Fault<DamageFaultKind> {
  readonly harm?: Harm
}

export interface DamagePlan extends DocumentPlan {
  readonly seed: number
  readonly setup: Setup | ClusterSetup
  readonly damage: {
    readonly mode: Mode | 'no'
    readonly extent: Extent
    /** Which of the three members has the bad disk; 0 begins as the primary. */
    readonly victim: number
  }
  readonly faults: readonly DamageFault[]
}

const FAULTS_END_MS = 1500
const DURATIONS_MS = [5, 50, 200, 500, 900]
const USUAL_EXTENTS: Extent[] = [...EXTENTS, ...Array<Extent>(6).fill('one')]
/** Those that can leave a file well formed are drawn more often. */
const HARMS: Harm[] = [...FILE_HARMS, 'flipped-bit', 'flipped-bit', 'lost-tail']

/** A run has each of these with a probability of one in four. */
const OPTIONS = [
  'aof-use-rdb-preamble no',
  'aof-timestamp-enabled yes',
  'auto-aof-rewrite-min-size 1kb',
  'repl-diskless-load swapdb',
  'repl-ping-replica-period 1',
  'save 1 1',
]

/** `DAMAGE` in the environment sets the extent, and leaves the rest of the plan as it is. */
export function damagePlanOf(seed: number, deployment: 'sentinels' | 'cluster'): DamagePlan {
  const random = new SeededRandom(~seed)
  const mode = random.pick(['receipt', 'receipt', 'fsync', 'fsync', 'no'] as const)
  const drawn = random.pick(USUAL_EXTENTS)
  const extent = EXTENTS.find(each => each === process.env.DAMAGE) ?? drawn
  const directives = [
    `appendfsync ${random.pick(['everysec', 'everysec', 'always', 'no'])}`,
    ...(random.chance(0.7) ? ['repl-backlog-size 1'] : []),
    `scrub-interval ${seed % 2}`,
    ...OPTIONS.filter(() => random.chance(0.25)),
  ]
  // Without a sync set, only a majority of three primaries can replace one.
  const shards = mode === 'no' || random.chance(0.25) ? 3 : 2
  const setup =
    deployment === 'cluster'
      ? { shards, servers: 3 * shards, nodeTimeoutMs: 1000, directives: [...directives, ...recordedIn(seed)] }
      : {
          servers: 3,
          sentinels: 3,
          downAfterMs: 400,
          failoverTimeoutMs: 1000,
          directives,
          lastNeverPromoted: false,
        }
  return { seed, setup, damage: { mode, extent, victim: random.below(3) }, faults: faultsOf(random, extent) }
}

function faultsOf(random: SeededRandom, extent: Extent): DamageFault[] {
  const times: number[] = []
  for (let atMs = 20; atMs < FAULTS_END_MS; atMs += random.between(0, random.pick([10, 100, 1000, 1500])))
    times.push(atMs)
  const surely = random.below(times.length)
  return times.map((atMs, at) => {
    const isDamage = at === surely || random.chance(0.25)
    const kind = random.pick(Object.keys(isDamage ? DAMAGES : ACCIDENTS)) as DamageFaultKind
    const fault = { atMs, kind, ms: random.pick(DURATIONS_MS), dice: random.below(10_000) }
    const harm = random.pick(HARMS)
    return isDamage && extent !== 'none' ? { ...fault, harm: extent === 'rollback' ? extent : harm } : fault
  })
}
