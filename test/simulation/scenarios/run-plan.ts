/* The families of plans, and how a plan of any of them is run. */
import { ClusterRun } from '../cluster/cluster-run.ts'
import { type ClusterPlan, clusterPlanOf } from '../cluster/plan.ts'
import { type QuorumPlan, quorumPlanOf } from '../quorum/plan.ts'
import { QuorumRun } from '../quorum/quorum-run.ts'
import { AsyncRun } from './async-run.ts'
import { type Plan, planOf } from './plan.ts'
import type { Hooks, Outcome } from './run.ts'

export type AnyPlan = Plan | QuorumPlan | ClusterPlan

/** By the `MODE` of `make sim`. */
export const FAMILIES = new Map<string, (seed: number) => AnyPlan>([
  ['async', planOf],
  ['quorum', quorumPlanOf],
  ['cluster', clusterPlanOf],
])

export function runPlan(plan: AnyPlan, hooks: Hooks = {}): Outcome {
  if ('cluster' in plan) return new ClusterRun(plan, hooks).outcome()
  return ('quorum' in plan ? new QuorumRun(plan, hooks) : new AsyncRun(plan, hooks)).outcome()
}
