/** Quorum writes in a cluster, where each shard has a sync set of its own. */

import { QUORUM_MODES } from '../../../server/config/settings.ts'
import { infosOf } from '../../../shared/health/observation.ts'
import type { Cluster, ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { chooseSurvivor } from '../failover/accept-loss.ts'
import { switchMode } from '../failover/switch-mode.ts'
import { inside, rehearsed, servingCluster, untilCluster } from './job.ts'
import { hasSlots, infoOf, shardWith } from './nodes.ts'
import { adoptIfDue, inShard } from './records.ts'
import { shardRow } from './report.ts'
import { hasQuorumWrites, modeOf } from './sync-sets.ts'

/** Shard by shard. Returns whether every node has the mode, also in its file. */
export async function switchClusterMode(op: Operation, mode: string): Promise<boolean> {
  let complete = true
  const cluster = await servingCluster(op)
  if (mode !== 'no') await adoptIfDue(op, cluster)
  const steps: Step[] = []
  for (const shard of cluster.shards) {
    const job = async (op: Operation): Promise<void> => {
      if (!(await switchMode(await inShard(op, shard), mode))) complete = false
    }
    steps.push(await rehearsed(op, `Give the shard of ${shard.primary.where} the mode ${mode}.`, job))
  }
  await op.perform(steps)
  return complete
}

/** The files of a new shard may be older than the last change of the mode, which must hold for its keys. */
export function raisingMode(op: Operation, { shards }: Cluster, primary: ClusterNode): Step[] {
  const rankOf = (node: ClusterNode): number => QUORUM_MODES.indexOf(modeOf(node))
  const others = shards.filter(hasSlots).map(shard => shard.primary)
  const model = others.reduce((best, node) => (rankOf(node) > rankOf(best) ? node : best), primary)
  if (model === primary || !hasQuorumWrites(primary)) return []
  const mode = modeOf(model)
  const take = async (): Promise<boolean> =>
    switchMode(await inShard(inside(op), shardWith(await op.cluster(), primary.id)), mode)
  return [{ what: `Give the shard of ${primary.where} the mode ${mode}, as the cluster has.`, take }]
}

/**
 * Lets a shard that can elect no leader go on with the latest data that is left.
 * @throws Mistake if no loss has to be accepted
 */
export function acceptingLoss(op: Operation, cluster: Cluster, shard: ClusterShard): Step {
  const { primary, replicas } = shardRow(cluster, shard)
  const { where, losses } = chooseSurvivor('the shard', infosOf(shard), [primary, ...replicas], null)
  const survivor = shard.servers.find(node => node.where === where)!
  const take = async (): Promise<void> => {
    await op.ask(survivor, 'QUORUM', 'ACCEPT-LOSS')
    for (const line of losses) op.warn(line)
    await untilCluster(op, now => {
      const { isLeader, trouble = 'it is down' } = infoOf(shardWith(now, survivor.id).primary).quorum ?? {}
      return isLeader ? null : `${where} has accepted the loss, but does not lead: ${trouble}`
    })
  }
  return { what: [`Go on with the data of ${where}.`, ...(op.dryRun ? losses.slice(1) : [])].join(' '), take }
}
