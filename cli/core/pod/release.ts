/**
 * Whether this process runs in a pod of the Helm chart, and which names belong to that release. The tools
 * recognise a pod nowhere else. The variables are read at each call.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { shell } from '../io/ports.ts'

export interface Release {
  /** Helm's name for it. */
  readonly name: string
  /** How the names of its objects begin. */
  readonly fullname: string
  readonly namespace: string
  /** The pod that this process runs in. */
  readonly pod: string
  readonly isCluster: boolean
  /** Whether its manifests are rendered and applied, so that helm does not know it. */
  readonly isRendered: boolean
  /** host:port of the proxies' Service. */
  readonly url: string | undefined
  /** The hosts that the variables name. */
  readonly hosts: readonly string[]
}

/** Null outside of a pod. */
export function ownRelease(): Release | null {
  const { env } = shell()
  const { HOLDFAST_FULLNAME: fullname, HOLDFAST_CLUSTER_SERVICE: cluster, HOLDFAST_PROXY_SERVICE: url } = env
  if (!fullname) return null
  const addresses = [
    cluster,
    url,
    env.HOLDFAST_PRIMARY_SERVICE,
    ...(env.HOLDFAST_SENTINELS?.split(',') ?? []),
  ]
  return {
    name: env.HOLDFAST_RELEASE || fullname,
    fullname,
    namespace: env.POD_NAMESPACE ?? '',
    pod: env.POD_NAME ?? '',
    isCluster: Boolean(cluster),
    isRendered: Boolean(env.HOLDFAST_RENDERED),
    url: url || undefined,
    hosts: [...addresses.map(each => each && hostOf(each)), env.POD_NAME, env.POD_IP].flatMap(
      each => each || [],
    ),
  }
}

/** Of `host`, `host:port` or `[host]:port`. */
export function hostOf(address: string): string {
  return /^\[(.*)\]/.exec(address)?.[1] ?? /^([^:]*)(:\d*)?$/.exec(address)?.[1] ?? address
}

/** The Services that resolve to the pods' addresses. */
export function headlessServices({ fullname, isCluster }: Release): string[] {
  return ['data', 'proxies', ...(isCluster ? [] : ['sentinels'])].map(kind => `${fullname}-${kind}`)
}

/** What may follow the name of a Service. A name with any other end could be anybody's. */
function endings({ namespace, hosts }: Release): string[] {
  const domains = hosts.flatMap(host => /\.svc\.(.+)$/.exec(host)?.[1] ?? [])
  const own = `.${namespace}.svc`
  return ['', `.${namespace}`, own, ...domains.map(domain => `${own}.${domain}`)]
}

function isService(release: Release, services: readonly string[], host: string): boolean {
  const name = lowerCase(host)
  const isFull = (ending: string): boolean => ending.includes('.svc.')
  return endings(release).some(ending =>
    services.some(each => name === each + ending || (isFull(ending) && name === `${each + ending}.`)),
  )
}

/** The server or sentinel pod that a name means, with its Service or without. */
export function podNamed(release: Release, host: string): string | undefined {
  const [pod = '', ...rest] = host.split('.')
  const { fullname } = release
  const isOwn = pod.startsWith(fullname) && /^(-sentinel|-shard-\d+)?-\d+$/.test(pod.slice(fullname.length))
  return isOwn && (rest.length === 0 || isService(release, headlessServices(release), rest.join('.')))
    ? pod
    : undefined
}

/** Whether the host is loopback, or one of the release's Services or pods. Only those get its password. */
export function isInside(release: Release, host: string): boolean {
  if (/^(localhost|::1|127(\.(25[0-5]|2[0-4]\d|1?\d?\d)){3})$/.test(host) || release.hosts.includes(host))
    return true
  const kinds = [...(release.isCluster ? ['cluster'] : ['primary', 'replica', 'sentinel']), 'proxy']
  const services = [...kinds.map(kind => `${release.fullname}-${kind}`), ...headlessServices(release)]
  return isService(release, services, host) || (host.includes('.') && podNamed(release, host) !== undefined)
}
