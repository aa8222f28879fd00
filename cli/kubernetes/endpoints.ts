/**
 * Which pods are behind the Services of this release, and at which addresses: a copy of their EndpointSlices,
 * which a watch keeps up to date. The cluster's DNS and kube-proxy work from the same objects.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Api } from './api.ts'

const SERVICE_LABEL = 'kubernetes.io/service-name'
const RETRY_MS = { first: 250, most: 30_000 }

interface Endpoint {
  readonly pod: string
  readonly address: string
  /** Whether the Service gives it new connections. */
  readonly isReady: boolean
  readonly isTerminating: boolean
}

interface Slice {
  readonly metadata: { name: string; labels: Record<string, string> }
  readonly endpoints?:
    | { addresses: string[]; targetRef?: { name: string }; conditions?: Record<string, boolean> }[]
    | null
}

interface SliceEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'ERROR'
  readonly object: Slice
}

type Source = Pick<Api, 'ask' | 'watch'>

export class Endpoints {
  /** Full names: `holdfast-data.default.svc.cluster.local`. */
  readonly services: readonly string[]
  /** Resolves when the first request has succeeded or failed. */
  readonly asked: Promise<void>
  /** By name; null while the API does not tell. */
  private slices: Map<string, Slice> | null = null

  /** Begins to follow these Services, which are in one namespace, for the life of the process. */
  constructor(api: Source, services: readonly string[], log: (text: string) => void) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.services = services
    this.asked = promise
    void this.follow(api, resolve, log)
  }

  /** Null if they are not known at present, and for a namesake in another site. */
  of(service: string): Endpoint[] | null {
    if (this.slices === null || !this.services.includes(service)) return null
    return [...this.slices.values()]
      .filter(({ metadata }) => metadata.labels[SERVICE_LABEL] === firstLabel(service))
      .flatMap(({ endpoints }) => endpoints ?? [])
      .map(({ addresses, targetRef, conditions }) => ({
        pod: targetRef?.name ?? '',
        address: addresses[0]!,
        isReady: conditions?.ready ?? true,
        isTerminating: conditions?.terminating ?? false,
      }))
  }

  private async follow(api: Source, asked: () => void, log: (text: string) => void): Promise<never> {
    const namespace = this.services[0]!.split('.')[1]
    const selector = encodeURIComponent(`${SERVICE_LABEL} in (${this.services.map(firstLabel)})`)
    const path = `/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?labelSelector=${selector}`
    for (let failures = 0; ; ) {
      try {
        const list = JSON.parse(await api.ask('GET', path))
        const slices = new Map((list.items as Slice[]).map(slice => [slice.metadata.name, slice]))
        this.slices = slices
        asked()
        await api.watch(path, list.metadata.resourceVersion, event => apply(slices, event as SliceEvent))
        if (failures > 0) log('The Kubernetes API tells the addresses of pods again')
        failures = 0
      } catch (error) {
        this.slices = null
        asked()
        if (failures++ === 0)
          log(`Pods are looked up in DNS, because the Kubernetes API fails: ${(error as Error).message}`)
      }
      await sleep(Math.min(RETRY_MS.first * 2 ** failures, RETRY_MS.most), undefined, { ref: false })
    }
  }
}

/** After an ERROR the server ends the watch, and the list is read again. */
function apply(slices: Map<string, Slice>, { type, object }: SliceEvent): void {
  if (type === 'DELETED') slices.delete(object.metadata.name)
  else if (type !== 'ERROR') slices.set(object.metadata.name, object)
}

/** Those of one pod, by its full name. */
export function endpointsOfPod(
  endpoints: Pick<Endpoints, 'of'>,
  service: string,
  name: string,
): Endpoint[] | null {
  return endpoints.of(service)?.filter(({ pod }) => pod === firstLabel(name)) ?? null
}

/** `holdfast-0` of `holdfast-0.holdfast-data.default.svc.cluster.local` */
function firstLabel(name: string): string {
  return name.split('.', 1)[0]!
}
