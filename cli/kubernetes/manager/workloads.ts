/** The pods and workloads of a release, as the Kubernetes API has them. */
import type { Api } from '../api.ts'
import type { Wish } from './wish.ts'

export interface ReleasePod {
  readonly name: string
  readonly uid: string
  /** `server`, `sentinel` or `proxy` */
  readonly component: string
  /** Its StatefulSet or Deployment: the pods that should be apart. */
  readonly group: string
  /** These two are '' if not known. */
  readonly node: string
  readonly zone: string
  readonly isReady: boolean
  /** It runs by the state. Beside a server or a sentinel that does not, the manager makes none. */
  readonly isManaged: boolean
}

/** What has become of a pod, also of one that is being deleted. Times are wall-clock ms. */
export interface Life {
  readonly name: string
  readonly component: string
  readonly ip: string | undefined
  readonly createdAt: number
  /** Null while it is not ready. */
  readonly readyAt: number | null
  /** The end of its grace period, if it is being deleted. */
  readonly endsBy: number | null
  readonly hasCrashed: boolean
  /** Why Kubernetes cannot start it, or keep it running; '' if nothing says so. */
  readonly obstacle: string
}

/** A StatefulSet, or the Deployment of the proxies. */
export interface Workload {
  readonly name: string
  readonly kind: 'statefulset' | 'deployment'
  /** The number of pods that it is to have. */
  readonly size: number
  readonly isAutoscaled: boolean
  /** All its pods are ready and up to date. */
  readonly isDone: boolean
  /** Null unless Kubernetes has not created a pod; else the reason, or ''. */
  readonly shortage: string | null
}

export interface Workloads {
  /** The servers, sentinels and proxies, without those that are being deleted. */
  readonly pods: readonly ReleasePod[]
  /** With the pods of a restore. */
  readonly lives: readonly Life[]
  readonly sets: readonly Workload[]
  /** Null if all servers and sentinels are ready and as the wish has them; else a sentence. */
  readonly rollout: string | null
}

interface Condition {
  readonly type: string
  readonly status: string
  readonly reason?: string
  readonly message?: string
  readonly lastTransitionTime: string
}

interface ContainerState {
  readonly waiting?: { reason?: string }
  readonly terminated?: { exitCode: number; reason?: string; message?: string }
}

const PROXIES = 'the proxies'
/** The other reasons for which a container waits are steps of its start. */
const FAULTS = /Image|Error|BackOff/

interface Metadata {
  readonly name: string
  readonly uid: string
  readonly generation: number
  readonly labels: Record<string, string | undefined>
  readonly annotations?: Record<string, string>
  readonly creationTimestamp: string
  readonly deletionTimestamp?: string
  readonly managedFields?: { manager: string; subresource?: string }[]
}

interface PodObject {
  readonly metadata: Metadata
  readonly spec: { nodeName?: string; containers: { env?: { name: string }[] }[] }
  readonly status: {
    phase: string
    podIP?: string
    conditions?: Condition[]
    containerStatuses?: { restartCount: number; state: ContainerState; lastState: ContainerState }[]
  }
}

interface SetObject {
  readonly metadata: Metadata
  readonly spec: { replicas: number; template: { metadata: Metadata } }
  readonly status: Partial<Record<'observedGeneration' | 'replicas' | 'updatedReplicas', number>> & {
    conditions?: Condition[]
  }
}

/** All that has the release's labels. */
export interface Listed {
  readonly sets: readonly SetObject[]
  readonly proxies: readonly SetObject[]
  readonly pods: readonly PodObject[]
}

export async function listWorkloads(api: Pick<Api, 'ask'>, namespace: string, wish: Wish): Promise<Listed> {
  const selector = `${wish.selector},app.kubernetes.io/component in (server,sentinel,proxy,restore)`
  const list = async <T>(group: string, kind: string): Promise<T[]> => {
    const path = `/${group}/namespaces/${namespace}/${kind}?labelSelector=${encodeURIComponent(selector)}`
    return JSON.parse(await api.ask('GET', path)).items
  }
  return {
    sets: await list<SetObject>('apis/apps/v1', 'statefulsets'),
    proxies: wish.sizes ? await list<SetObject>('apis/apps/v1', 'deployments') : [],
    pods: (await list<PodObject>('api/v1', 'pods')).filter(pod => pod.status.phase !== 'Failed'),
  }
}

export function isOfShard({ metadata }: SetObject | PodObject): boolean {
  return 'holdfast.io/shard' in metadata.labels
}

/** Around a move to shards, the release also has servers and sentinels of the mode that is not in force. */
export function ofMode({ sets, proxies, pods }: Listed, hasShards: boolean): Listed {
  const isOwn = (each: SetObject | PodObject): boolean =>
    isOfShard(each) === hasShards ||
    /proxy|restore/.test(each.metadata.labels['app.kubernetes.io/component']!)
  return { sets: sets.filter(isOwn), proxies, pods: pods.filter(isOwn) }
}

export function workloadsOf({ sets, proxies, pods: all }: Listed, wish: Wish): Workloads {
  const pods = all
    .filter(pod => !pod.metadata.deletionTimestamp)
    .map(podOf)
    .filter(({ component }) => component !== 'restore')
  const statefulSets = sets.map(set => workloadOf('statefulset', set, pods))
  const hasWish = (name: string): boolean =>
    sets.find(set => set.metadata.name === name)?.spec.template.metadata.annotations?.['checksum/config'] ===
    wish.checksum
  const late =
    Object.keys(wish.servers).find(name => !hasWish(name)) ?? statefulSets.find(set => !set.isDone)?.name
  return {
    pods,
    lives: all.map(lifeOf),
    sets: [...statefulSets, ...proxies.map(set => workloadOf('deployment', set, pods))],
    rollout: late === undefined ? null : lateText(late),
  }
}

export function lateText(workload: string): string {
  return `The pods of ${workload} are not all ready and up to date.`
}

function workloadOf(kind: Workload['kind'], set: SetObject, pods: readonly ReleasePod[]): Workload {
  const { metadata, spec, status } = set
  const { name, generation, managedFields = [] } = metadata
  const { observedGeneration, replicas = 0, updatedReplicas = 0, conditions } = status
  const ready = pods.filter(pod => pod.group === (kind === 'deployment' ? PROXIES : name) && pod.isReady)
  const failure = conditions?.find(each => each.type === 'ReplicaFailure' && each.status === 'True')
  return {
    name,
    kind,
    size: spec.replicas,
    isAutoscaled: managedFields.some(
      ({ manager, subresource }) => manager === 'kube-controller-manager' && subresource === 'scale',
    ),
    isDone:
      observedGeneration === generation &&
      [replicas, updatedReplicas, ready.length].every(count => count === spec.replicas),
    // Each attempt names another pod.
    shortage: failure?.message?.replace(/^pods ".*?" is /, '') ?? (replicas < spec.replicas ? '' : null),
  }
}

function lifeOf({
  metadata,
  status: { podIP: ip, conditions = [], containerStatuses = [] },
}: PodObject): Life {
  const ready = conditions.find(({ type, status }) => type === 'Ready' && status === 'True')
  const unplaced = conditions.find(({ reason }) => reason === 'Unschedulable')
  const component = metadata.labels['app.kubernetes.io/component']!
  const faults = containerStatuses.map(({ state, lastState }) => {
    const { exitCode, reason, message } = state.terminated ?? lastState.terminated ?? {}
    if (component === 'restore' && exitCode) return message || reason
    const waits = state.waiting?.reason?.replace('ErrImagePull', 'ImagePullBackOff') ?? ''
    return FAULTS.test(waits) ? waits : ''
  })
  return {
    name: metadata.name,
    component,
    ip,
    createdAt: Date.parse(metadata.creationTimestamp),
    readyAt: ready ? Date.parse(ready.lastTransitionTime) : null,
    endsBy: metadata.deletionTimestamp ? Date.parse(metadata.deletionTimestamp) : null,
    hasCrashed: containerStatuses.some(({ restartCount }) => restartCount > 0),
    obstacle: (unplaced && 'no node takes it') ?? faults.find(Boolean) ?? '',
  }
}

function podOf({ metadata: { name, uid, labels }, spec, status }: PodObject): ReleasePod {
  const component = labels['app.kubernetes.io/component']!
  return {
    name,
    uid,
    component,
    group: component === 'proxy' ? PROXIES : name.replace(/-\d+$/, ''),
    node: spec.nodeName ?? '',
    zone: labels['topology.kubernetes.io/zone'] ?? '',
    isReady: status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false,
    isManaged: spec.containers.some(({ env }) => env?.some(each => each.name === 'HOLDFAST_STATE')),
  }
}
