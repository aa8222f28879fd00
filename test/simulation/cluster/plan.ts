/* What a seed stands for in cluster mode: the shape of a cluster, and the faults that happen to it. */
import type { Fault } from '../scenarios/plan.ts'
import { SeededRandom } from '../world/random.ts'
import { CLUSTER_FAULTS, type ClusterFaultKind } from './faults.ts'
import type { ClusterSetup } from './shards.ts'

export interface ClusterPlan {
  readonly cluster: true
  readonly seed: number
  readonly setup: ClusterSetup
  readonly faults: readonly Fault<ClusterFaultKind>[]
}

const FAULTS_END_MS = 8000
const DURATIONS_MS = [5, 50, 300, 1500, 3000, 6000]

/** Under these alone, no acknowledged write may be lost. */
export const PLANNED: readonly ClusterFaultKind[] = ['failover', 'moved slot', 'clock jump']

const PERSISTENCE = [['appendonly yes', 'appendfsync always', 'save ""'], ['save 2 1'], ['save ""']]

/** A run has each of these with a probability of one in four. */
const OPTIONS = [
  'cluster-fast-failover no',
  'cluster-replica-validity-factor 0',
  'cluster-secret 0123456789abcdef',
  'shutdown-on-sigterm failover',
]

export function clusterPlanOf(seed: number): ClusterPlan {
  const random = new SeededRandom(~seed)
  const [shards, servers] = random.pick([
    [3, 6],
    [3, 6],
    [3, 8],
    [4, 7],
    [5, 7],
  ]) as [number, number]
  const directives = [...random.pick(PERSISTENCE), ...OPTIONS.filter(() => random.chance(0.25))]
  const setup = { shards, servers, nodeTimeoutMs: random.pick([1000, 1000, 2000, 5000]), directives }
  const all = random.chance(0.15) ? PLANNED : (Object.keys(CLUSTER_FAULTS) as ClusterFaultKind[])
  // A few kinds that meet often find more than all of them rarely.
  const kinds = Array.from({ length: random.between(2, 6) }, () => random.pick(all))
  const faults: Fault<ClusterFaultKind>[] = []
  for (let atMs = 0; atMs < FAULTS_END_MS; atMs += random.between(0, random.pick([10, 100, 1500, 3000]))) {
    faults.push({ atMs, kind: random.pick(kinds), ms: random.pick(DURATIONS_MS), dice: random.below(10_000) })
  }
  return { cluster: true, seed, setup, faults }
}
