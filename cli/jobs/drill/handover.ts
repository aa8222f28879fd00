/** The handover of a drill, by the jobs of `holdfast failover` and `holdfast cluster failover`. */
import { hasOwnPrimary } from '../../../shared/replication/sites.ts'
import { answers, type ClusterNode, type ClusterShard, type Deployment } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { randomHex } from '../../core/io/ports.ts'
import { chooseHeir } from '../../core/operation/handover.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { failOver } from '../cluster/failover.ts'
import { hasSlots } from '../cluster/nodes.ts'
import { promote } from '../failover/failover.ts'
import { isVoter } from '../members/steps.ts'
import type { Client } from './clients.ts'
import type { Writer } from './writer.ts'

export interface Handover {
  readonly from: string
  readonly to: string
}

const ONLY_WRITING = '--no-handover only writes and reads.'
const LOCK_S = 30

/**
 * False for a site whose sentinels name the other site's primary, which is not this drill's to move.
 * @throws Mistake if the deployment has no handovers
 */
export function hasHandover(deployment: Deployment): boolean {
  if (deployment.isCluster) {
    if (deployment.shards.some(shard => heirsIn(shard).length > 0)) return true
    throw new Mistake(`No shard has a replica that could take over; ${ONLY_WRITING}`)
  }
  if (deployment.watch !== null) return hasOwnPrimary(deployment.watch.newest.primary['site-role'])
  throw new Mistake(`No sentinel was found that could lead a handover: name the sentinels. ${ONLY_WRITING}`)
}

function heirsIn(shard: ClusterShard): ClusterNode[] {
  const barred = shard.record?.members.filter(each => !isVoter(each) || each.drained) ?? []
  const isFit = (node: ClusterNode): boolean =>
    answers(node) && node.info!.priority !== 0 && !barred.some(({ id }) => id === node.memberId)
  return hasSlots(shard) ? shard.replicas.filter(isFit) : []
}

/** A shard hands back too, because the spread of the primaries over the hosts matters to a cluster. */
export async function handOver(op: Operation, deployment: Deployment): Promise<Handover[]> {
  if (deployment.isCluster) {
    const cluster = await op.cluster()
    hasHandover(cluster)
    const shard = cluster.shards.find(each => heirsIn(each).length > 0)!
    const [{ primary }, heir] = [shard, chooseHeir(shard.primary, heirsIn(shard))]
    for (const { id } of [heir, primary]) await failOver(op, id, {})
    return [
      { from: primary.where, to: heir.where },
      { from: heir.where, to: primary.where },
    ]
  }
  const addresses = deployment.sentinels.filter(answers).map(({ address }) => address)
  const target = { ...op.target, addresses, sentinels: true, name: deployment.watch!.name }
  return operate(target, op.options, async job => {
    const flags = { coordinated: true }
    // The replicas may still be settling after the handover of another drill.
    const rehearse = (): Promise<unknown> => promote(job.within({ dryRun: true, warn: () => {} }), flags)
    await job.until(rehearse, { waitMs: target.timeoutMs, gaveUp: String })
    const { formerPrimary, primary } = await promote(job, flags)
    return [{ from: formerPrimary, to: primary }]
  })
}

/** Drills take turns with their handovers, by a key that the one at work renews. */
export async function inTurn<T>(
  op: Operation,
  writer: Writer,
  key: string,
  work: () => Promise<T>,
): Promise<T> {
  const id = randomHex(8)
  const ask = <R>(send: (client: Client) => Promise<R>): Promise<R> => writer.ask(send, op.target.timeoutMs)
  const isOurs = async (): Promise<boolean> => (await ask(client => client.get(key))) === id
  const take = async (): Promise<string | null> => {
    await ask(client => client.set(key, id, 'EX', LOCK_S, 'NX'))
    return (await isOurs()) ? null : 'another drill is in its handover'
  }
  await op.until(take, { gaveUp: lack => `No handover was asked for: ${lack}` })
  const renewal = setInterval(() => attempt(ask(client => client.expire(key, LOCK_S))), (LOCK_S * 1000) / 3)
  try {
    return await work()
  } finally {
    clearInterval(renewal)
    await attempt(isOurs().then(holds => (holds ? ask(client => client.del(key)) : 0)))
  }
}
