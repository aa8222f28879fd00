/* What the manager puts right, what it names, and which alarms it holds back. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Release } from '../../../cli/core/pod/release.ts'
import { driftOf } from '../../../cli/kubernetes/manager/drift.ts'
import { Events } from '../../../cli/kubernetes/manager/events.ts'
import { Inspector } from '../../../cli/kubernetes/manager/inspector.ts'
import { Replacements } from '../../../cli/kubernetes/manager/replacements.ts'
import { Secrets } from '../../../cli/kubernetes/secrets.ts'
import { findingsIn, statusObject } from '../../../cli/kubernetes/status-map.ts'
import { fingerprint } from '../../../shared/journal/fingerprint.ts'
import { podOf, STATE, WISH } from '../../support/kubernetes/states.ts'

const RELEASE = { name: 'r', fullname: 'r', namespace: 'shop', isRendered: false } as Release
const wish = { ...WISH, selector: 'name=r', sizes: { r: 3, 'r-proxy': 2 } }
const NOTHING = { pods: [], lives: [], sets: [], rollout: null }
const setOf = (name: string, size: number, more = {}) => {
  return { name, size, kind: name === 'r' ? 'statefulset' : 'deployment', shortage: null, ...more }
}

/** Each request but a GET, as its path's last words and its body. */
let writes: [string, object][]
const apiWith = (answer: object = {}) => ({
  async ask(method: string, path: string, body: object) {
    if (method !== 'GET') writes.push([path.replace(/.*\/shop\/|\?.*/g, ''), body])
    return JSON.stringify({ metadata: {}, ...answer })
  },
})
const quiet = async () => {}

beforeEach(() => {
  writes = []
  vi.useFakeTimers({ toFake: ['Date'] })
})
afterEach(() => void vi.useRealTimers())
const pass = (ms: number) => vi.setSystemTime(Date.now() + ms)

test.each([
  ['too few servers', setOf('r', 1), 3, [3]],
  ['too many', setOf('r', 5), 3, [3]],
  ['too many, of a sync set that is not known', setOf('r', 5), null, []],
  ['stopped servers', setOf('r', 0), 3, []],
  ['too many proxies', setOf('r-proxy', 4), 3, [2]],
  ["an autoscaler's proxies", setOf('r-proxy', 4, { isAutoscaled: true }), 3, []],
])('%s are scaled, once that has lasted', async (_, set, voters, sizes) => {
  const replacements = new Replacements({ POD_NAMESPACE: 'shop' }, apiWith(), quiet)
  const round = () => replacements.keepSizes(STATE, wish, { ...NOTHING, sets: [set] }, voters)
  await round()
  expect(writes).toEqual([])
  pass(3000)
  await round()
  expect(writes.map(([, { spec }]) => spec.replicas)).toEqual(sizes)
})

test('Kubernetes is made to try a refused proxy again, each time that one has gone', async () => {
  const replacements = new Replacements({ POD_NAMESPACE: 'shop' }, apiWith(), quiet)
  const round = (pods: number, shortage: string | null) =>
    replacements.retryProxies({
      sets: [setOf('r-proxy', 2, { shortage })],
      lives: Array(pods).fill({ component: 'proxy' }),
    })
  await round(2, null)
  await round(2, 'exceeded quota')
  await round(1, 'exceeded quota')
  await round(1, 'exceeded quota')
  expect(writes.map(([, { spec }]) => spec.replicas)).toEqual([3, 2])
})

test('what it may not mend is named with a command', () => {
  const objects = { 'api/v1/services': ['r-proxy', 'r-primary', 'r-data'], 'api/v1/configmaps': ['r-server'] }
  const selector = { name: 'r', 'app.kubernetes.io/component': 'server' }
  const services = ['r-primary', 'r-data'].map(name => ({ metadata: { name }, spec: { selector } }))
  const sets = [setOf('r', 0), setOf('r-proxy', 2, { shortage: 'exceeded quota' })]
  const lives = [{ name: 'r-restore-a', component: 'restore', endsBy: null, obstacle: 'No backup is there.' }]
  const live = new Map([['api/v1/services', services]])
  const found = driftOf(RELEASE, { ...wish, objects }, live, { ...NOTHING, sets, lives })
  expect(found.map(({ severity, text }) => `${severity} ${text}`)).toEqual(
    [
      /^critical .* lacks services\/r-proxy.*"helm -n shop upgrade r <chart> --reset-then-reuse-values"/,
      /^critical .* r-primary has another selector.*kubectl -n shop patch .*"holdfast.io\/role":"primary"/,
      /^critical r is scaled to 0.*scale statefulset\/r --replicas=3/,
      /^warning .* pod of r-proxy \(exceeded quota\)/,
      /^critical The release serves nobody.*No backup is there\. It/,
    ].map(pattern => expect.stringMatching(pattern)),
  )
})

test('a claim grows once and never shrinks, and the operator is reminded of each new token', async () => {
  const inspector = new Inspector(apiWith({ spec: { resources: { requests: { storage: '8Gi' } } } }), quiet)
  const asked = { ...wish, growing: { 'data-r-0': 9 * 2 ** 30, 'data-r-1': 8e9 }, reminder: 'r' }
  const workloads = { ...NOTHING, pods: [podOf('r-0'), podOf('r-1')] }
  for (const controlToken of ['a', 'a', 'b'])
    await inspector.round(RELEASE, { wish: asked, workloads, state: { ...STATE, controlToken } }, null)
  expect(writes).toMatchObject([
    ['persistentvolumeclaims/data-r-0', { spec: { resources: { requests: { storage: '9Gi' } } } }],
    ['prometheusrules/r', {}],
    ['prometheusrules/r', {}],
  ])
})

test('a key that a person has patched is left without an owner', async () => {
  const owners = ['helm', 'kubectl-patch'].map(manager => ({ manager, operation: 'Update' }))
  await new Secrets(apiWith(), 'shop').disown({ name: 'r-auth', version: '1', data: {}, owners })
  expect(writes).toEqual([
    ['secrets/r-auth', { metadata: { resourceVersion: '1', managedFields: [owners[0]] } }],
  ])
})

test('the tools read the findings of the status, and notice a manager that is silent', () => {
  const findings = [{ reason: 'Stopped', severity: 'critical', text: 'r: start it.' }] as const
  const { data } = statusObject({ conditions: [], findings, primaries: [], change: null, backupMs: 0 })
  const read = (ageMs: number) => findingsIn(RELEASE, { ...data, checked: new Date(0).toISOString() }, ageMs)
  expect([data.health, read(60_000)]).toEqual(['critical', findings])
  expect(read(120_000)).toMatchObject([{ reason: 'ManagerSilent' }])
})

test.each([
  ['a replaced pod that is back', {}, true, []],
  ['a replaced pod that stays away', {}, false, ['ReplicaDown']],
  ['a pod that has crashed', { hasCrashed: true }, true, ['ReplicaDown', 'ReplicaDownEnded']],
  ['backups that differ in an update', { readyAt: 0, code: 'backup-differs' }, true, []],
  ['a pod that was ready before', { readyAt: 0 }, true, ['ReplicaDown', 'ReplicaDownEnded']],
])('the alarm of %s gives the events %j', async (_, more, ends, reasons) => {
  const events = new Events(apiWith(), 'shop', 'r-manager', () => {})
  const lives = [
    { name: 'r-1', component: 'server', createdAt: Date.now(), readyAt: null, endsBy: null, ...more },
    { name: 'r-2', component: 'server', endsBy: Date.now() + 30_000 },
  ]
  const condition = { code: more.code ?? 'replica-down', address: 'r-1.r-data:6379', state: 'began' }
  const began = { id: 'a', at: new Date().toISOString(), severity: 'warning', text: '', condition }
  const end = {
    ...began,
    id: fingerprint('a'),
    severity: 'info',
    condition: { ...condition, state: 'ended' },
  }
  await events.mirrorJournal([began], lives, false)
  pass(200_000)
  await events.mirrorJournal(ends ? [began, end] : [began], [], false)
  expect(writes.map(([, { reason }]) => reason)).toEqual(reasons)
})
