/* What a seed stands for in cluster mode: the shape of a cluster, and the faults that happen to it. */
import type { DocumentPlan } from '../documents/workload.ts'
import type { Fault } from '../scenarios/plan.ts'
import { type Strain, strained } from '../scenarios/strains.ts'
import { SeededRandom } from '../world/random.ts'
import { type ClusterFaultKind, RUN_FAULTS } from './run-faults.ts'
import { type ClusterSetup, recordedIn } from './shards.ts'

export interface ClusterPlan extends DocumentPlan {
  readonly cluster: true
  readonly seed: number
  readonly setup: ClusterSetup
  readonly faults: readonly Fault<ClusterFaultKind | Strain>[]
}

const FAULTS_END_MS = 2000
const DURATIONS_MS = [5, 50, 300, 900, 1800]

const MIGRATIONS: readonly ClusterFaultKind[] = ['migration', 'migration with a failover', 'moved keys']
const PLANNED: readonly ClusterFaultKind[] = [...MIGRATIONS, 'failover', 'clock jump', 'save', 'full sync']

/** They are drawn like strains. */
const HARMLESS = ['reshard', 'memory limit', 'eviction', 'scripts'] as const

/** Until the first such fault, no acknowledged write may be lost but by eviction. */
export function isAccident(kind: ClusterFaultKind | Strain): boolean {
  return ![...PLANNED, ...HARMLESS, 'users', 'replace node'].some(each => each === kind)
}

const SHAPES: readonly Pick<ClusterSetup, 'shards' | 'servers' | 'spares'>[] = [
  { shards: 3, servers: 4 },
  { shards: 3, servers: 5 },
  { shards: 3, servers: 5 },
  { shards: 3, servers: 6 },
  { shards: 3, servers: 7 },
  { shards: 2, servers: 5, spares: 2 },
  { shards: 3, servers: 5, spares: 1 },
  { shards: 4, servers: 6 },
]

const PERSISTENCE = [
  ['appendonly yes', 'appendfsync always', 'save ""'],
  ['appendonly yes', 'save ""'],
  ['save 1 1'],
  ['save ""'],
]

/** A run has each of these with a probability of one in four. */
const OPTIONS = [
  'cluster-fast-failover no',
  'cluster-replica-validity-factor 0',
  'cluster-require-full-coverage no',
  'cluster-allow-replica-migration no',
  'cluster-secret 0123456789abcdef',
  'shutdown-on-sigterm failover',
]

/** Half of the nodes are replicas. One primary is killed, and returns; some slots move. */
export function largeClusterPlanOf(seed: number, servers: number): ClusterPlan {
  const setup = { shards: Math.ceil(servers / 2), servers, nodeTimeoutMs: 15_000, directives: ['save ""'] }
  const faults: Fault<ClusterFaultKind>[] = [
    { atMs: 0, kind: 'killed primary', ms: 1000, dice: seed },
    { atMs: 300, kind: 'migration', ms: 5, dice: seed + 1 },
  ]
  return { cluster: true, seed, setup, faults }
}

export function clusterPlanOf(seed: number): ClusterPlan {
  const random = new SeededRandom(~seed)
  const directives = [
    ...random.pick(PERSISTENCE),
    ...OPTIONS.filter(() => random.chance(0.25)),
    ...recordedIn(seed),
  ]
  const nodeTimeoutMs = random.pick([600, 1000, 2000])
  const setup = { ...random.pick(SHAPES), nodeTimeoutMs, hasNames: random.chance(0.5), directives }
  const isPlanned = random.chance(0.2)
  const all = isPlanned
    ? PLANNED
    : (Object.keys(RUN_FAULTS) as ClusterFaultKind[]).filter(kind => kind !== 'reshard')
  // A few kinds that meet often find more than all of them rarely.
  const kinds = Array.from({ length: random.between(1, 4) }, () => random.pick(all))
  const moves = isPlanned
    ? MIGRATIONS
    : [...MIGRATIONS, 'struck migration' as const, 'struck migration' as const]
  const faults: Fault<ClusterFaultKind>[] = []
  for (let atMs = 0; atMs < FAULTS_END_MS; atMs += random.between(0, random.pick([5, 30, 600, 1500]))) {
    const kind = random.pick(faults.length === 0 || random.chance(0.3) ? moves : kinds)
    faults.push({ atMs, kind, ms: random.pick(DURATIONS_MS), dice: random.below(10_000) })
  }
  const strains = isPlanned ? HARMLESS : [...HARMLESS, 'large values' as const]
  return { cluster: true, seed, setup, faults: strained<ClusterFaultKind | Strain>(seed, faults, strains) }
}
