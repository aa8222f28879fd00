/* What a seed stands for in the family of quorum runs. They are short and dense, because many have to run. */
import type { DiskPlan } from '../disks/plan.ts'
import type { DocumentPlan } from '../documents/workload.ts'
import type { ProxyPlan } from '../proxy/proxies.ts'
import { FAULTS } from '../scenarios/faults.ts'
import type { Fault, Setup } from '../scenarios/plan.ts'
import { QUORUM_STRAINS, type Strain, strained } from '../scenarios/strains.ts'
import { SeededRandom } from '../world/random.ts'
import { type QuorumSetup, varied } from './deployment.ts'
import { QUORUM_FAULTS, type QuorumFaultKind } from './faults.ts'

export interface QuorumPlan extends DocumentPlan, DiskPlan, ProxyPlan {
  readonly seed: number
  readonly setup: Setup
  readonly quorum: QuorumSetup
  readonly faults: readonly Fault<QuorumFaultKind | Strain>[]
}

const FAULTS_END_MS = 1500
const DURATIONS_MS = [5, 50, 200, 500, 900]

const WITH_AOF = [
  ['appendonly yes', 'appendfsync everysec', 'save ""'],
  ['appendonly yes', 'appendfsync everysec', 'save 1 1'],
  ['appendonly yes', 'appendfsync always', 'save ""'],
  ['appendonly yes', 'appendfsync no', 'save ""'],
]
const WITHOUT_AOF = [
  ['appendonly no', 'save 1 1'],
  ['appendonly no', 'save ""'],
]

/** A run has each of these with a probability of one in four. */
const OPTIONS = [
  'aof-use-rdb-preamble no',
  'auto-aof-rewrite-min-size 1kb',
  'quorum-after-power-loss wait',
  'repl-backlog-size 1',
  'repl-diskless-load swapdb',
  'repl-ping-replica-period 1',
  'shutdown-on-sigterm failover',
]

/** `holdfast members` adds and removes the servers. The faults that move the primary are drawn more often. */
const KINDS = [
  ...Object.keys(FAULTS),
  ...Object.keys(QUORUM_FAULTS),
  ...['add', 'remove'],
  ...['kill', 'power loss', 'pause', 'partition', 'partition', 'election', 'election', 'usurper'],
] as QuorumFaultKind[]

export function quorumPlanOf(seed: number): QuorumPlan {
  const random = new SeededRandom(~seed)
  const mode = random.pick(['receipt', 'fsync'] as const)
  const persistence = random.pick(mode === 'fsync' ? WITH_AOF : [...WITH_AOF, ...WITHOUT_AOF])
  const setup = {
    servers: random.pick([3, 3, 3, 3, 4, 5]),
    sentinels: 3,
    downAfterMs: random.pick([200, 200, 400]),
    failoverTimeoutMs: 1000,
    directives: [...persistence, ...OPTIONS.filter(() => random.chance(0.25))],
    lastNeverPromoted: false,
  }
  const hasZones = mode === 'receipt' && seed % 4 === 0 && persistence.includes('appendonly yes')
  const quorum = {
    mode: hasZones ? 'durable' : varied(mode, seed),
    hasZones,
    late: random.chance(0.15),
    leaseMs: random.pick([200, 300, 500]),
    timeoutMs: random.pick([200, 600]),
    priorities: prioritiesOf(setup.servers, random),
  }
  const faults = strained<QuorumFaultKind | Strain>(seed, faultsOf(random), QUORUM_STRAINS)
  const isAmbushed = quorum.late && random.chance(0.5)
  return { seed, setup, quorum: isAmbushed ? { ...quorum, ambush: random.below(10_000) } : quorum, faults }
}

/** The same clients and faults without quorum writes. */
export function asynchronous(plan: QuorumPlan): QuorumPlan {
  return { ...plan, quorum: { ...plan.quorum, mode: 'no', late: false } }
}

/** Fewer than half have 0, and the first primary has not. */
function prioritiesOf(servers: number, random: SeededRandom): number[] {
  const priorities = Array.from({ length: servers }, () => random.pick([100, 100, 10]))
  for (let n = 1; n < servers / 2; n++)
    if (random.chance(0.25)) priorities[random.between(1, servers - 1)] = 0
  return priorities
}

function faultsOf(random: SeededRandom): Fault<QuorumFaultKind>[] {
  const kinds = Array.from({ length: random.between(3, 6) }, () => random.pick(KINDS))
  const faults: Fault<QuorumFaultKind>[] = []
  for (let atMs = random.between(20, 100); atMs < FAULTS_END_MS;) {
    const kind = random.pick(kinds)
    faults.push({ atMs, kind, ms: random.pick(DURATIONS_MS), dice: random.below(10_000) })
    atMs += random.between(0, random.pick([10, 100, 600, 1000]))
  }
  return faults
}
