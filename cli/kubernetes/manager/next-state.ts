/**
 * The next state of a release that serves, as a function of the wish and of the pods. Each step leaves a
 * state under which the pods that have it and those that have the one before can work together.
 */
import { lateSeed } from '../pod.ts'
import { dataFits, lackOfMemory, maxmemoryOf } from '../state/memory.ts'
import { changeOfFixed, type Modes, type State } from '../state/state.ts'
import type { Wanted } from './sources.ts'
import type { Wish } from './wish.ts'
import type { ReleasePod, Workloads } from './workloads.ts'

/** More than helm keeps by default. */
const REVISIONS_MAX = 20
const PLACES_MAX = 32
const TLS = 'tls.enabled'

export interface Next {
  readonly state: State
  /** Sentences on the steps that this state takes. */
  readonly steps: readonly string[]
  /** What a further step waits for. */
  readonly waits: string | null
  /** Why no step can be taken until somebody acts. */
  readonly warning?: string
}

/** Sentences on values that the release does not take, or that helm would have refused. */
export function refusalsOf(state: State, wish: Wish): string[] {
  const modes = modesOf(state, wish)
  const { sharedConfig = state.sharing } = wish.given
  const refused = [
    changeOfFixed(state, wish.fixed),
    sharedConfig !== state.sharing &&
      'server.sharedConfig: a running release cannot change this. Set it to auto',
    lackOfMemory(wish.memory, state),
  ]
  return [
    ...refused.map(text => text && `These values are refused: ${text}.`),
    modes.quorumWrites !== 'no' &&
      wish.againstQuorum &&
      `${wish.againstQuorum}. Change that, or set server.quorumWrites=no.`,
    modes.proxy &&
      !wish.proxy &&
      'These values leave out the proxies, to which the URL leads. Set proxy.enabled.',
    ...forgottenIn(state, wish).map(
      name =>
        `These values leave out ${name}, which the release had. ${name === TLS ? 'TLS stays on. ' : ''}` +
        'Set it again, or switch it off with false or "".',
    ),
  ].flatMap(text => text || [])
}

/** Helm refuses such values, so one of its revisions that has them is the goal of a rollback. */
function forgottenIn({ guarded, hasTls }: State, { revision, leftOut = [] }: Wish): string[] {
  const had = guarded ?? (hasTls ? [TLS] : [])
  return revision === 0 ? had.filter(name => leftOut.includes(name)) : []
}

function modesOf({ modes, revisions, sharing }: State, { given, revision }: Wish): Modes {
  return { ...(revisions[revision] ?? modes), ...given, sharedConfig: sharing }
}

/** @param isStalled a rollout makes no progress, perhaps because of what is to be changed */
export function nextState(
  before: State,
  wish: Wish,
  wanted: Wanted,
  workloads: Pick<Workloads, 'pods' | 'rollout'>,
  isStalled = false,
): Next {
  const { pods, rollout } = workloads
  const steps: string[] = []
  const outdated = new Set(before.outdated.filter(uid => pods.some(pod => pod.uid === uid)))
  const step = (text: string, ...replaced: string[]): void => {
    steps.push(text)
    for (const { component, uid } of pods) if (replaced.includes(component)) outdated.add(uid)
  }
  const modes = modesOf(before, wish)
  const revisions = Object.entries<Modes>({ ...before.revisions, [wish.revision]: modes }).slice(
    -REVISIONS_MAX,
  )
  const proxies = pods.filter(({ component }) => component === 'proxy')
  const forgotten = forgottenIn(before, wish)
  const guarded = [...(wish.inUse ?? []), ...forgotten]
  const wantsTls = wish.tls.isOn || (before.hasTls && forgotten.includes(TLS))
  const state = {
    ...before,
    guarded: guarded.length > 0 ? guarded : undefined,
    fixed: wish.fixed,
    modes,
    revisions: wish.revision === 0 ? {} : Object.fromEntries(revisions),
    usesProxy: modes.proxy && (before.usesProxy || proxies.some(({ isReady }) => isReady)),
    proxyService: modes.proxy ? (wish.proxy ?? before.proxyService) : null,
    controlToken: wanted.controlToken ?? before.controlToken,
    busSecret: wanted.busSecret ?? before.busSecret,
    certificate: wanted.certificate ?? before.certificate,
    inputs: wanted.inputs || before.inputs,
    places: placesOf(before, pods),
    lacksMemory: dataFits(wish.memory, before) ? undefined : true,
  }
  const maxmemory = maxmemoryOf(wish.memory, modes.proxy, before.maxmemory)
  if (before.lacksMemory && !state.lacksMemory && maxmemory !== before.maxmemory)
    step('The data fits into the lower maxmemory now, so the servers restart with it.', 'server')
  // A value that is given is in the pod template, so Kubernetes replaces those pods.
  if (modes.quorumWrites !== before.modes.quorumWrites && wish.given.quorumWrites === undefined)
    step(`The servers restart with quorum-writes ${modes.quorumWrites}.`, 'server')
  if (before.inputs !== '' && state.inputs !== before.inputs && wish.inputs.length > 0)
    step(`The Secret ${wish.inputs.join(' or ')} has changed, so the pods restart.`, 'server', 'sentinel')
  // During a rollout, some pods may still be of 0.7.0.
  if (rollout === null && wish.encryptLinks !== undefined && wish.encryptLinks !== !!before.encryptsLinks) {
    state.encryptsLinks = wish.encryptLinks
    const how = wish.encryptLinks ? 'encrypted' : 'plain'
    step(`The pods restart with ${how} links.`, 'server', 'sentinel', 'proxy')
  }
  if (!before.nodeSeed && wanted.givenSeed && before.rotation === null) {
    state.nodeSeed = lateSeed(wanted.givenSeed, before.password)
    step('The sentinels restart, and with the next password the nodes get a secret of their own.', 'sentinel')
  }
  const own = pods.filter(pod => outdated.has(pod.uid) && !wish.evicted.includes(pod.component))
  const byUser =
    own.length > 0 ? `Delete these pods, one at a time: ${own.map(({ name }) => name).join(', ')}.` : null
  const lack = rollout ?? byUser ?? (outdated.size > 0 ? 'Pods are being replaced one by one.' : null)
  if (lack === null) {
    if (!state.lacksMemory) state.maxmemory = maxmemory
    if (!state.hasTls && !wantsTls) state.certificate = null
  }
  const maySwitch = lack === null || isStalled
  if (state.hasTls !== wantsTls && maySwitch && (state.hasTls || state.certificate)) {
    state.hasTls = wantsTls
    const text = `TLS is switched ${state.hasTls ? 'on' : 'off'}, and clients must connect that way now.`
    // The links of a cluster's bus outlast the switch.
    step(text, ...(wish.memory.isCluster ? ['server'] : []))
  }
  const isLeft = outdated.size > 0 || state.hasTls !== wantsTls
  const lackOfProxy = state.usesProxy === modes.proxy ? null : 'No proxy is ready yet.'
  const waits = isLeft ? (lack ?? 'Pods are being changed.') : lackOfProxy
  return { state: { ...state, outdated: [...outdated] }, steps, waits }
}

function placesOf({ places }: State, pods: readonly ReleasePod[]): State['places'] {
  const of = (kind: 'node' | 'zone'): string[] =>
    [...new Set([...places[kind], ...pods.map(pod => pod[kind])])].filter(Boolean).slice(-PLACES_MAX)
  return { node: of('node'), zone: of('zone') }
}
