/* The families of plans, and how a plan of any of them is run. */
import { type BackupPlan, backupHooks, backupPlanOf } from '../backup/backup-run.ts'
import { falseAlarmIn, HARMED } from '../checkers/alarms.ts'
import { ClusterRun } from '../cluster/cluster-run.ts'
import { type ClusterPlan, clusterPlanOf } from '../cluster/plan.ts'
import { type ShardPlan, shardPlanOf } from '../cluster-quorum/plan.ts'
import { ShardRun } from '../cluster-quorum/shard-run.ts'
import { DamageRun } from '../damage/damage-run.ts'
import { type DamagePlan, damagePlanOf } from '../damage/plan.ts'
import { withDisks, withSlowFiles } from '../disks/plan.ts'
import { slowDown, withDocuments } from '../documents/workload.ts'
import { MembersRun } from '../membership/members-run.ts'
import { type MembersPlan, membersPlanOf } from '../membership/plan.ts'
import { type QuorumPlan, quorumPlanOf } from '../quorum/plan.ts'
import { type RoutedPlan, routedPlanOf } from '../shard-proxy/plan.ts'
import { RoutedRun } from '../shard-proxy/routed-run.ts'
import { type SitesPlan, sitesPlanOf } from '../standby/plan.ts'
import { SitesRun } from '../standby/sites-run.ts'
import { likeUp } from '../up/plan.ts'
import { AsyncRun } from './async-run.ts'
import { busyPlanOf, withLongCommands } from './long-commands.ts'
import { type Plan, planOf } from './plan.ts'
import type { Hooks, Outcome } from './run.ts'
import { harmedDisks } from './strains.ts'

export type AnyPlan = (Plan | QuorumPlan | ClusterPlan | ShardPlan | DamagePlan | MembersPlan | SitesPlan) &
  Partial<Pick<BackupPlan, 'backups'> & Pick<RoutedPlan, 'routed'>> & {
    /** Its directives follow those that `holdfast up` writes, like those of `--set`. */
    readonly up?: true
  }

const withAll = (plan: QuorumPlan | ShardPlan) =>
  withSlowFiles(withDisks(withDocuments(withLongCommands(plan))))

const BARE: Record<string, (seed: number) => AnyPlan> = {
  async: seed => withDocuments(planOf(seed)),
  quorum: seed => withAll(quorumPlanOf(seed)),
  cluster: seed => withDocuments(clusterPlanOf(seed)),
  'cluster-quorum': seed => withAll(shardPlanOf(seed)),
  backup: backupPlanOf,
  busy: busyPlanOf,
  proxy: seed => ({ ...withAll(quorumPlanOf(seed)), proxies: true, timeouts: true }),
  'shard-proxy': seed => ({ ...routedPlanOf(seed), timeouts: true }),
  damage: seed => damagePlanOf(seed, 'sentinels'),
  'cluster-damage': seed => damagePlanOf(seed, 'cluster'),
  members: membersPlanOf,
  sites: sitesPlanOf,
}

/** By the `MODE` of `make sim`. */
export const FAMILIES = new Map(
  Object.entries(BARE).map(([mode, bare]) => [mode, (seed: number) => likeUp(bare(seed))]),
)

export async function runPlan(plan: AnyPlan, given: Hooks = {}): Promise<Outcome> {
  const backups = plan.backups && backupHooks(plan)
  const created: Hooks['created'] = (node, server) => {
    if (plan.documents === 'slow') slowDown(node)
    // The disk may have changed its host.
    if (harmedDisks.has(server.disk)) server.world.note('*', `${HARMED} ${server.host} earlier`)
    for (const hooks of [backups, given]) hooks?.created?.(node, server)
  }
  const outcome = await outcomeOf(plan.up ? await configured(plan) : plan, { ...backups, ...given, created })
  const alarm = falseAlarmIn(outcome.trace)
  return alarm === null ? outcome : { ...outcome, violation: alarm, broken: [alarm.rule, ...outcome.broken] }
}

/** Only such plans pay for loading the code of `up`. */
async function configured(plan: AnyPlan): Promise<AnyPlan> {
  const { writtenByUp } = await import('../up/configuration.ts')
  const mode = (plan.quorum ?? plan.damage ?? plan.sites)?.mode ?? plan.shardMode ?? 'no'
  return { ...plan, setup: { ...plan.setup, written: await writtenByUp(mode, plan.setup.shards ?? 0) } }
}

function outcomeOf(plan: AnyPlan, hooks: Hooks): Promise<Outcome> {
  if ('damage' in plan) return new DamageRun(plan, hooks).outcome()
  if ('sites' in plan) return new SitesRun(plan, hooks).outcome()
  if ('routed' in plan) return new RoutedRun(plan, hooks).outcome()
  if ('shardMode' in plan) return new ShardRun(plan, hooks).outcome()
  if ('cluster' in plan) return new ClusterRun(plan, hooks).outcome()
  return ('quorum' in plan ? new MembersRun(plan, hooks) : new AsyncRun(plan, hooks)).outcome()
}

/** Whether a run of one of the plans breaks one of the rules. Ends with the first that does. */
export async function breaks(
  plans: Iterable<AnyPlan>,
  rules: readonly string[],
  hooks?: Hooks,
): Promise<boolean> {
  for (const plan of plans) {
    if ((await runPlan(plan, hooks)).broken.some(rule => rules.includes(rule))) return true
  }
  return false
}
