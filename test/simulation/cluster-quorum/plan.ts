/* What a seed stands for in a cluster with quorum writes. Slots move in every run. */

import { type ClusterSetup, recordedIn } from '../cluster/shards.ts'
import type { DiskPlan } from '../disks/plan.ts'
import type { DocumentPlan } from '../documents/workload.ts'
import { type Mode, varied } from '../quorum/deployment.ts'
import type { Fault } from '../scenarios/plan.ts'
import { QUORUM_STRAINS, type Strain, strained } from '../scenarios/strains.ts'
import { SeededRandom } from '../world/random.ts'
import { SHARD_FAULTS, type ShardFaultKind } from './faults.ts'

export interface ShardPlan extends DocumentPlan, DiskPlan {
  /** The names of the three lists, if not the usual ones. The slot of the last moves key by key. */
  readonly lists?: string[] | undefined
  readonly seed: number
  readonly setup: ClusterSetup
  /** Kept apart from the other directives, which shrinking may leave out. */
  readonly shardMode: Mode
  readonly faults: readonly Fault<ShardFaultKind | Strain>[]
}

const FAULTS_END_MS = 2500
const DURATIONS_MS = [5, 50, 300, 800, 1500, 2500]
const MOVES: ShardFaultKind[] = ['migration', 'struck migration', 'struck migration', 'moved keys']
const KINDS = [...Object.keys(SHARD_FAULTS), 'struck leader', 'struck leader', 'election'] as ShardFaultKind[]

/** A run has each of these with a probability of one in four. */
const OPTIONS = [
  'appendfsync always',
  'cluster-fast-failover no',
  'cluster-require-full-coverage no',
  'repl-backlog-size 1',
  'shutdown-on-sigterm failover',
]

export function shardPlanOf(seed: number): ShardPlan {
  const random = new SeededRandom(~seed)
  // With two shards the bus nominates nobody.
  const shards = random.pick([2, 3, 3])
  const directives = [
    'repl-timeout 4',
    'repl-ping-replica-period 1',
    `quorum-lease ${random.pick([300, 500, 1000])}`,
    `quorum-timeout ${random.pick([300, 1000])}`,
    ...OPTIONS.filter(() => random.chance(0.25)),
    ...recordedIn(seed),
  ]
  const setup = {
    shards,
    servers: 3 * shards,
    nodeTimeoutMs: random.pick([500, 1000, 1000, 3000]),
    directives,
  }
  const kinds = [
    ...Array.from({ length: random.between(1, 4) }, () => random.pick(KINDS)),
    ...Array.from({ length: 2 }, () => random.pick(MOVES)),
  ]
  const faults: Fault<ShardFaultKind>[] = []
  for (let atMs = 50; atMs < FAULTS_END_MS; atMs += random.between(0, random.pick([10, 100, 600, 1200]))) {
    faults.push({ atMs, kind: random.pick(kinds), ms: random.pick(DURATIONS_MS), dice: random.below(10_000) })
  }
  const shardMode = varied(random.pick(['receipt', 'fsync'] as const), seed)
  return { seed, setup, shardMode, faults: strained<ShardFaultKind | Strain>(seed, faults, QUORUM_STRAINS) }
}
