/* Slow and hung disks for the plans with quorum writes. They are drawn apart, so a seed keeps its other faults. */
import type { Fault } from '../scenarios/plan.ts'
import { SeededRandom } from '../world/random.ts'
import { TRIALS, type Trial } from './trial.ts'

export interface DiskPlan {
  /** It follows when the faults have healed. */
  readonly trial?: Trial | undefined
}

interface Base extends DiskPlan {
  readonly seed: number
  readonly setup: { readonly directives: readonly string[] }
  readonly faults: readonly Fault<string>[]
}

/** In proportion to the leases and timeouts of these plans. */
export const TRIAL_SYNC_MS = 80
const STALL_TIMEOUT = 'disk-stall-timeout 400'
const DURATIONS_MS = [300, 900, 2000]

export function withDisks<Plan extends Base>(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0xd15c0000)
  const added = ['hung disk', 'slow syncs']
    .filter(() => random.chance(0.2))
    .map(kind => {
      const atMs = Math.max(0, random.pick(plan.faults).atMs - random.below(random.pick([5, 600])))
      return { atMs, kind, ms: random.pick(DURATIONS_MS), dice: random.below(10_000) }
    })
  const trial = random.chance(0.25) ? random.pick(Object.keys(TRIALS) as Trial[]) : undefined
  if (added.length === 0 && trial === undefined) return plan
  return {
    ...plan,
    setup: { ...plan.setup, directives: [...plan.setup.directives, STALL_TIMEOUT] },
    faults: [...added, ...plan.faults].sort((a, b) => a.atMs - b.atMs),
    trial,
  }
}

/** In one plan of five, each key of a snapshot takes time, and each key or command of a load. */
export function withSlowFiles<Plan extends Base>(plan: Plan): Plan {
  const random = new SeededRandom(plan.seed ^ 0x510f0000)
  if (!random.chance(0.2)) return plan
  const delays = [
    `rdb-key-save-delay ${random.pick([10_000, 100_000])}`,
    `key-load-delay ${random.pick([500, 5000])}`,
  ]
  return { ...plan, setup: { ...plan.setup, directives: [...plan.setup.directives, ...delays] } }
}
