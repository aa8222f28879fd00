/**
 * The verdict on a deployment. It is that of the pages (`shared/health`), and what only a tool can add: users
 * and settings that differ between servers, shards without backups or with other libraries, and proxies that
 * hang.
 */
import { withoutBystanders } from '../../../shared/health/bystanders.ts'
import { clusterRoster } from '../../../shared/health/cluster.ts'
import { deploymentVerdict } from '../../../shared/health/deployment.ts'
import { LAG_LIMITS, type LagLimits } from '../../../shared/health/observation.ts'
import { type Outlook, outlookOf } from '../../../shared/health/roster.ts'
import { ownServers } from '../../../shared/health/site.ts'
import type { Problem, Verdict } from '../../../shared/health/verdict.ts'
import type { HeardProxy } from '../../../shared/replication/briefing.ts'
import type { Connections } from '../../core/deployment/connections.ts'
import { type Deployment, serversOf } from '../../core/deployment/model.ts'
import { withProxiesTried } from '../../core/deployment/proxies.ts'
import { proxiesAt } from '../../core/deployment/shard-proxies.ts'
import { releaseInAim } from '../../core/output/hints.ts'
import { releaseProblems } from '../../core/pod/findings.ts'
import { withPodRemedies } from '../../core/pod/remedies.ts'
import { backupProblems } from '../cluster/equipment.ts'
import { libraryProblems } from '../cluster/libraries.ts'
import { verdictOn } from '../cluster/problems.ts'
import { shardRow } from '../cluster/report.ts'
import { driftProblems } from '../settings/holdings.ts'

export type Judgement = Pick<Verdict, 'problems' | 'notes'> & Pick<Outlook, 'members' | 'resilience'>

/**
 * In a pod, the remedies are those of its release. `spelledProblem` makes their commands fit to be pasted.
 * @param deployment a cluster, or a site with sentinels
 * @param known the proxies of that cluster, if the caller has asked for them
 */
export async function judge(
  connections: Connections,
  deployment: Deployment,
  limits: LagLimits = LAG_LIMITS,
  known?: readonly HeardProxy[],
): Promise<Judgement> {
  const found = await judgeAnywhere(connections, deployment, limits, known)
  const release = releaseInAim()
  if (release === null) return found
  const nodes = deployment.isCluster ? deployment.nodes : []
  const names = new Map(nodes.map(({ where, line }) => [where, line.hostname]))
  const drift = await releaseProblems()
  const inPod = (all: readonly Problem[]): Problem[] => withPodRemedies(release, all, names, drift.length > 0)
  return { ...found, problems: [...drift, ...inPod(found.problems)], notes: inPod(found.notes) }
}

async function judgeAnywhere(
  connections: Connections,
  deployment: Deployment,
  limits: LagLimits,
  known: readonly HeardProxy[] | undefined,
): Promise<Judgement> {
  if (deployment.isCluster) {
    const shards = deployment.shards.map(shard => ({ ...shard, ...shardRow(deployment, shard) }))
    const proxies = known ?? (await proxiesAt(connections, deployment.nodes))
    const verdict = {
      ...verdictOn(deployment, limits, proxies),
      ...outlookOf(clusterRoster(shards, proxies)),
    }
    const drift = await driftProblems(serversOf(deployment), connections)
    return joined(verdict, [...backupProblems(deployment), ...libraryProblems(deployment), ...drift])
  }
  if (deployment.watch === null) throw deployment.sentinels[0]!.answer
  const seen = await withProxiesTried(withoutBystanders(deployment.watch), connections.target)
  return joined(deploymentVerdict(seen, limits), await driftProblems(ownServers(seen), connections))
}

function joined({ members, resilience, problems, notes }: Judgement, more: readonly Problem[]): Judgement {
  return { members, resilience, problems: [...problems, ...more], notes }
}
