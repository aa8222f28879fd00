/**
 * The state of a release that has none: it is new, comes from an earlier chart, was installed over its
 * volumes, or has lost the Secret while no server ran. Empty volumes get today's defaults, and used ones keep
 * what they have. A silent server may have the data, so silence alone never makes a release new.
 */
import { X509Certificate } from 'node:crypto'
import { maxmemoryOf } from '../state/memory.ts'
import { type Found, type State, UNKNOWN } from '../state/state.ts'
import type { Wanted } from './sources.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod } from './workloads.ts'

/** After this time a majority of the servers is enough, so that a pod which fits on no node stops nothing. */
const PATIENCE_MS = 30_000

export interface Past {
  /** Null for a new release. */
  readonly found: Found | null
  /** Whether servers may be running by it, so that a change needs steps. */
  readonly isServing: boolean
}

/**
 * Or a sentence about what is still unknown.
 * @param volumes what the waiting servers have said, by their names; null for an empty one
 * @param running what a server that runs has said, if any
 */
export function pastOf(
  { servers }: Pick<Wish, 'servers'>,
  volumes: ReadonlyMap<string, Found | null>,
  running: Found | null,
  pods: readonly ReleasePod[],
  waitedMs: number,
): Past | string {
  const names = Object.entries(servers).flatMap(([set, size]) =>
    Array.from({ length: size }, (_, n) => `${set}-${n}`),
  )
  const silent = names.filter(name => !volumes.has(name))
  // A copy of a state has more than a configuration, and the latest is best.
  const timeOf = (found: Found): number => (found as Partial<State>).writtenAt ?? 0
  const [used] = [...volumes.values()].filter(each => each !== null).sort((a, b) => timeOf(b) - timeOf(a))
  // The volume of a server that was removed long ago may be among them.
  const found = running ?? used ?? null
  const own = pods.filter(({ component }) => component === 'server')
  if (own.some(({ isReady }) => isReady)) {
    if (found !== null) return { found, isServing: true }
    return 'Servers are running, and have not told what the release has. The Secret must have their password.'
  }
  if (found === null && pods.some(({ isManaged, isReady }) => isReady && !isManaged) && silent.length === 0)
    return { found: UNKNOWN, isServing: false }
  if (silent.length === 0) return { found, isServing: false }
  if (waitedMs >= PATIENCE_MS && found !== null) return { found, isServing: own.some(pod => !pod.isManaged) }
  if (waitedMs >= PATIENCE_MS && 2 * silent.length < names.length) return { found, isServing: false }
  return `These servers have not said what their volumes have: ${silent.join(', ')}.`
}

/**
 * Null while a Secret lacks something that the pods need.
 * @param hadProxy counts if `found` does not tell
 */
export function firstState(wish: Wish, wanted: Wanted, past: Past, hadProxy: boolean): State | null {
  const { found, isServing } = past
  if (isServing && 'stage' in found!) return found as State
  const hasTls = isServing ? found!.hasTls : wish.tls.isOn
  const certificate = hasTls || wish.tls.isOn ? (wanted.certificate ?? found?.certificate ?? null) : null
  const { password, controlToken, busSecret } = isServing ? found! : wanted
  if (password === undefined || controlToken === undefined || busSecret === undefined) return null
  if (hasTls && certificate === null) return null
  // Applications check the name, so without it they could not use the URL of the proxies.
  const isCovered =
    !hasTls || !wish.proxy || !!new X509Certificate(certificate!.cert).checkHost(wish.proxy.host)
  const had = found ? { proxy: hadProxy, ...found.modes } : { ...wish.forNew, proxy: isCovered }
  const modes = { ...had, ...wish.given, ...(wish.proxy === null && { proxy: false }) }
  const hadMaxmemory = found?.maxmemory ?? (wish.bringsData ? wish.memory.maxmemory : 0)
  return {
    writtenAt: 0,
    stage: isServing ? 'serving' : found === null ? 'new' : 'idle',
    fixed: isServing ? { ...wish.fixed, 'auth.enabled': password !== '' } : wish.fixed,
    modes,
    revisions: {},
    sharing: isServing ? had.sharedConfig : modes.sharedConfig,
    sharingBefore: isServing ? had.sharedConfig : modes.sharedConfig,
    usesProxy: isServing ? had.proxy && modes.proxy : modes.proxy,
    proxyService: modes.proxy ? wish.proxy : null,
    maxmemory: isServing ? hadMaxmemory : maxmemoryOf(wish.memory, modes.proxy, hadMaxmemory),
    needs: { maxmemory: 0, limit: 0 },
    password,
    rotation: null,
    controlToken,
    busSecret,
    hasTls,
    certificate,
    inputs: wanted.inputs,
    isScaledUp: false,
    outdated: [],
    places: { node: [], zone: [] },
  }
}
