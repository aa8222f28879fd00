/**
 * Takes a proxy that has died with its node out of the Service, which Kubernetes does only after some 50 s.
 * The other proxies do it, because the manager may have been on that node too.
 *
 * They evict the pod, which also brings its successor at once. A label would need the right to patch every
 * pod of the namespace, since the names of proxies are not known in advance. The disruption budget keeps two
 * proxies from evicting each other.
 */
import { once } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Api } from './api.ts'
import type { Endpoints } from './endpoints.ts'
import { required, requiredNumber } from './pod.ts'

const LOOK_EVERY_MS = 1000
const MISSES_MAX = 4

/** Counts the looks in a row that each proxy has missed. */
export class Misses {
  /** Only of those that have been reached: a network policy may keep the proxies apart. */
  private counts = new Map<string, number>()

  /**
   * Returns the pods that count as dead. A look counts only if this proxy is connected to the cluster itself.
   * Otherwise it would evict the healthy proxies at the moment when its own network returns.
   */
  async note(reached: ReadonlyMap<string, boolean>, isConnected: () => Promise<boolean>): Promise<string[]> {
    const hasMissed = [...reached].some(([pod, isReached]) => !isReached && this.counts.has(pod))
    if (hasMissed && !(await isConnected())) return []
    const counts = [...reached].flatMap(([pod, isReached]): [string, number][] => {
      const before = this.counts.get(pod)
      return isReached ? [[pod, 0]] : before === undefined ? [] : [[pod, before + 1]]
    })
    this.counts = new Map(counts)
    return counts.filter(([, count]) => count >= MISSES_MAX).map(([pod]) => pod)
  }
}

export async function watchOtherProxies(
  env: NodeJS.ProcessEnv,
  endpoints: Endpoints,
  log: (text: string) => void,
): Promise<never> {
  const [api, misses] = [new Api(env), new Misses()]
  const service = new URL(required(env, 'HOLDFAST_ANNOUNCE_URL')).hostname
  const port = requiredNumber(env, 'HOLDFAST_PROBE_PORT')
  // A server alone proves little, because it may be on this proxy's node.
  const isConnected = async (): Promise<boolean> => {
    const servers = endpoints.of(endpoints.services[0]!) ?? []
    const port = requiredNumber(env, 'HOLDFAST_SERVER_PORT')
    return (await reachesAny(servers, port)) && isReached(api.host, api.port)
  }
  for (let told = ''; ;) {
    const pause = sleep(LOOK_EVERY_MS, undefined, { ref: false })
    const all = endpoints.of(service)?.filter(({ isReady }) => isReady) ?? []
    const others = all.filter(({ pod }) => pod !== env.POD_NAME)
    const looks = others.map(async ({ pod, address }) => [pod, await isReached(address, port)] as const)
    const [dead] = await misses.note(new Map(await Promise.all(looks)), isConnected)
    // This proxy must be in the Service itself.
    if (dead !== undefined && others.length < all.length) {
      const line = await api.evict(required(env, 'POD_NAMESPACE'), dead).then(
        () => `The proxy ${dead} cannot be reached, and is evicted`,
        (error: Error) => `The proxy ${dead} cannot be reached, nor evicted: ${error.message}`,
      )
      if (line !== told) log((told = line))
    }
    await pause
  }
}

/** Does not wait for those that are silent, such as the server on a dead node. */
function reachesAny(pods: readonly { address: string }[], port: number): Promise<boolean> {
  const reach = async ({ address }: { address: string }): Promise<boolean> =>
    (await isReached(address, port)) || Promise.reject(new Error(`${address} is silent`))
  return Promise.any(pods.map(reach)).catch(() => false)
}

/** The kernel answers for a process that is busy or gone, so only a lost node or network fails. */
async function isReached(host: string, port: number): Promise<boolean> {
  const socket = connect({ host, port }).unref()
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(LOOK_EVERY_MS) })
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
  } finally {
    socket.destroy()
  }
}
