/**
 * Which pods are behind the Services of this release, and at which addresses: a copy of their EndpointSlices,
 * which a watch keeps up to date. The cluster's DNS and kube-proxy work from the same objects.
 */
import type { Api } from './api.ts'
import { mirror } from './mirror.ts'

const SERVICE_LABEL = 'kubernetes.io/service-name'
const RETRY_MAX_MS = 30_000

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

export class Endpoints {
  /** Full names: `holdfast-data.default.svc.cluster.local`. */
  readonly services: readonly string[]
  /** Resolves when the first request has succeeded or failed. */
  readonly asked: Promise<void>
  /** Null while the API does not tell. */
  private slices: readonly Slice[] | null = null

  /** Begins to follow these Services, which are in one namespace, for the life of the process. */
  constructor(api: Pick<Api, 'ask' | 'watch'>, services: readonly string[], log: (text: string) => void) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.services = services
    this.asked = promise
    const selector = encodeURIComponent(`${SERVICE_LABEL} in (${services.map(firstLabel)})`)
    const namespace = `/apis/discovery.k8s.io/v1/namespaces/${services[0]!.split('.')[1]}`
    const heard = (slices: readonly Slice[] | null): void => {
      this.slices = slices
      resolve()
    }
    void mirror<Slice>(api, `${namespace}/endpointslices?labelSelector=${selector}`, RETRY_MAX_MS, {
      heard,
      failed({ message }, isFirst) {
        heard(null)
        if (isFirst) log(`Pods are looked up in DNS, because the Kubernetes API fails: ${message}`)
      },
      recovered: () => log('The Kubernetes API tells the addresses of pods again'),
    })
  }

  /** Null if they are not known at present, and for a namesake in another site. */
  of(service: string): Endpoint[] | null {
    if (this.slices === null || !this.services.includes(service)) return null
    return this.slices
      .filter(({ metadata }) => metadata.labels[SERVICE_LABEL] === firstLabel(service))
      .flatMap(({ endpoints }) => endpoints ?? [])
      .map(({ addresses, targetRef, conditions }) => ({
        pod: targetRef?.name ?? '',
        address: addresses[0]!,
        isReady: conditions?.ready ?? true,
        isTerminating: conditions?.terminating ?? false,
      }))
  }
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
