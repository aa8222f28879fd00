/** The pods and StatefulSets of a release, as the Kubernetes API has them. */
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

export interface Workloads {
  /** Without those that are being deleted. */
  readonly pods: readonly ReleasePod[]
  /** The number of pods that each StatefulSet is to have. */
  readonly sizes: ReadonlyMap<string, number>
  /** Null if all servers and sentinels are ready and as the wish has them; else a sentence. */
  readonly rollout: string | null
}

interface Metadata {
  readonly name: string
  readonly uid: string
  readonly generation: number
  readonly labels: Record<string, string | undefined>
  readonly annotations?: Record<string, string>
  readonly deletionTimestamp?: string
}

interface PodObject {
  readonly metadata: Metadata
  readonly spec: { nodeName?: string; containers: { env?: { name: string }[] }[] }
  readonly status: { phase: string; conditions?: { type: string; status: string }[] }
}

interface SetObject {
  readonly metadata: Metadata
  readonly spec: { replicas: number; template: { metadata: Metadata } }
  readonly status: Record<string, number | undefined>
}

export async function readWorkloads(
  api: Pick<Api, 'ask'>,
  namespace: string,
  wish: Wish,
): Promise<Workloads> {
  const selector = `${wish.selector},app.kubernetes.io/component in (server,sentinel,proxy)`
  const list = async <T>(group: string, kind: string): Promise<T[]> => {
    const path = `/${group}/namespaces/${namespace}/${kind}?labelSelector=${encodeURIComponent(selector)}`
    return JSON.parse(await api.ask('GET', path)).items
  }
  const sets = await list<SetObject>('apis/apps/v1', 'statefulsets')
  const all = await list<PodObject>('api/v1', 'pods')
  const pods = all.filter(pod => !pod.metadata.deletionTimestamp && pod.status.phase !== 'Failed').map(podOf)
  const isDone = ({ metadata, spec, status }: SetObject): boolean =>
    status.observedGeneration === metadata.generation &&
    (status.updatedReplicas ?? 0) === spec.replicas &&
    status.replicas === spec.replicas &&
    pods.filter(({ group, isReady }) => group === metadata.name && isReady).length === spec.replicas
  const hasWish = (name: string): boolean =>
    sets.find(set => set.metadata.name === name)?.spec.template.metadata.annotations?.['checksum/config'] ===
    wish.checksum
  const late =
    Object.keys(wish.servers).find(name => !hasWish(name)) ?? sets.find(set => !isDone(set))?.metadata.name
  return {
    pods,
    sizes: new Map(sets.map(({ metadata, spec }) => [metadata.name, spec.replicas])),
    rollout: late === undefined ? null : `The pods of ${late} are not all ready and up to date.`,
  }
}

function podOf({ metadata: { name, uid, labels }, spec, status }: PodObject): ReleasePod {
  const component = labels['app.kubernetes.io/component']!
  return {
    name,
    uid,
    component,
    group: component === 'proxy' ? 'the proxies' : name.replace(/-\d+$/, ''),
    node: spec.nodeName ?? '',
    zone: labels['topology.kubernetes.io/zone'] ?? '',
    isReady: status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false,
    isManaged: spec.containers.some(({ env }) => env?.some(each => each.name === 'HOLDFAST_STATE')),
  }
}
