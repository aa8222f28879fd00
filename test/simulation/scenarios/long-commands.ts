/* Plans with long commands. Those are no fault, so a plan that has nothing else must not disturb anybody. */
import { Violation } from '../checkers/violation.ts'
import { type ShardPlan, shardPlanOf } from '../cluster-quorum/plan.ts'
import { type QuorumPlan, quorumPlanOf } from '../quorum/plan.ts'
import type { Machine } from '../world/machine.ts'
import { SeededRandom } from '../world/random.ts'
import type { Fault } from './plan.ts'
import { strained } from './strains.ts'

const KIND = 'long commands'
/** What servers and sentinels log when they suspect, elect, or give up on a request. */
const DISTURBANCE =
  /\+sdown|\+try-failover|state candidate|writes have stopped|voting for|elected as|not elected|Quorum: closed|failing|state changed: fail/

/** Drawn apart from the other strains, which stay as they are. */
export function withLongCommands<P extends QuorumPlan | ShardPlan>(plan: P): P {
  return { ...plan, faults: strained<string>(plan.seed ^ 0x10c0de, plan.faults, [KIND]) }
}

/** Nothing but long commands: with sentinels, and for every fourth seed in a cluster. */
export function busyPlanOf(seed: number): QuorumPlan | ShardPlan {
  const random = new SeededRandom(seed ^ 0xb5b5)
  const faults = Array.from({ length: random.between(1, 4) }, () => ({
    atMs: random.between(600, 3000),
    kind: KIND as typeof KIND,
    ms: random.pick([150, 700, 2000]),
    dice: random.below(10_000),
  })).sort((a, b) => a.atMs - b.atMs)
  // The first signal takes up to 200 ms, so shorter timeouts are not covered.
  if (seed % 4 !== 0) {
    const plan = quorumPlanOf(seed)
    const quorum = { ...plan.quorum, late: false, timeoutMs: 600 }
    return { ...plan, setup: { ...plan.setup, downAfterMs: 400 }, quorum, faults }
  }
  const plan = shardPlanOf(seed)
  const directives = [...plan.setup.directives, 'quorum-timeout 600', 'repl-timeout 60']
  return { ...plan, setup: { ...plan.setup, directives }, faults }
}

/** The first sign of a disturbance in these lines of a trace, or among the errors of these servers. */
export function disturbance(trace: readonly string[], servers: readonly Machine[]): string | null {
  const refusing = servers.find(({ node }) => node.quorum.admission.refused > 0)
  return trace.find(line => DISTURBANCE.test(line)) ?? (refusing ? `${refusing.host} says NOREPLICAS` : null)
}

export function checkCalm(
  faults: readonly Fault<string>[],
  trace: readonly string[],
  servers: readonly Machine[],
): Violation[] {
  if (faults.length === 0 || faults.some(({ kind }) => kind !== KIND)) return []
  const sign = disturbance(trace.slice(trace.findIndex(line => line.includes(`FAULT ${KIND}`))), servers)
  return sign === null ? [] : [new Violation('calm', `there is no fault, but: ${sign}`)]
}
