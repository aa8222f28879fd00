/* The steps by which the manager takes a release that serves to its wish. */
import { describe, expect, test } from 'vitest'
import { nextState, refusalsOf } from '../../../cli/kubernetes/manager/next-state.ts'
import { nodeSecretOf } from '../../../cli/kubernetes/pod.ts'
import { needsOf } from '../../../cli/kubernetes/state/memory.ts'
import type { State } from '../../../cli/kubernetes/state/state.ts'
import { MIB, memoryOf, podOf, STATE, WANTED, WISH, WITH_TLS } from '../../support/kubernetes/states.ts'

const NAMES = ['r-0', 'r-sentinel-0', 'r-proxy-0']
const SETTLED = { pods: NAMES.map(name => podOf(name)), rollout: null }
const REPLACED = { pods: NAMES.map(name => podOf(name, { uid: `new ${name}` })), rollout: null }
const ROLLING = { ...SETTLED, rollout: 'The pods are not ready.' }
const certificate = { ca: 'ca', cert: 'cert', key: 'key' }

const next = (state: State, wish = {}, workloads = SETTLED, wanted = {}) =>
  nextState(state, { ...WISH, ...wish }, { ...WANTED, ...wanted }, workloads)

test('a release that has what it asks for stays as it is, also while its Secrets cannot be read', () => {
  const resting = { state: STATE, steps: [], waits: null }
  expect(next(STATE)).toEqual(resting)
  expect(nextState(STATE, WISH, { inputs: '', problems: [] }, SETTLED)).toEqual(resting)
})

test('only a rotation changes the password, but the control token changes at once', () => {
  const { state } = next(STATE, {}, SETTLED, { password: 'second', controlToken: 'other' })
  expect(state).toEqual({ ...STATE, controlToken: 'other' })
})

test('links are encrypted on request, but not while pods of an earlier release may be left', () => {
  expect(next(STATE, { encryptLinks: true }, ROLLING).state).toEqual(STATE)
  const { state } = next(STATE, { encryptLinks: true })
  expect(state).toEqual({ ...STATE, encryptsLinks: true, outdated: NAMES })
  expect(next(state, {}, REPLACED).state).toMatchObject({ encryptsLinks: true, outdated: [] })
})

test("a seed in the Secret parts the nodes' secret from the next password, and only once", () => {
  const { state } = next(STATE, {}, SETTLED, { givenSeed: 'seed' })
  const isSame = (password: string): boolean => nodeSecretOf({ ...state, password }) === password
  expect([STATE.password, 'second'].map(isSame)).toEqual([true, false])
  expect(next(state, {}, SETTLED, { givenSeed: 'other' }).state.nodeSeed).toBe(state.nodeSeed)
})

test('a maxmemory that is too low for the data is put off, and the servers restart when it fits', () => {
  const wish = { memory: { ...WISH.memory, isComputed: false, maxmemory: 100 * MIB } }
  const full = next({ ...STATE, needs: needsOf(400 * MIB, false) }, wish).state
  expect(full).toMatchObject({ maxmemory: STATE.maxmemory, outdated: [] })
  expect(next(full).state).toMatchObject({ maxmemory: STATE.maxmemory, outdated: [] })
  const emptied = next({ ...full, needs: needsOf(MIB, false) }, wish).state
  expect(emptied).toMatchObject({ maxmemory: STATE.maxmemory, outdated: ['r-0'] })
  expect(next(emptied, wish, REPLACED).state).toMatchObject({ maxmemory: 100 * MIB, outdated: [] })
})

describe('revisions', () => {
  const first = next(STATE, { revision: 1 }).state
  const second = next(first, { revision: 2, given: { quorumWrites: 'no' } }).state

  test('auto keeps what was given last, and Kubernetes replaces the pods for a given value', () => {
    expect(second).toMatchObject({ modes: { quorumWrites: 'no' }, outdated: [] })
    expect(next(second, { revision: 3 }).state.modes).toEqual(second.modes)
    expect(next(second, { revision: 0 }).state).toEqual({ ...second, revisions: {} })
  })

  test('a rollback returns to the modes of its revision, and replaces the servers', () => {
    expect(next(second, { revision: 1 }).state).toMatchObject({ modes: STATE.modes, outdated: ['r-0'] })
  })

  test('only the latest are kept', () => {
    let state = STATE
    for (let revision = 1; revision <= 30; revision++) state = next(state, { revision }).state
    expect(Object.keys(state.revisions).map(Number)).toEqual(Array.from({ length: 20 }, (_, at) => 11 + at))
  })
})

test('neither a value nor a rollback changes sharedConfig', () => {
  const revisions = { 1: { ...STATE.modes, sharedConfig: 'no' } } as const
  for (const wish of [{ given: { sharedConfig: 'no' } }, { revision: 1 }]) {
    const { state } = next({ ...STATE, revisions }, wish)
    expect(state).toMatchObject({ sharing: 'yes', modes: STATE.modes, outdated: [] })
  }
})

test('the user is asked to delete the pods that the manager may not evict', () => {
  const outdated = { ...STATE, outdated: ['r-0', 'r-sentinel-0'] }
  expect(next(outdated, { evicted: ['sentinel'] }).waits).toBe('Delete these pods, one at a time: r-0.')
})

describe('TLS', () => {
  const secure = { ...STATE, hasTls: true, certificate }

  test('is switched on only when all pods are settled, and can have a certificate', () => {
    expect(next(STATE, WITH_TLS, ROLLING, { certificate })).toMatchObject({
      state: { hasTls: false, certificate },
      waits: expect.any(String),
    })
    expect(next(STATE, WITH_TLS).state).toEqual(STATE)
    expect(next(STATE, WITH_TLS, SETTLED, { certificate })).toMatchObject({ state: secure, waits: null })
  })

  test('is switched during a rollout that has stalled', () => {
    expect(nextState(secure, WISH, WANTED, ROLLING, true).state.hasTls).toBe(false)
  })

  test("replaces a cluster's nodes", () => {
    const wish = { ...WITH_TLS, memory: memoryOf(1024, { isCluster: true }) }
    expect(next(STATE, wish, SETTLED, { certificate }).state.outdated).toEqual(['r-0'])
  })

  test('keeps its certificate until it is off', () => {
    expect(next(secure, {}, ROLLING).state).toEqual(secure)
    const { state } = next(secure)
    expect(state).toEqual({ ...secure, hasTls: false })
    expect(next(state).state).toEqual(STATE)
  })

  test('takes a renewed certificate at once, and keeps the last if there is none', () => {
    const renewed = { ...certificate, cert: 'renewed' }
    expect(next(secure, WITH_TLS, ROLLING, { certificate: renewed }).state).toEqual({
      ...secure,
      certificate: renewed,
    })
    expect(next(secure, WITH_TLS).state).toEqual(secure)
  })
})

test('the URL moves to the proxies when one is ready, and stays there', () => {
  const direct = next(STATE, { proxy: null, given: { proxy: false } }).state
  expect(direct).toMatchObject({ usesProxy: false, proxyService: null })
  expect(next(direct).state).toEqual(direct)
  expect(next(STATE, { proxy: null }).state).toEqual(STATE)
  const [wish, unready] = [
    { given: { proxy: true } },
    { ...SETTLED, pods: [podOf('r-proxy-0', { isReady: false })] },
  ]
  expect(next(direct, wish, unready)).toMatchObject({
    state: { usesProxy: false },
    waits: 'No proxy is ready yet.',
  })
  expect(next(direct, wish).state).toEqual(STATE)
  expect(next(STATE, wish, unready).state).toEqual(STATE)
})

test('a change of a Secret that pods read at their start replaces them', () => {
  const { state } = next(STATE, { inputs: ['users'] }, SETTLED, { inputs: 'other' })
  expect(state.outdated).toEqual(['r-0', 'r-sentinel-0'])
  expect(next(state, { inputs: ['users'] }, REPLACED, { inputs: 'other' }).state.outdated).toEqual([])
})

test('a smaller maxmemory is noted only when all servers have it, so that going back loses nothing', () => {
  const of = (workloads: typeof SETTLED) =>
    next(STATE, { memory: memoryOf(512) }, workloads).state.maxmemory / MIB
  expect([of(ROLLING), of(SETTLED)]).toEqual([672, 288])
})

test.each<[object, RegExp]>([
  [{ fixed: { 'server.port': 7000, later: 1 } }, /server.port: .* Set it to 6379 again/],
  [{ given: { sharedConfig: 'no' } }, /server.sharedConfig: .* Set it to auto/],
  [{ againstQuorum: 'too few servers' }, /too few servers.*quorumWrites=no/],
  [{ proxy: null }, /leave out the proxies/],
  [{ memory: memoryOf(300) }, /hold 500 MiB/],
])('%j is refused', (wish, reason) => {
  const state = { ...STATE, needs: { maxmemory: 500 * MIB, limit: 628 * MIB } }
  expect(refusalsOf(state, WISH)).toEqual([])
  expect(refusalsOf(state, { ...WISH, ...wish })).toEqual([expect.stringMatching(reason)])
})

test('rendered manifests that leave out TLS keep it, until they switch it off or helm goes back', () => {
  const secure = { ...STATE, hasTls: true, guarded: ['tls.enabled', 'backup.to'] }
  const forgetful = { ...WISH, leftOut: ['tls.enabled', 'backup.to', 'auth.usersSecret'] }
  expect(next(secure, forgetful).state).toEqual(secure)
  expect(refusalsOf(secure, forgetful).join()).toMatch(
    /^These values leave out tls.enabled.*TLS stays on.*backup.to[^,]*, which/,
  )
  for (const wish of [WISH, { ...forgetful, revision: 1 }]) {
    expect(next(secure, wish).state).toMatchObject({ hasTls: false, guarded: undefined })
    expect(refusalsOf(secure, wish)).toEqual([])
  }
})
