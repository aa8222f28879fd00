/*
 * What a new release gets, and that it keeps what it has through all that helm does to it. After each step of
 * helm, the manager's decisions are applied to what helm has made.
 */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { serverDirectives } from '../../../cli/kubernetes/state/directives.ts'
import { Certificates } from '../../support/certificates.ts'
import { Manager, managed, stateIn, textsOf } from '../../support/kubernetes/manager.ts'
import {
  binding,
  chartDirectory,
  find,
  type Manifest,
  render,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'
import { ApiServer } from './api-server.ts'

const build = join(import.meta.dirname, '../../released/build-last.sh')
const scratch = mkdtempSync(join(tmpdir(), 'holdfast-charts-'))
afterAll(() => rmSync(scratch, { recursive: true }))

/** Helm packs the whole chart into each revision, and most of its bytes are dashboards. */
function slimCopy(chart: string, name: string): string {
  cpSync(chart, join(scratch, name), { recursive: true, filter: path => !/\/(files|README.md)$/.test(path) })
  return join(scratch, name)
}

const OLD = slimCopy(join(execFileSync(build, { encoding: 'utf8' }).trim(), 'helm/holdfast'), 'old')
const NEW = slimCopy(chartDirectory, 'new')
const BOTH = { 'server.quorumWrites': 'durable', 'proxy.enabled': true }
const NEITHER = { 'server.quorumWrites': 'no', 'proxy.enabled': false }

let api: ApiServer
let manager: Manager
let changes = 0
function begin(): void {
  api = new ApiServer()
  manager = new Manager()
}
beforeEach(begin)

async function helm(verb: string, ...args: string[]): Promise<string> {
  const notes = await api.helm(verb, 'holdfast', '--no-hooks', ...args)
  await manager.settle(api.objects)
  return notes
}

const apply = (verb: string, chart: string, values: Values, ...flags: string[]) =>
  helm(verb, chart, '--disable-openapi-validation', ...valueArgs(values), ...flags)
const install = (values: Values = {}, chart = NEW) => apply('install', chart, values)
/** Without any value, helm would reuse the last ones. */
const upgrade = (values: Values = {}, ...flags: string[]) =>
  apply('upgrade', NEW, { 'commonAnnotations.change': `${changes++}`, ...values }, ...flags)

/** As Argo CD does it: without a look into the cluster. */
async function sync(values: Values = {}): Promise<void> {
  const objects = render(values)
  api.objects = api.objects.filter(({ kind }) => kind === 'Secret' || kind === 'ConfigMap')
  for (const object of objects) api.apply(object)
  await manager.settle(api.objects)
}

function modes(objects: Manifest = api.objects): string {
  const { quorumWrites, proxy } = stateIn(objects)!.modes
  const hasPods = objects.some(
    ({ kind, metadata }) => kind === 'Deployment' && metadata.name === 'holdfast-proxy',
  )
  const hasProxy = binding(objects).host!.startsWith('holdfast-proxy.')
  expect([hasProxy, hasProxy && !hasPods]).toEqual([proxy, false])
  return hasProxy ? `${quorumWrites} proxy` : quorumWrites
}

const maxmemory = (objects = api.objects) => stateIn(objects)!.maxmemory / 2 ** 20
const serverPod = (objects = api.objects) => find(objects, 'StatefulSet', 'holdfast').spec.template
const request = (objects = api.objects) => serverPod(objects).spec.containers[0].resources.requests?.memory

const podTemplates = (objects = api.objects) =>
  Object.fromEntries(
    objects.flatMap(({ metadata, spec }) => (spec?.template ? [[metadata.name, spec.template]] : [])),
  )

describe('a new release', () => {
  test('gets both, and its notes begin with the URL and say how to get undo', {
    tags: 'release',
  }, async () => {
    const notes = await install()
    expect(modes()).toBe('durable proxy')
    expect(notes).toContain('NOTES:\nURL: redis://holdfast-proxy.default.svc.cluster.local:6379\n')
    expect(notes).not.toContain('WARNING')
    expect(notes).not.toContain(binding(api.objects).password)
    const flags = /helm upgrade .* (--reset.*)/.exec(notes)![1]!.replaceAll(/[<>]/g, '').split(' ')
    expect(await upgrade({}, ...flags)).toContain('Undo is on, from s3://bucket/holdfast')
  })

  const own = { apiVersion: 'v1', kind: 'Service', metadata: { name: '{{ .Release.Name }}-proxy' } }
  const sets: [Values, string, string][] = [
    [{ 'server.replicas': 1, 'sentinel.replicas': 1 }, 'no proxy', 'needs 3 servers'],
    [{ 'server.replicas': 2, 'server.resources.limits.memory': '512Mi' }, 'no proxy', 'needs 3 servers'],
    [{ 'server.podDisruptionBudget.maxUnavailable': '50%' }, 'no proxy', 'without 2 of 3'],
    [{ 'server.persistence.enabled': false }, 'no proxy', 'on a volume'],
    [{ 'server.persistence.appendonly': false }, 'no proxy', 'on a volume'],
    [{ 'cluster.enabled': true }, 'durable proxy', 'Give those clusterUri'],
    [{ 'follow.host': 'redis', 'auth.enabled': false }, 'durable', 'URL: redis://holdfast-primary.'],
    [{ 'proxy.port': 9379 }, 'durable', 'the port of clients'],
    [
      { proxy: null, 'services.proxy': null, 'server.resources': null, 'server.maxmemory': 0 },
      'durable proxy',
      'neither a memory limit',
    ],
    [{ 'server.config.rename-command': ['KEYS ""', 'multi m'] }, 'durable', 'needs multi'],
    [{ 'server.config.rename-command': 'KEYS ""', 'tls.enabled': true }, 'durable proxy', 'URL: rediss:'],
    [{ extraObjects: [own] }, 'durable', 'a proxy of their own'],
    [{ ...NEITHER, 'server.quorumWrites': false }, 'no', 'durable switches them on'],
  ]

  test.each(sets)('with %j gets: %s', { tags: 'release' }, async (values, wanted, note) => {
    expect(await install(values)).toContain(note)
    expect(modes()).toBe(wanted)
  })

  test.each([
    ['*', 'durable proxy'],
    ['holdfast-proxy', 'durable proxy'],
    ['holdfast-primary', 'durable'],
  ])('with a certificate for %s gets: %s', { tags: 'release' }, async (name, wanted) => {
    const files = new Certificates()
    onTestFinished(() => files.remove())
    files.make('tls', 'ca', { more: ['-addext', `subjectAltName=DNS:${name}.default.svc.cluster.local`] })
    const data = Object.fromEntries(
      ['tls.crt', 'tls.key', 'ca.crt'].map(file => [file, btoa(files.read(file))]),
    )
    api.put({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'mine' }, data })
    await install({ tls: { enabled: true, existingSecret: 'mine' } })
    expect(modes()).toBe(wanted)
  })

  test('needs no right on claims, nor does its upgrade', async () => {
    api.forbidden = ['PersistentVolumeClaim']
    await install()
    await upgrade()
    expect(modes()).toBe('durable proxy')
  })

  test('leaves the name of the proxies to a Service that has it', async () => {
    api.put({ ...own, metadata: { name: 'holdfast-proxy' } })
    expect(await install()).toContain('another Service has the name')
    expect(modes()).toBe('durable')
  })

  test('is shown by a dry run on the server, to which one on the client points', async () => {
    expect(await apply('install', NEW, {}, '--dry-run=client')).toContain('--dry-run=server shows')
    const shown = await apply('install', NEW, {}, '--dry-run=server')
    expect(shown).toContain('The proxy is on')
    expect(shown).not.toContain('This dry run')
  })

  test('runs its proxies where its sentinels may run', async () => {
    const sentinel = { nodeSelector: { pool: 'data' }, tolerations: [{ key: 'data', operator: 'Exists' }] }
    await install({ sentinel })
    expect(find(api.objects, 'Deployment', 'holdfast-proxy').spec).toMatchObject({
      template: { spec: sentinel },
    })
  })

  test('is the same by helm template', async () => {
    expect(modes(await managed(render()))).toBe('durable proxy')
  })
})

test.each<Values>([{}, { 'cluster.enabled': true, 'tls.enabled': true, 'backup.to': 's3://bucket/shop' }])(
  'with %j, no change of the route replaces a pod or changes a Secret',
  { tags: 'release' },
  async values => {
    const secrets = () =>
      ['auth', 'tls', 'bus', 'binding'].map(name => textsOf(api.objects, `holdfast-${name}`))
    await install(values)
    const before = [podTemplates(), secrets()]
    await upgrade(values)
    expect([podTemplates(), secrets()]).toEqual(before)
    await sync(values)
    expect([podTemplates(), secrets()]).toEqual(before)
  },
)

describe.each([
  ['helm', upgrade],
  ['plain manifests', sync],
])('by %s, a release of 0.7.0 keeps its logins, modes, memory and URL', (_, route) => {
  const check = async (values: Values, once: Values = {}) => {
    const facts = () => [
      stateIn(api.objects)!.sharing,
      modes(),
      maxmemory(),
      binding(api.objects),
      ...['auth', 'tls', 'bus'].map(name => textsOf(api.objects, `holdfast-${name}`)),
    ]
    await install({ ...values, ...once }, OLD)
    const before = facts()
    await route(values)
    expect([facts(), manager.said]).toMatchObject([before, []])
  }
  test('with TLS and backups', { tags: 'release' }, () =>
    check({ 'tls.enabled': true, 'backup.to': 's3://bucket/shop' }),
  )
  test('without any mode', { tags: 'release' }, () => check({}, { ...NEITHER, 'server.sharedConfig': 'no' }))
  test('a cluster', { tags: 'release' }, () => check({ 'cluster.enabled': true }))
})

test('a release of 0.7.0 without a manager is refused, and keeps its password by the way out', async () => {
  const values = { 'rbac.create': false }
  await install(values, OLD)
  const { password } = binding(api.objects)
  await expect(upgrade(values)).rejects.toThrow('Upgrade it to 0.7.0 with rbac.create=true first')
  await apply('upgrade', OLD, { 'rbac.create': true })
  await upgrade()
  expect([modes(), binding(api.objects).password]).toEqual(['receipt proxy', password])
})

const RESTORE = { 'backup.restore.from': 's3://bucket/shop' }
const restoresNow = () => api.objects.some(({ kind }) => kind === 'Job')

test('as a dependency that an upgrade adds, it is a new release', async () => {
  const parent = join(scratch, 'shop')
  mkdirSync(parent)
  writeFileSync(join(parent, 'Chart.yaml'), '{apiVersion: v2, name: shop, version: 1.0.0}')
  await install({}, parent)
  slimCopy(NEW, 'shop/charts/holdfast')
  await apply('upgrade', parent, { 'holdfast.backup.to': 's3://bucket/shop' })
  expect([modes(), maxmemory()]).toEqual(['durable proxy', 564])
  expect(stateIn(api.objects)!.sharing).toBe('yes')
})

test('a release that has only lost its ConfigMap is not new', async () => {
  await install(NEITHER)
  api.objects = api.objects.filter(({ metadata }) => metadata.name !== 'holdfast-server')
  await upgrade()
  expect(modes()).toBe('no')
})

test('an installation that has never come up is still new, and still has to be restored', async () => {
  const smaller = { ...RESTORE, 'server.replicas': 1 }
  await install(RESTORE)
  await expect(upgrade(smaller)).rejects.toThrow('keeps its quorum writes')
  const state = JSON.stringify({ ...stateIn(api.objects), stage: 'new' })
  find(api.objects, 'Secret', 'holdfast-state').data = { state: btoa(state) }
  await upgrade(smaller)
  expect([modes(), restoresNow()]).toEqual(['no proxy', true])
  await upgrade(smaller)
  expect(restoresNow()).toBe(false)
})

function testKeeping(values: Values, wanted: string, chart: string): void {
  test.each(['--reset-values', '--reuse-values'])('with %s', { tags: 'release' }, async flag => {
    await install(values, chart)
    const before = request()
    await upgrade({}, flag)
    expect([modes(), request()]).toEqual([wanted, before])
    const pod = serverPod()
    await upgrade({}, flag)
    expect([modes(), serverPod()]).toEqual([wanted, pod])
  })

  test('after a rollback, and then over its volumes', { tags: 'release' }, async () => {
    await install(values, chart)
    await upgrade(wanted === 'no' ? BOTH : NEITHER)
    expect(modes()).not.toBe(wanted)
    await helm('rollback')
    expect(modes()).toBe(wanted)
    await upgrade()
    expect(modes()).toBe(wanted)
    await helm('uninstall')
    await install()
    expect(modes()).toBe(wanted)
  })
}

describe('a release keeps its modes', () => {
  describe('of 0.7.0', () => testKeeping({}, 'receipt proxy', OLD))
  describe('of this chart', { tags: 'release' }, () => testKeeping({}, 'durable proxy', NEW))
  describe('of this chart with neither', { tags: 'release' }, () => testKeeping(NEITHER, 'no', NEW))
})

test('over the volumes of 0.7.0 a release has their modes and their password', async () => {
  await install(NEITHER, OLD)
  const { password } = binding(api.objects)
  await helm('uninstall')
  api.objects = api.objects.filter(({ kind }) => kind !== 'Secret')
  await install()
  expect([modes(), binding(api.objects).password]).toEqual(['no', password])
})

test('a release of 0.7.0 keeps its clients in other namespaces, and is told how to end that', async () => {
  const clients = () => find(api.objects, 'NetworkPolicy', 'holdfast-proxy').spec.ingress[1].from
  await install({}, OLD)
  for (let n = 0; n < 2; n++) {
    expect(await upgrade()).toContain('Every pod of the cluster may connect, as before')
    expect(clients()).toBeUndefined()
  }
})

test('over kept volumes, the proxy yields to other values, and quorum writes name the way out', async () => {
  await install()
  await helm('uninstall')
  await install({ 'server.replicas': 2 })
  expect(manager.said).toEqual([expect.stringMatching(/needs 3 servers.*set server.quorumWrites=no/)])
  await helm('uninstall')
  await install({ 'follow.host': 'redis', 'auth.enabled': false })
  expect(modes()).toBe('durable')
})

test('a rollback switches TLS on again, with the certificate that clients trust', {
  tags: 'release',
}, async () => {
  await install({ 'tls.enabled': true })
  const before = binding(api.objects)
  await upgrade()
  expect(binding(api.objects).uri).toMatch(/^redis:/)
  await helm('rollback')
  expect(binding(api.objects)).toEqual(before)
})

test('once the volumes are deleted, a release is new again', { tags: 'release' }, async () => {
  await install(NEITHER)
  await helm('uninstall')
  manager.volume = null
  await install()
  expect(modes()).toBe('durable proxy')
})

test("a release of another name takes over a cluster's volumes and mode", { tags: 'release' }, async () => {
  const values = {
    fullnameOverride: 'holdfast',
    'auth.enabled': false,
    cluster: { enabled: true, existingSecret: 'bus' },
  }
  api.put({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'bus' },
    data: { secret: btoa('s'.repeat(16)) },
  })
  await install({ ...values, 'server.quorumWrites': 'fsync' })
  await helm('uninstall')
  await api.helm('install', 'other', NEW, '--disable-openapi-validation', ...valueArgs(values))
  expect(modes(await manager.settle(api.objects))).toBe('fsync proxy')
})

test('a running cluster gets the proxy only when it asks, and then keeps it and its maxmemory', {
  tags: 'release',
}, async () => {
  const nodeSelector = { pool: 'data' }
  const values = {
    cluster: { enabled: true, manager: { nodeSelector } },
    'server.resources.limits.memory': '512Mi',
  }
  const coverage = () => {
    const { env } = find(api.objects, 'StatefulSet', 'holdfast-shard-0').spec.template.spec.containers[0]
    const own = JSON.parse(env.find(({ name }) => name === 'HOLDFAST_VALUES').value)
    return serverDirectives(stateIn(api.objects)!, own)['cluster-require-full-coverage']
  }
  const state = () => [modes(), maxmemory(), coverage()]
  await install({ ...values, ...NEITHER })
  expect(await upgrade(values)).toContain('proxy.enabled=true switches it on')
  expect(state()).toEqual(['no', 288, undefined])
  expect(await upgrade({ 'proxy.enabled': true }, '--reset-then-reuse-values')).toContain(
    '64Mi for subscribers behind the proxy',
  )
  await upgrade(values)
  expect(state()).toEqual(['no proxy', 288, 'no'])
  expect(find(api.objects, 'Deployment', 'holdfast-proxy').spec.template.spec).toMatchObject({ nodeSelector })
})

test('no other value switches a mode on or off', { tags: 'release' }, async () => {
  await install()
  await expect(upgrade({ 'server.replicas': 2 })).rejects.toThrow('until you set server.quorumWrites=no')
  await expect(upgrade({ 'proxy.port': 9379 })).rejects.toThrow('until you set proxy.enabled=false')
  await upgrade({ 'server.quorumWrites': 'no' })
  await upgrade({ 'server.replicas': 2 })
  await upgrade({ 'server.replicas': 3 })
  expect(modes()).toBe('no proxy')
})

test('a small release keeps its lowered maxmemory', async () => {
  const mebibytes = 236
  const small = { 'server.resources.limits.memory': '512Mi' }
  await install(small)
  await upgrade(small)
  expect(maxmemory()).toBe(mebibytes)
  await helm('uninstall')
  await install(small)
  expect(maxmemory()).toBe(mebibytes)
  await upgrade({ ...small, 'proxy.enabled': false })
  expect(maxmemory()).toBe(mebibytes)
})

describe('room for backups', () => {
  const backups = { 'backup.to': 's3://bucket/shop' }

  test('is left by a new release, and stays', async () => {
    expect(await install(backups)).not.toContain('can be killed')
    expect([maxmemory(), request()]).toEqual([564, '1024Mi'])
    await upgrade(backups)
    await helm('uninstall')
    await install(backups)
    expect(maxmemory()).toBe(564)
  })

  test('is not taken from a release that runs, which is told the limit that it needs', async () => {
    const values = { ...backups, ...BOTH }
    await install()
    expect(await upgrade(values)).toContain('for backups, which is 1161Mi')
    expect(maxmemory()).toBe(672)
    const notes = await upgrade({ ...values, 'server.resources.limits.memory': '1161Mi' })
    expect(notes).not.toContain('can be killed')
    expect(maxmemory()).toBe(672)
  })

  test('is not taken from data whose size is unknown', async () => {
    await install({ ...backups, 'backup.restore.from': 's3://bucket/shop' })
    expect([maxmemory(), maxmemory(await managed(render(backups)))]).toEqual([672, 564])
  })

  test.each(['1GB', 2 ** 30])('is requested, with a buffer of %s', size => {
    const values = { 'server.maxmemory': '100mb', 'server.resources.limits': null }
    expect(request(render({ ...backups, ...values, 'server.config.backup-buffer-size': size }))).toBe(
      '1443Mi',
    )
  })
})

describe('the memory request', () => {
  test.each<[Values, string]>([
    [{}, '1013Mi'],
    [{ 'server.resources.limits.memory': '8Gi' }, '7196Mi'],
    [{ 'server.resources.limits.memory': 500_000_000 }, '476Mi'],
    [{ 'server.maxmemory': '896MB' }, '1024Mi'],
    [{ 'server.maxmemory': '2gb', 'server.resources.limits': null }, '2596Mi'],
    [{ 'server.resources.limits': null, 'server.maxmemory': 0 }, '512Mi'],
    [{ 'server.resources.requests.memory': '200Mi' }, '200Mi'],
  ])('with %j is %s, also for a restore', (values, wanted) => {
    const objects = render({ ...values, 'backup.restore.from': 's3://bucket/shop' })
    expect(request(objects)).toBe(wanted)
    expect(
      objects.find(({ kind }) => kind === 'Job')!.spec.template.spec.containers[0].resources.requests.memory,
    ).toBe(wanted)
  })

  test.each(['small', 'medium', 'large'])(
    'draws no warning in the size %s',
    { tags: 'release' },
    async size => {
      const notes = await apply('install', NEW, {}, '-f', join(NEW, `sizes/${size}.yaml`))
      expect(notes).not.toContain('WARNING')
    },
  )

  test('that is smaller stays, with a warning, until maxmemory changes', { tags: 'release' }, async () => {
    await install({ 'server.resources.requests.memory': '512Mi' })
    expect(await upgrade()).toContain('requests 512Mi of memory, which is less than its maxmemory')
    expect(await upgrade({ 'server.maxmemory': '600mb' })).not.toContain('WARNING')
    expect(request()).toBe('930Mi')
  })
})

test('a cache evicts and has no volumes, and no release changes between a cache and a store', {
  tags: 'release',
}, async () => {
  await install({ cache: true })
  expect(modes()).toBe('durable proxy')
  expect(JSON.stringify(api.objects)).toContain('allkeys-lru\\ncache-mode yes\\nappendonly no\\nsave \\"\\"')
  expect(find(api.objects, 'StatefulSet', 'holdfast').spec.volumeClaimTemplates).toBeUndefined()
  expect(serverPod().spec.containers[0].env).toContainEqual({ name: 'HOLDFAST_EPHEMERAL', value: 'yes' })
  await expect(upgrade()).rejects.toThrow('this release is a cache')
  begin()
  await install()
  await expect(upgrade({ cache: true })).rejects.toThrow('this release is a store')
})
