/* What a seed stands for in the family of two sites. The operator's commands are among its faults. */
import type { DocumentPlan } from '../documents/workload.ts'
import { type Mode, varied } from '../quorum/deployment.ts'
import type { Fault, Setup } from '../scenarios/plan.ts'
import { SeededRandom } from '../world/random.ts'
import { ABSENCES, type AbsenceKind } from './absence.ts'
import { ACCIDENTS, type SiteFaultKind } from './faults.ts'

type Kind = SiteFaultKind | AbsenceKind | 'memory limit'

export interface SitesPlan extends DocumentPlan {
  readonly seed: number
  /** Of each site. */
  readonly setup: Setup
  readonly sites: {
    readonly mode: Mode
    /** One way. */
    readonly distanceMs: number
    /** The site in which any number of servers may lose data. In the other at most one does. */
    readonly fragile: 'east' | 'west'
    /** Whether a node with a wrong password is refused. */
    readonly hasLogins?: boolean
  }
  /** An absence begins when the sites have healed from all other faults. */
  readonly faults: readonly Fault<Kind>[]
}

const DURATIONS_MS = [5, 50, 200, 500, 900]
/** A run has each of these with a probability of one in five. */
const OPTIONS = [
  'appendfsync always',
  'auto-aof-rewrite-min-size 8kb',
  'repl-backlog-size 1',
  'repl-diskless-load swapdb',
  'repl-ping-replica-period 1',
  'shutdown-on-sigterm failover',
]
const PLANNED: SiteFaultKind[] = ['switch', 'struck switch', 'struck switch']
const FORCED: SiteFaultKind[] = ['forced promotion', 'struck promotion', 'lost site', 'overruled switch']

export function sitesPlanOf(seed: number): SitesPlan {
  const random = new SeededRandom(~seed)
  const setup = {
    servers: random.chance(0.05) ? 4 : 3,
    sentinels: 3,
    downAfterMs: 400,
    directives: OPTIONS.filter(() => random.chance(0.2)),
    lastNeverPromoted: false,
  }
  const sites = {
    mode: varied(random.pick(['receipt', 'fsync'] as const), seed),
    distanceMs: random.pick([1, 5, 25]),
    fragile: random.pick(['east', 'west'] as const),
  }
  const faults = widened(faultsOf(random), new SeededRandom(seed ^ 0x517e0000))
  const hasLogins = faults.some(({ kind }) => kind === 'new password' || ABSENCES.includes(kind))
  return { seed, setup, sites: { ...sites, hasLogins }, faults }
}

function faultsOf(random: SeededRandom): Fault<SiteFaultKind>[] {
  const faults: Fault<SiteFaultKind>[] = []
  const add = (atMs: number, kind: SiteFaultKind): number =>
    faults.push({ atMs, kind, ms: random.pick(DURATIONS_MS), dice: random.below(10_000) })
  const orders = random.chance(0.5) ? PLANNED : [...PLANNED, ...FORCED, ...FORCED]
  if (random.chance(0.15)) add(0, 'struck pairing')
  for (let n = random.between(1, 3), atMs = 200; n > 0; n--, atMs += random.between(100, 900)) {
    const order = random.pick(orders)
    add(atMs, order)
    if (FORCED.includes(order) && random.chance(0.5)) add(atMs + random.between(50, 400), 'struck rejoining')
    for (let k = random.below(3); k > 0; k--) add(atMs + random.between(-200, 200), random.pick(ACCIDENTS))
  }
  return faults.sort((a, b) => a.atMs - b.atMs)
}

/** These have their own stream, so the other faults of a seed do not depend on them. */
function widened(base: readonly Fault<Kind>[], random: SeededRandom): Fault<Kind>[] {
  const faults = [...base]
  const add = (kind: Kind, durations = DURATIONS_MS): void => {
    const atMs = Math.max(0, random.pick(base).atMs + random.between(-150, 300))
    faults.push({ atMs, kind, ms: random.pick(durations), dice: random.below(10_000) })
  }
  for (const kind of ['detach', 'other members', 'new password', 'memory limit'] as const)
    if (random.chance(0.2)) add(kind)
  // A storm: the commands of the plan again, and accidents that outlast the timeouts of the greetings.
  const storm: Kind[] = [...ACCIDENTS, 'struck site', 'struck site', ...base.map(({ kind }) => kind)]
  for (let n = random.chance(0.3) ? random.between(3, 8) : 0; n > 0; n--)
    add(random.pick(storm), [...DURATIONS_MS, 2200, 3500])
  if (random.chance(0.35)) add(random.pick(['replaced site', ...ABSENCES]), [0])
  return faults.sort((a, b) => a.atMs - b.atMs)
}
