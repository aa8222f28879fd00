/**
 * The state of a release that has none: it is new, was installed over its volumes, or has lost the Secret.
 * Empty volumes get today's defaults, and used ones keep what they have. A silent server may have the data,
 * so silence alone never makes a release new.
 */
import { X509Certificate } from 'node:crypto'
import { maxmemoryOf } from '../state/memory.ts'
import { FORMAT, type Found, isState, type State } from '../state/state.ts'
import type { Wanted } from './sources.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod } from './workloads.ts'

/** After this time a majority of the servers is enough, so that a pod which fits on no node stops nothing. */
const PATIENCE_MS = 30_000

export interface Past {
  /** Null for a new release. */
  readonly found: Found | null
  /** The state by which servers are running, if any do. */
  readonly running?: State
}

/**
 * Or a sentence about what is still unknown.
 * @param volumes what the waiting servers have said, by their names; null for an empty one
 */
export function pastOf(
  { servers }: Pick<Wish, 'servers'>,
  volumes: ReadonlyMap<string, Found | null>,
  pods: readonly ReleasePod[],
  waitedMs: number,
): Past | string {
  // Their modes and their password may be nowhere but in those processes.
  const strangers = pods.filter(({ component, isManaged }) => component !== 'proxy' && !isManaged)
  if (strangers.length > 0) {
    return (
      `These pods are of a release without a manager: ${strangers.map(({ name }) => name).join(', ')}. ` +
      'Go back, and upgrade to 0.7.0 with rbac.create=true first.'
    )
  }
  const names = Object.entries(servers).flatMap(([set, size]) =>
    Array.from({ length: size }, (_, n) => `${set}-${n}`),
  )
  const silent = names.filter(name => !volumes.has(name))
  // A copy of a state has more than a configuration, and the latest is best.
  const timeOf = (each: Found): number => (isState(each) ? each.writtenAt : 0)
  const used = [...volumes.values()].filter(each => each !== null)
  const [found = null] = used.sort((a, b) => timeOf(b) - timeOf(a))
  if (pods.some(({ component, isReady }) => component === 'server' && isReady)) {
    if (found !== null && isState(found)) return { found, running: found }
    return 'Servers are running, and have not put the state back.'
  }
  const isEnough = waitedMs >= PATIENCE_MS && (found !== null || 2 * silent.length < names.length)
  if (silent.length === 0 || isEnough) return { found }
  return `These servers have not said what their volumes have: ${silent.join(', ')}.`
}

/**
 * For a release in which no server runs. Null while a Secret lacks something that the pods need.
 * @param found null for a new release
 */
export function firstState(wish: Wish, wanted: Wanted, found: Found | null): State | null {
  const hasTls = wish.tls.isOn
  const certificate = hasTls ? (wanted.certificate ?? found?.certificate ?? null) : null
  const { password, controlToken, busSecret } = wanted
  if (password === undefined || controlToken === undefined || busSecret === undefined) return null
  if (hasTls && certificate === null) return null
  // Applications check the name, so without it they could not use the URL of the proxies.
  const isCovered =
    !hasTls || !wish.proxy || !!new X509Certificate(certificate!.cert).checkHost(wish.proxy.host)
  const had = { ...(found?.modes ?? wish.forNew), proxy: found?.modes.proxy ?? isCovered }
  const modes = { ...had, ...wish.given, ...(wish.proxy === null && { proxy: false }) }
  const hadMaxmemory = found?.maxmemory ?? (wish.bringsData ? wish.memory.maxmemory : 0)
  return {
    format: FORMAT,
    writtenAt: 0,
    stage: found === null ? 'new' : 'idle',
    awaitsRestore: wish.restore ? true : undefined,
    fixed: wish.fixed,
    modes,
    revisions: {},
    sharing: modes.sharedConfig,
    usesProxy: modes.proxy,
    proxyService: modes.proxy ? wish.proxy : null,
    maxmemory: maxmemoryOf(wish.memory, modes.proxy, hadMaxmemory),
    needs: { maxmemory: 0, limit: 0 },
    password,
    rotation: null,
    controlToken,
    busSecret,
    // The other site of a release that has served may know neither.
    nodeSeed: found === null ? wanted.nodeSeed : found.nodeSeed,
    encryptsLinks: wish.encryptLinks ?? (found === null || found.encryptsLinks),
    hasTls,
    certificate,
    inputs: wanted.inputs,
    isScaledUp: false,
    outdated: [],
    places: { node: [], zone: [] },
  }
}
