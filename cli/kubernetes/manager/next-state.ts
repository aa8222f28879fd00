/**
 * The next state of a release that serves, as a function of the wish and of the pods. Each step leaves a
 * state under which the pods that have it and those that have the one before can work together.
 */
import { lackOfMemory, maxmemoryOf } from '../state/memory.ts'
import { changeOfFixed, type Modes, type State } from '../state/state.ts'
import type { Wanted } from './sources.ts'
import { proxyServiceOf, type Wish } from './wish.ts'
import type { ReleasePod, Workloads } from './workloads.ts'

/** More than helm keeps by default. */
const REVISIONS_MAX = 20
const PLACES_MAX = 32

export interface Next {
  readonly state: State
  /** Sentences on the steps that this state takes. */
  readonly steps: readonly string[]
  /** What a further step waits for. */
  readonly waits: string | null
}

/** Sentences on values that the release does not take. */
export function refusalsOf(state: State, wish: Wish): string[] {
  const conflict = modesOf(state, wish).quorumWrites !== 'no' && wish.againstQuorum
  return [
    changeOfFixed(state, wish.fixed),
    lackOfMemory(wish.memory, state),
    conflict && `${conflict}. Change that back, and set server.quorumWrites=no in a step of its own`,
  ].flatMap(text => (text ? [`These values are refused: ${text}.`] : []))
}

function modesOf({ modes, revisions }: State, { given, proxy, revision }: Wish): Modes {
  return { ...(revisions[revision] ?? modes), ...given, ...(proxy === null && { proxy: false }) }
}

export function nextState(before: State, wish: Wish, wanted: Wanted, { pods, rollout }: Workloads): Next {
  const steps: string[] = []
  const outdated = new Set(before.outdated.filter(uid => pods.some(pod => pod.uid === uid)))
  const step = (text: string, ...replaced: string[]): void => {
    steps.push(text)
    for (const { component, uid } of pods) if (replaced.includes(component)) outdated.add(uid)
  }
  const modes = modesOf(before, wish)
  const revisions = Object.entries({ ...before.revisions, [wish.revision]: modes }).slice(-REVISIONS_MAX)
  const proxies = pods.filter(({ component }) => component === 'proxy')
  const state = {
    ...before,
    fixed: wish.fixed,
    modes,
    revisions: wish.revision === 0 ? {} : Object.fromEntries(revisions),
    usesProxy: modes.proxy && (before.usesProxy || proxies.some(({ isReady }) => isReady)),
    proxyService: proxyServiceOf(wish, modes),
    controlToken: wanted.controlToken ?? before.controlToken,
    busSecret: wanted.busSecret ?? before.busSecret,
    certificate: wanted.certificate ?? before.certificate,
    inputs: wanted.inputs || before.inputs,
    places: placesOf(before, pods),
  }
  // A value that is given is in the pod template, so Kubernetes replaces those pods.
  if (modes.quorumWrites !== before.modes.quorumWrites && wish.given.quorumWrites === undefined)
    step(`The servers restart with quorum-writes ${modes.quorumWrites}.`, 'server')
  if (before.inputs !== '' && state.inputs !== before.inputs && wish.inputs.length > 0)
    step(`The Secret ${wish.inputs.join(' or ')} has changed, so the pods restart.`, 'server', 'sentinel')
  const lack = rollout ?? (outdated.size > 0 ? 'Pods are being replaced one by one.' : null)
  const isSwitching = state.hasTls !== wish.tls.isOn
  if (lack === null) {
    state.maxmemory = maxmemoryOf(wish.memory, modes.proxy, before.maxmemory)
    if (state.sharing !== modes.sharedConfig) {
      // Under `yes` the pods log in as a user whom a server under `no` does not know.
      state.sharing = state.sharing === 'prepare' ? modes.sharedConfig : 'prepare'
      step(`The pods restart with sharedConfig ${state.sharing}.`, 'server', 'sentinel')
    } else if (isSwitching && (!wish.tls.isOn || state.certificate) && proxies.every(pod => pod.isManaged)) {
      state.hasTls = wish.tls.isOn
      const text = `TLS is switched ${state.hasTls ? 'on' : 'off'}, and clients must connect that way now.`
      // The links of a cluster's bus outlast the switch.
      step(text, ...(wish.memory.isCluster ? ['server'] : []))
    } else if (!isSwitching && !state.hasTls) state.certificate = null
  }
  const isLeft = outdated.size > 0 || state.sharing !== modes.sharedConfig || state.hasTls !== wish.tls.isOn
  const lackOfProxy = state.usesProxy === modes.proxy ? null : 'No proxy is ready yet.'
  const waits = isLeft ? (lack ?? 'Pods are being changed.') : lackOfProxy
  return { state: { ...state, outdated: [...outdated] }, steps, waits }
}

function placesOf({ places }: State, pods: readonly ReleasePod[]): State['places'] {
  const of = (kind: 'node' | 'zone'): string[] =>
    [...new Set([...places[kind], ...pods.map(pod => pod[kind])])].filter(Boolean).slice(-PLACES_MAX)
  return { node: of('node'), zone: of('zone') }
}
