/** The steps of `helm test` in cluster mode. */
import { keySlot } from '../../../shared/bytes/key-slot.ts'
import { servingCluster } from '../../cluster/job.ts'
import { hasSlots, infoOf } from '../../cluster/nodes.ts'
import { clusterProblems } from '../../cluster/problems.ts'
import type { Cluster } from '../../deployment/model.ts'
import { type Operation, operate } from '../../operation/operation.ts'
import { targetOf } from '../access.ts'
import { ANSWER_MS, contact } from '../contact.ts'
import { peerOf, readCredentials, required, requiredNumber } from '../pod.ts'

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
  const mode = env.HOLDFAST_QUORUM_WRITES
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
      const { quorum_mode: found, quorum_state: state, quorum_trouble: trouble } = infoOf(primary)
      if (found !== mode || state !== 'leader') return `${primary.where}: ${trouble || `${found} ${state}`}`
    }
    return null
  }
  const judges: [string, Judge][] = [
    [`the Service leads to a cluster of ${shards} shards with ${size} servers each`, hasShape],
    ['all slots are served, and can fail over', isHealthy],
  ]
  if (writes) judges.push(['every shard takes a write', takeWrites])
  if (writes && env.HOLDFAST_PROXY_SERVICE)
    judges.push(['the proxy Service takes a write for every shard', cluster => writeByProxy(cluster, env)])
  if (mode) judges.push([`every primary leads a sync set in the mode ${mode}`, hasLeaders])
  return judges.map(([what, judge]) => [
    what,
    () => operate(targetOf(env, [service]), {}, async op => judge(await servingCluster(op), op)),
  ])
}

async function takeWrites({ shards }: Cluster, op: Operation): Promise<string | null> {
  const value = `${Date.now()}-${process.pid}`
  for (const { primary, slots } of shards.filter(hasSlots)) {
    const key = keyIn(new Set(slots))
    await op.ask(primary, 'SET', key, value, 'EX', 60)
    const found = await op.ask(primary, 'GET', key)
    if (found !== value) return `${primary.where} answered ${found}, not ${value}`
  }
  return null
}

async function writeByProxy({ shards }: Cluster, env: NodeJS.ProcessEnv): Promise<string | null> {
  const service = peerOf(required(env, 'HOLDFAST_PROXY_SERVICE'), 'HOLDFAST_PROXY_SERVICE')
  using proxy = await contact(readCredentials(env), 'server', service, ANSWER_MS.patient)
  const value = `by-proxy-${Date.now()}-${process.pid}`
  for (const { slots } of shards.filter(hasSlots)) {
    const key = keyIn(new Set(slots))
    await proxy.ask('SET', key, value, 'EX', '60')
    const found = await proxy.ask('GET', key)
    if (found !== value) return `${key} is ${found}, not ${value}`
  }
  return null
}

function keyIn(slots: ReadonlySet<number>): string {
  for (let n = 0; ; n++) {
    const key = `holdfast:helm-test:${n}`
    if (slots.has(keySlot(Buffer.from(key), 0, key.length))) return key
  }
}
