/* What the manager makes of a release that has no state. */
import { describe, expect, test } from 'vitest'
import { newCertificate } from '../../../cli/kubernetes/manager/certificate.ts'
import { firstState, pastOf } from '../../../cli/kubernetes/manager/first-state.ts'
import type { Found } from '../../../cli/kubernetes/state/state.ts'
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
const NEW = { found: null }

const volumes = (...said: (Found | null)[]) => new Map(said.map((found, at) => [`r-${at}`, found]))

describe('the past of a release', () => {
  test('is empty when all volumes are', () => {
    expect(pastOf(WISH, volumes(null, null, null), [], 0)).toEqual(NEW)
  })

  test('waits for a silent server, and for ever if most are silent', () => {
    expect(pastOf(WISH, volumes(null, null), [], 0)).toMatch(/have not said .*: r-2\.$/)
    expect(pastOf(WISH, volumes(null, null), [], LONG_MS)).toEqual(NEW)
    expect(pastOf(WISH, volumes(null), [], LONG_MS)).toContain('r-1, r-2')
    expect(pastOf({ servers: { r: 2 } }, volumes(null), [], LONG_MS)).toContain('r-1')
  })

  test('is what any used volume has, and of several the latest copy of the state', () => {
    const [older, newer] = [1, 2].map(writtenAt => ({ ...STATE, writtenAt }))
    expect(pastOf(WISH, volumes(null, EARLIER, null), [], 0)).toEqual({ found: EARLIER })
    expect(pastOf(WISH, volumes(EARLIER, newer, older), [], 0)).toEqual({ found: newer })
  })

  test('is only a whole state while a server is ready', () => {
    const pods = [podOf('r-2')]
    for (const found of [null, EARLIER])
      expect(pastOf(WISH, volumes(found, found, found), pods, LONG_MS)).toContain('Servers are running')
    expect(pastOf(WISH, volumes(STATE), pods, 0)).toEqual({ found: STATE, running: STATE })
  })

  test.each(['r-1', 'r-sentinel-0'])('is not guessed while %s is of a release without a manager', name => {
    const pods = [podOf(name, { isManaged: false, isReady: false })]
    for (const found of [null, EARLIER, STATE])
      expect(pastOf(WISH, volumes(found, found, found), pods, LONG_MS)).toContain(`manager: ${name}. Go back`)
  })
})

describe('the first state', () => {
  test("has encrypted links and the nodes' own secret if the release is new, or has had them", () => {
    const of = (found: Found | null, wish = WISH) => {
      const { encryptsLinks, nodeSeed } = firstState(wish, { ...WANTED, nodeSeed: 'fresh' }, found)!
      return [encryptsLinks, nodeSeed]
    }
    expect(of(null)).toEqual([true, 'fresh'])
    expect(of(null, { ...WISH, encryptLinks: false })).toEqual([false, 'fresh'])
    expect(of(EARLIER)).toEqual([undefined, undefined])
    expect(of({ ...STATE, encryptsLinks: true, nodeSeed: 'kept' })).toEqual([true, 'kept'])
  })

  test('of a new release has all modes, except those that the values switch off', () => {
    expect(firstState(WISH, WANTED, null)).toEqual({ ...STATE, stage: 'new', encryptsLinks: true })
    expect(firstState({ ...WISH, given: { quorumWrites: 'no' }, proxy: null }, WANTED, null)).toMatchObject({
      modes: { quorumWrites: 'no', sharedConfig: 'yes', proxy: false },
      usesProxy: false,
      proxyService: null,
    })
  })

  test('waits for a password, and for a certificate', () => {
    expect(firstState(WISH, { ...WANTED, password: undefined }, null)).toBeNull()
    expect(firstState(WITH_TLS, WANTED, null)).toBeNull()
  })

  test.each([
    ['r-proxy.shop.svc', true],
    ['r-primary.shop.svc', false],
  ])('with a certificate for %s uses the proxies: %s', async (name, usesProxy) => {
    const certificate = await newCertificate('ca', 'r', { names: [name], addresses: [] })
    const state = firstState(WITH_TLS, { ...WANTED, certificate }, null)
    expect(state).toMatchObject({ hasTls: true, certificate, usesProxy })
  })

  test.each([
    [true, true],
    [false, false],
    [undefined, true],
  ])('over volumes keeps their modes; with a proxy of %s it has one: %s', (had, proxy) => {
    const found = { ...EARLIER, modes: { ...EARLIER.modes, proxy: had } }
    expect(firstState({ ...WISH, memory: memoryOf(512) }, WANTED, found)).toMatchObject({
      stage: 'idle',
      modes: { ...EARLIER.modes, proxy },
      sharing: 'no',
      maxmemory: 288 * MIB,
      password: WANTED.password,
    })
  })

  test('over volumes takes another sharedConfig, because all pods start by it', () => {
    expect(firstState({ ...WISH, given: { sharedConfig: 'yes' } }, WANTED, EARLIER)!.sharing).toBe('yes')
  })

  test('gives up no memory that data from elsewhere may need', () => {
    const of = (bringsData: boolean) =>
      firstState({ ...WISH, memory: memoryOf(512), bringsData }, WANTED, null)
    expect([of(false)!.maxmemory / MIB, of(true)!.maxmemory / MIB]).toEqual([236, 288])
  })
})
