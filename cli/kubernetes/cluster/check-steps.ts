/** The steps of `helm test` in cluster mode. */

import type { Cluster } from '../../core/deployment/model.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { servingCluster } from '../../jobs/cluster/job.ts'
import { infoOf } from '../../jobs/cluster/nodes.ts'
import { clusterProblems } from '../../jobs/cluster/problems.ts'
import { targetOf } from '../access.ts'
import { peerOf, required, requiredNumber } from '../pod.ts'

/** Returns null on success, else what is wrong. */
type Judge = (cluster: Cluster, op: Operation) => Promise<string | null>

const MANAGER = 'the log of the manager says what it waits for'

export function clusterSteps(
  env: NodeJS.ProcessEnv,
  writes = true,
): [string, () => Promise<string | null>][] {
  const service = peerOf(required(env, 'HOLDFAST_CLUSTER_SERVICE'), 'HOLDFAST_CLUSTER_SERVICE')
  const shards = requiredNumber(env, 'HOLDFAST_SHARDS')
  const size = requiredNumber(env, 'HOLDFAST_SHARD_SIZE')
  const { HOLDFAST_QUORUM_WRITES: mode, HOLDFAST_PROXY_SERVICE: url } = env
  const hasShape: Judge = async cluster => {
    const found = cluster.shards.map(({ replicas, slots }) => (slots.length > 0 ? replicas.length + 1 : 0))
    const fits = found.length === shards && found.every(servers => servers === size)
    return fits ? null : `it has shards of ${found.join(', ')} servers with slots; ${MANAGER}`
  }
  const isHealthy: Judge = async cluster => {
    const isChosen = (code: string): boolean => code === 'nobody-promotable' && size === 1
    const problems = clusterProblems(cluster).filter(
      ({ severity, code }) => severity === 'critical' && !isChosen(code),
    )
    return problems[0]?.message ?? null
  }
  const hasLeaders: Judge = async cluster => {
    for (const { primary } of cluster.shards) {
      const { quorumMode: found, quorum } = infoOf(primary)
      const { isLeader, state, trouble } = quorum ?? {}
      if (found !== mode || !isLeader) return `${primary.where}: ${trouble || `${found} ${state}`}`
    }
    return null
  }
  const judges: [string, Judge][] = [
    [`the Service leads to a cluster of ${shards} shards with ${size} servers each`, hasShape],
    ['all slots are served, and can fail over', isHealthy],
  ]
  if (writes) judges.push(['every shard takes a write', takeWrites])
  if (writes && url)
    judges.push(['the proxy Service takes a write for every shard', (...given) => takeWrites(...given, url)])
  if (mode) judges.push([`every primary leads a sync set in the mode ${mode}`, hasLeaders])
  return judges.map(([what, judge]) => [
    what,
    () => operate(targetOf(env, [service]), {}, async op => judge(await servingCluster(op), op)),
  ])
}

/** @param url without it, a cluster client writes */
async function takeWrites(cluster: Cluster, op: Operation, url?: string): Promise<string | null> {
  // A restore uses the other steps, and needs no ioredis.
  const { checkWrites } = await import('../../jobs/drill/exercise.ts')
  const { directWay, wayAtUrl } = await import('../../jobs/drill/ways.ts')
  return checkWrites(op, cluster, [
    url ? wayAtUrl(url, cluster, op.target) : (await directWay(cluster, op.target))!,
  ])
}
