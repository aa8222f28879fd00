/* What the manager makes of a release that has no state. */
import { describe, expect, test } from 'vitest'
import { newCertificate } from '../../../cli/kubernetes/manager/certificate.ts'
import { firstState, pastOf } from '../../../cli/kubernetes/manager/first-state.ts'
import { type Found, UNKNOWN } from '../../../cli/kubernetes/state/state.ts'
import { MIB, memoryOf, podOf, STATE, WANTED, WISH, WITH_TLS } from '../../support/kubernetes/states.ts'

const LONG_MS = 3_600_000
const EARLIER: Found = {
  modes: { quorumWrites: 'no', sharedConfig: 'no' },
  maxmemory: 288 * MIB,
  password: 'earlier',
  controlToken: 'earlier-token',
  busSecret: '',
  hasTls: false,
  certificate: null,
}
const NEW = { found: null, isServing: false }

const volumes = (...said: (Found | null)[]) => new Map(said.map((found, at) => [`r-${at}`, found]))

describe('the past of a release', () => {
  test('is empty when all volumes are', () => {
    expect(pastOf(WISH, volumes(null, null, null), null, [], 0)).toEqual(NEW)
  })

  test('waits for a silent server, and for ever if most are silent', () => {
    expect(pastOf(WISH, volumes(null, null), null, [], 0)).toMatch(/have not said .*: r-2\.$/)
    expect(pastOf(WISH, volumes(null, null), null, [], LONG_MS)).toEqual(NEW)
    expect(pastOf(WISH, volumes(null), null, [], LONG_MS)).toContain('r-1, r-2')
    expect(pastOf({ servers: { r: 2 } }, volumes(null), null, [], LONG_MS)).toContain('r-1')
  })

  test('is what any used volume has, and of several the latest copy of the state', () => {
    const [older, newer] = [1, 2].map(writtenAt => ({ ...STATE, writtenAt }))
    expect(pastOf(WISH, volumes(null, EARLIER, null), null, [], 0)).toEqual({ ...NEW, found: EARLIER })
    expect(pastOf(WISH, volumes(EARLIER, newer, older), null, [], 0)).toEqual({ ...NEW, found: newer })
  })

  test('is never empty while a server is ready', () => {
    const pods = [podOf('r-0', { isManaged: false })]
    expect(pastOf(WISH, volumes(null, null, null), null, pods, LONG_MS)).toContain('Servers are running')
    expect(pastOf(WISH, volumes(), EARLIER, pods, 0)).toEqual({ found: EARLIER, isServing: true })
  })

  test('is what a running server says, although a volume says otherwise', () => {
    expect(pastOf(WISH, volumes(STATE), EARLIER, [podOf('r-1')], 0)).toEqual({
      found: EARLIER,
      isServing: true,
    })
  })

  test('is not empty while a sentinel of an earlier chart runs', () => {
    const pods = [podOf('r-sentinel-0', { isManaged: false })]
    expect(pastOf(WISH, volumes(null, null, null), null, pods, 0)).toEqual({ ...NEW, found: UNKNOWN })
  })

  test('counts on servers of an earlier chart that are not ready', () => {
    const pods = [podOf('r-1', { isManaged: false, isReady: false })]
    expect(pastOf(WISH, volumes(EARLIER), null, pods, LONG_MS)).toEqual({ found: EARLIER, isServing: true })
  })
})

describe('the first state', () => {
  test('of a new release has all modes, except those that the values switch off', () => {
    expect(firstState(WISH, WANTED, NEW, false)).toEqual({ ...STATE, stage: 'new' })
    expect(
      firstState({ ...WISH, given: { quorumWrites: 'no' }, proxy: null }, WANTED, NEW, true),
    ).toMatchObject({
      modes: { quorumWrites: 'no', sharedConfig: 'yes', proxy: false },
      usesProxy: false,
      proxyService: null,
    })
  })

  test('waits for a password, and for a certificate', () => {
    expect(firstState(WISH, { ...WANTED, password: undefined }, NEW, false)).toBeNull()
    expect(firstState(WITH_TLS, WANTED, NEW, false)).toBeNull()
  })

  test.each([
    ['r-proxy.shop.svc', true],
    ['r-primary.shop.svc', false],
  ])('with a certificate for %s uses the proxies: %s', async (name, usesProxy) => {
    const certificate = await newCertificate('ca', 'r', { names: [name], addresses: [] })
    const state = firstState(WITH_TLS, { ...WANTED, certificate }, NEW, false)
    expect(state).toMatchObject({ hasTls: true, certificate, usesProxy })
  })

  test('of servers that run is what they have, whatever is wanted', () => {
    const wish = { ...WITH_TLS, given: { sharedConfig: 'yes', proxy: true } } as const
    expect(firstState(wish, WANTED, { found: EARLIER, isServing: true }, false)).toMatchObject({
      ...EARLIER,
      stage: 'serving',
      modes: { quorumWrites: 'no', sharedConfig: 'yes', proxy: true },
      sharing: 'no',
      usesProxy: false,
    })
    expect(firstState(WITH_TLS, WANTED, { found: STATE, isServing: true }, false)).toEqual(STATE)
  })

  test.each([true, false])('over volumes keeps their modes, with a proxy: %s', proxy => {
    const wish = { ...WISH, memory: memoryOf(512) }
    expect(firstState(wish, WANTED, { found: EARLIER, isServing: false }, proxy)).toMatchObject({
      stage: 'idle',
      modes: { ...EARLIER.modes, proxy },
      maxmemory: 288 * MIB,
      password: WANTED.password,
    })
  })

  test('gives up no memory that data from elsewhere may need', () => {
    const of = (bringsData: boolean) =>
      firstState({ ...WISH, memory: memoryOf(512), bringsData }, WANTED, NEW, false)
    expect([of(false)!.maxmemory / MIB, of(true)!.maxmemory / MIB]).toEqual([236, 288])
  })
})
