/* What a seed stands for with proxies before shards: that of `cluster-quorum`, and faults of the proxies. */

import { type ShardPlan, shardPlanOf } from '../cluster-quorum/plan.ts'
import type { ProxyPlan } from '../proxy/proxies.ts'
import { strained } from '../scenarios/strains.ts'
import { SeededRandom } from '../world/random.ts'

export interface RoutedPlan extends ShardPlan, ProxyPlan {
  readonly routed: {
    /** `cross-shard-writes` and `pipeline-order`. */
    readonly spans: boolean
    readonly order: 'connection' | 'release' | 'slot'
    /** After the faults a shard is added, gets slots, and is removed, while primaries fail. */
    readonly grows: boolean
    /** Some scripts and transactions publish at other shards than that of slot 0. */
    readonly crosses: boolean
  }
}

export function routedPlanOf(seed: number): RoutedPlan {
  const random = new SeededRandom(seed ^ 0x51075000)
  const plan = shardPlanOf(seed)
  const order = random.chance(0.25) ? 'slot' : seed % 3 === 0 ? 'release' : 'connection'
  return {
    ...plan,
    faults: strained(random.below(2 ** 31), plan.faults, ['proxy crash', 'proxy crash', 'long commands']),
    // The mode `cluster-quorum` restores them.
    backups: undefined,
    // The databases with these numbers share the slots of the lists, and so move with them.
    lists: seed % 5 < 2 ? ['3', '2', '4'] : undefined,
    routed: { spans: random.chance(0.4), order, grows: random.chance(0.25), crosses: random.chance(0.25) },
  }
}
