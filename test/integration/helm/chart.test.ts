/*
 * The chart in helm: it passes strict linting, renders a matrix of values into objects that Kubernetes
 * accepts, refuses invalid values by their path, and renders the same output as before (golden/).
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Deployment } from 'kubernetes-models/apps/v1/Deployment'
import { StatefulSet } from 'kubernetes-models/apps/v1/StatefulSet'
import { NetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1/NetworkPolicy'
import { PodDisruptionBudget } from 'kubernetes-models/policy/v1/PodDisruptionBudget'
import { Role } from 'kubernetes-models/rbac.authorization.k8s.io/v1/Role'
import { RoleBinding } from 'kubernetes-models/rbac.authorization.k8s.io/v1/RoleBinding'
import { ConfigMap } from 'kubernetes-models/v1/ConfigMap'
import { Pod } from 'kubernetes-models/v1/Pod'
import { Secret } from 'kubernetes-models/v1/Secret'
import { Service } from 'kubernetes-models/v1/Service'
import { ServiceAccount } from 'kubernetes-models/v1/ServiceAccount'
import { describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { generate } from '../../../grafana/source/build.ts'
import { built } from '../../../helm/build.ts'
import {
  chartDirectory,
  find,
  helm,
  type KubernetesObject,
  knownSecrets,
  type Manifest,
  monitoring,
  parseManifest,
  render,
  tool,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'
import { ApiServer } from './api-server.ts'

/** Sets of values that produce different objects. */
const matrix: Record<string, Values> = {
  default: {},
  'one server': { 'server.replicas': 1, 'sentinel.replicas': 1 },
  'seven servers': { 'server.replicas': 7, 'sentinel.replicas': 7, 'server.antiAffinity': 'hard' },
  'no password': { 'auth.enabled': false },
  'Secrets of ones own': {
    'auth.existingSecret': 'mine',
    'auth.secretKey': 'redis-password',
    'auth.controlTokenKey': 'token',
    'auth.usersSecret': 'users',
    'tls.enabled': true,
    'tls.existingSecret': 'certificate',
  },
  TLS: { 'tls.enabled': true, 'server.quorumWrites': 'fsync', 'proxy.enabled': true },
  cluster: {
    'cluster.enabled': true,
    'proxy.enabled': true,
    'cluster.manager.tolerations': [{ key: 'data', operator: 'Exists' }],
    'services.cluster.spec': { ipFamilyPolicy: 'PreferDualStack' },
    'tls.enabled': true,
  },
  'no volumes': { 'server.persistence.enabled': false, 'sentinel.persistence.enabled': false },
  bare: {
    'binding.enabled': false,
    'networkPolicy.enabled': false,
    'rbac.create': false,
    'serviceAccount.create': false,
    'services.replica.enabled': false,
    'server.podDisruptionBudget.enabled': false,
    'sentinel.podDisruptionBudget.enabled': false,
    'server.antiAffinity': 'none',
    'server.topologySpread': false,
    'metrics.dashboards.enabled': false,
    'tests.enabled': false,
  },
  'much set': {
    fullnameOverride: 'cache',
    clusterDomain: 'corp.example',
    commonLabels: { team: 'storage' },
    'image.digest': `sha256:${'a'.repeat(64)}`,
    'image.pullSecrets': ['registry'],
    'server.config': { save: ['900 1', '300 10'], activedefrag: false, hz: 20, timeout: 0 },
    'sentinel.config': { loglevel: 'verbose' },
    'server.nodeSelector': { disk: 'fast' },
    'server.tolerations': [{ key: 'data', operator: 'Exists' }],
    'server.affinity': { nodeAffinity: {} },
    'server.podAnnotations': { a: 'b' },
    'server.podLabels': { c: 'd' },
    'server.priorityClassName': 'high',
    'server.persistence.storageClass': 'fast',
    'services.primary.type': 'LoadBalancer',
    'services.primary.nodePort': 30_001,
    'services.primary.spec': { loadBalancerSourceRanges: ['10.0.0.0/8'] },
    'services.primary.annotations': { e: 'f' },
    'networkPolicy.clients': [{ namespaceSelector: { matchLabels: { team: 'shop' } } }],
    'networkPolicy.monitoring': [{ namespaceSelector: {} }],
    'networkPolicy.apiPorts': [16_443],
    'metrics.serviceMonitor.enabled': true,
    'metrics.serviceMonitor.labels': { release: 'prometheus' },
    'metrics.serviceMonitor.endpoint': { scrapeTimeout: '10s' },
  },
  'more than the chart has': {
    namespaceOverride: 'cache',
    commonAnnotations: { owner: 'storage' },
    ...Object.fromEntries(
      ['server', 'sentinel'].flatMap(part => [
        [`${part}.extraEnv`, [{ name: 'TZ', value: 'UTC' }]],
        [`${part}.extraVolumes`, [{ name: 'more', emptyDir: {} }]],
        [`${part}.extraVolumeMounts`, [{ name: 'more', mountPath: '/more' }]],
        [`${part}.sidecars`, [{ name: 'beside', image: 'beside:1' }]],
        [
          `${part}.podSpec`,
          {
            dnsConfig: { nameservers: ['10.0.0.10'] },
            initContainers: [{ name: 'before', image: 'before:1' }],
            topologySpreadConstraints: [
              { maxSkew: 2, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule' },
            ],
          },
        ],
      ]),
    ),
    'server.persistence.annotations': { 'resize.topolvm.io/storage_limit': '64Gi' },
    'networkPolicy.extraEgress': [{ ports: [{ protocol: 'TCP', port: 15_012 }] }],
    'networkPolicy.extraIngress': [{ ports: [{ protocol: 'TCP', port: 15_021 }] }],
    extraObjects: [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: '{{ .Release.Name }}-one' } },
      'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: {{ include "holdfast.fullname" . }}-two}',
    ],
  },
}

const models: Record<string, new (data: never) => { validate(): void }> = {
  ConfigMap,
  Deployment,
  NetworkPolicy,
  Pod,
  PodDisruptionBudget,
  Role,
  RoleBinding,
  Secret,
  Service,
  ServiceAccount,
  StatefulSet,
}

function validate(object: KubernetesObject): void {
  const Model = models[object.kind]
  if (Model !== undefined) new Model(object as never).validate()
  else expect(object.apiVersion, object.kind).toBe('monitoring.coreos.com/v1')
}

/** How kubectl reads objects into its own types and prints them, for kinds that it has types for. */
const reprints = [
  { kinds: ['StatefulSet', 'Deployment', 'Pod'], change: ['env', 'A=b'] },
  { kinds: ['Service'], change: ['selector', 'a=b'] },
]

/** Fields that kubectl does not know. */
function unknownFields(manifest: Manifest): string[] {
  return reprints.flatMap(({ kinds, change }) => {
    const objects = manifest.filter(({ kind }) => kinds.includes(kind))
    const command = ['set', ...change, '--local', '-f', '-', '-o', 'json']
    const input = objects.map(object => JSON.stringify(object)).join('\n')
    const { stdout, stderr } = spawnSync(tool('kubectl'), command, { input, encoding: 'utf8' })
    const printed = stdout.match(/^\{$.*?^\}$/gms) ?? []
    expect(printed, stderr).toHaveLength(objects.length)
    return objects.flatMap((object, at) =>
      missing(object, JSON.parse(printed[at]!), `${object.kind} ${object.metadata.name}`),
    )
  })
}

/** Paths of `wanted` that are not in `found`; empty values may be missing. */
function missing(wanted: unknown, found: unknown, path: string): string[] {
  if (typeof wanted !== 'object' || wanted === null) return []
  return Object.entries(wanted).flatMap(([name, value]) => {
    const other = (found as Record<string, unknown> | undefined)?.[name]
    const empty = !value || (typeof value === 'object' && Object.keys(value).length === 0)
    if (other === undefined && !empty && path.split('.').at(-1) !== 'selector') return [`${path}.${name}`]
    return missing(value, other, `${path}.${name}`)
  })
}

/** Names that objects refer to, which must exist in this release. */
function references(manifest: Manifest): string[] {
  const text = JSON.stringify(manifest)
  const named = (pattern: RegExp, kind: string) =>
    [...text.matchAll(pattern)].map(match => `${kind} ${match[1]}`)
  return [
    ...named(/"configMap":\{"name":"([^"]+)"\}/g, 'ConfigMap'),
    ...named(/"secretName":"([^"]+)"/g, 'Secret'),
    ...named(/"serviceName":"([^"]+)"/g, 'Service'),
    ...named(/"serviceAccountName":"([^"]+)"/g, 'ServiceAccount'),
  ]
}

describe('helm', () => {
  test('lints without a word, strictly', () => {
    const { code, text } = helm('lint', '--strict', chartDirectory)
    expect(text).not.toMatch(/WARNING|ERROR/)
    expect(code).toBe(0)
  })

  test.each(Object.entries(matrix))('renders objects that Kubernetes takes: %s', (_name, values) => {
    const manifest = render({ ...knownSecrets, ...values }, ...monitoring)
    for (const object of manifest) validate(object)
    expect(unknownFields(manifest)).toEqual([])
    const ids = manifest.map(({ kind, metadata }) => `${kind} ${metadata.name}`)
    expect(new Set(ids).size).toBe(ids.length)
    const outside = [
      values['auth.existingSecret'],
      values['auth.usersSecret'],
      values['tls.existingSecret'],
      values['serviceAccount.create'] === false ? 'holdfast' : '',
    ]
    const open = references(manifest).filter(id => !ids.includes(id) && !outside.includes(id.split(' ')[1]))
    expect(open).toEqual([])
    const wish = JSON.parse(manifest.find(({ data }) => data?.wish)!.data.wish)
    const watched = Object.entries(wish.objects).flatMap(([path, names]) =>
      names.map(name => `${path} ${name}`),
    )
    const needed = manifest
      .filter(({ kind, apiVersion }) => kind !== 'Secret' && !apiVersion.startsWith('monitoring'))
      .filter(({ metadata }) => !/-(dashboard-.*|one|two)$/.test(metadata.name))
      .map(({ kind, apiVersion, metadata }) => {
        const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`
        return `${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/${plural} ${metadata.name}`
      })
    expect(watched.sort()).toEqual(needed.sort())
  })

  test.each(readdirSync(join(chartDirectory, 'sizes')))('the size %s renders', size => {
    const manifest = render(knownSecrets, '-f', join(chartDirectory, 'sizes', size))
    for (const object of manifest) validate(object)
    const config = JSON.stringify(find(manifest, 'ConfigMap', 'holdfast-server').data)
    expect(config.includes('io-threads 3')).toBe(size === 'large.yaml')
  })

  test('no StatefulSet has a setting by which Kubernetes 1.37 deletes pods together, or for ever', () => {
    const sets = render({ 'server.updateStrategy': 'OnDelete' }).filter(({ kind }) => kind === 'StatefulSet')
    expect(sets.map(({ spec }) => [spec.minReadySeconds, spec.updateStrategy])).toEqual([
      [undefined, { type: 'RollingUpdate', rollingUpdate: { partition: 0 } }],
      [undefined, { type: 'OnDelete' }],
    ])
  })

  test.each([
    ['1.30.3', false],
    ['1.31.0', true],
  ])('for Kubernetes %s, an affinity has matchLabelKeys: %s', (version, isKept) => {
    const [{ spec }] = render({}, `--kube-version=${version}`, '-s=templates/proxy.yaml').filter(
      ({ kind }) => kind === 'Deployment',
    )
    expect(JSON.stringify(spec.template.spec.affinity).includes('matchLabelKeys')).toBe(isKept)
  })

  test('the pods of hooks run where sentinels do, and that of an upgrade waits for no Secret', async () => {
    const tolerations = [{ key: 'data', operator: 'Exists' }]
    const manifest = await new ApiServer().render({
      'sentinel.tolerations': tolerations,
      'tls.enabled': true,
    })
    const optional = { secret: { optional: true } }
    for (const object of manifest) validate(object)
    expect(unknownFields(manifest)).toEqual([])
    expect(find(manifest, 'Pod', 'holdfast-check').spec).toMatchObject({ tolerations })
    expect(find(manifest, 'Pod', 'holdfast-primary-last').spec).toMatchObject({
      tolerations,
      volumes: [{ configMap: { optional: true } }, optional, optional, optional],
    })
  })

  test('renders what it rendered before', async () => {
    const manifest = render(knownSecrets).filter(({ metadata }) => !metadata.name.includes('-dashboard-'))
    await expect(stringify(manifest)).toMatchFileSnapshot('golden/default.yaml')
  })
})

describe('a wrong value is named by its path', () => {
  const wrong: [string, unknown, string][] = [
    ['server.replicas', 0, '/server/replicas'],
    ['server.replicas', 8, '/server/replicas'],
    ['sentinel.replicas', 2, '/sentinel/replicas'],
    ['server.port', 'redis', '/server/port'],
    ['server.maxmemoryPolicy', 'allkeys', '/server/maxmemoryPolicy'],
    ['server.config', { port: 1 }, '/server/config/port'],
    ['server.config', { 'tls-port': 1 }, '/server/config/tls-port'],
    ['server.config', { 'maxmemmory-samples': 5 }, "'maxmemmory-samples' not allowed"],
    ['server.config', { rdbcompression: 'perhaps' }, '/server/config/rdbcompression'],
    ['server.config', { hz: 'often' }, '/server/config/hz'],
    ['sentinel.config', { 'repl-backlog-size': '1mb' }, "'repl-backlog-size' not allowed"],
    ['sentinel.config', { aclfile: '/data/users.acl' }, '/sentinel/config/aclfile'],
    ['tls.enabled', 'perhaps', '/tls/enabled'],
    ['server.config', { timeout: '1\nport 2' }, '/server/config/timeout'],
    ['server.persistence.appendfsync', 'sometimes', '/server/persistence/appendfsync'],
    ['server.resources.limits.memory', '1 GB', '/server/resources/limits/memory'],
    ['server.replica', 3, '/server'],
    ['image.digest', 'sha1:1', '/image/digest'],
    ['auth.password', 'two\nlines', '/auth/password'],
    ['auth.controlToken', 'two words', '/auth/controlToken'],
    ['auth.usersSecret', 'No Name', '/auth/usersSecret'],
    ['primaryName', 'my master', '/primaryName'],
    ['services.primary.type', 'External', '/services/primary/type'],
    ['metrics.prometheusRule.enabled', 'perhaps', '/metrics/prometheusRule/enabled'],
    ['sentinel.quorum', 4, '/sentinel/quorum'],
    ['services.primary.nodePort', 80, '/services/primary/nodePort'],
    ['fullnameOverride', '1st', '/fullnameOverride'],
    ['metrics.podMonitor.interval', 'often', '/metrics/podMonitor/interval'],
    ['nameOverride', 'Upper', '/nameOverride'],
    ['services.primary.spec', { ports: [] }, '/services/primary/spec/ports'],
    ['commonLabels', { 'app.kubernetes.io/name': 'mine' }, '/commonLabels/app.kubernetes.io~1name'],
    ['server.podSpec', { containers: [] }, '/server/podSpec/containers'],
    ['server.extraEnv', [{ name: 'POD_NAME', value: 'x' }], '/server/extraEnv/0/name'],
    ['sentinel.extraVolumes', [{ name: 'data' }], '/sentinel/extraVolumes/0/name'],
  ]

  test.each(wrong)('%s: %j', (name, value, path) => {
    const { code, text } = helm('lint', '--strict', chartDirectory, ...valueArgs({ [name]: value }))
    expect(code).not.toBe(0)
    expect(text).toContain(path)
  })
})

test.each<[Values, string]>([
  [{ 'server.resources.limits.memory': '100Mi' }, 'server.resources.limits.memory: 100Mi leaves nothing'],
  [{ 'follow.host': 'redis' }, 'follow.existingSecret is empty'],
  [{ 'follow.host': 'redis', 'cluster.enabled': true }, 'a cluster cannot follow'],
  [
    { 'follow.host': 'redis', 'auth.enabled': false, 'proxy.enabled': true },
    'follow.host does not go with proxy.enabled',
  ],
  [{ 'server.maxmemory': '1gb' }, 'server.maxmemory: 1gb does not fit'],
  [
    { 'server.maxmemory': '201gb', 'server.resources.limits.memory': '256Gi' },
    'server.maxmemory: 201gb is more',
  ],
  [{ 'metrics.podMonitor.enabled': true, 'metrics.serviceMonitor.enabled': true }, 'scraped twice'],
  [{ 'server.quorumWrites': 'receipt', 'server.replicas': 2 }, 'receipt needs 3 servers or more'],
  [
    { 'server.quorumWrites': 'fsync', 'server.persistence.appendonly': false },
    'fsync needs server.persistence',
  ],
  [
    { 'server.quorumWrites': 'receipt', 'server.podDisruptionBudget.maxUnavailable': '40%' },
    'without 2 of 3 servers',
  ],
  [{ 'server.config.maxmemory-policy': 'allkeys-lru' }, 'set server.maxmemoryPolicy instead'],
  [{ 'server.port': 9379 }, 'server.controlPort: 9379 is the port of clients, too'],
  [{ 'server.primaryPort': 6379 }, 'server.primaryPort: 6379 is another port'],
  [{ 'sentinel.controlPort': 26379 }, 'sentinel.controlPort: 26379 is'],
])('values that do not go together are refused: %j', (values, reason) => {
  const { code, text } = helm('template', 'holdfast', chartDirectory, ...valueArgs(values))
  expect(code).not.toBe(0)
  expect(text).toContain(reason)
  const lint = helm('lint', '--strict', chartDirectory, ...valueArgs(values))
  expect(lint.code).not.toBe(0)
  expect(lint.text).toContain(reason)
})

test.each([
  ['my.cache', 'my-cache-holdfast'],
  ['123', 'r123-holdfast'],
])('the release %s in the namespace 2024 has valid names', (release, name) => {
  const { text } = helm(
    'template',
    release,
    chartDirectory,
    '-n',
    '2024',
    ...valueArgs(knownSecrets),
    ...monitoring,
  )
  const manifest = parseManifest(text)
  for (const object of manifest) {
    validate(object)
    expect(object.metadata).toMatchObject({
      namespace: '2024',
      labels: { 'app.kubernetes.io/instance': release },
    })
  }
  find(manifest, 'Service', `${name}-primary`)
  expect(text).toContain(`${name}-primary.2024.svc`)
})

test('the generated files of the chart are fresh (npm run chart)', () => {
  for (const [path, text] of built())
    expect(readFileSync(join(chartDirectory, path), 'utf8'), path).toBe(text)
})

test('every dashboard is a ConfigMap, every rule is in the PrometheusRule', () => {
  const manifest = render({ ...knownSecrets, 'cluster.enabled': true }, ...monitoring)
  const made = generate()
  const boards = [...made.keys()].filter(path => path.startsWith('dashboards/'))
  const configMaps = manifest.filter(({ metadata }) => metadata.labels?.grafana_dashboard === '1')
  expect(configMaps).toHaveLength(boards.length)
  for (const { data } of configMaps) {
    const [[name, text]] = Object.entries(data as Record<string, string>) as [[string, string]]
    expect(JSON.parse(text)).toEqual(JSON.parse(made.get(`dashboards/${/^holdfast-(.*)/.exec(name)![1]}`)!))
  }
  expect(manifest.some(({ kind }) => kind === 'PrometheusRule')).toBe(true)
})

test('the chart can be a part of another, under an alias and with its global values', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
  const about = { apiVersion: 'v2', name: 'shop', version: '1.0.0' }
  const dependencies = [
    { name: 'holdfast', version: '*', alias: 'pageCache', condition: 'pageCache.enabled' },
  ]
  writeFileSync(join(directory, 'Chart.yaml'), stringify({ ...about, dependencies }))
  const global = {
    region: 'north',
    imageRegistry: 'mirror.example:5000',
    imagePullSecrets: ['one', { name: 'two' }],
    storageClass: 'fast',
  }
  const pageCache = {
    enabled: true,
    image: { repository: 'registry.example/data/holdfast', tag: 'x', pullSecrets: ['two', 'three'] },
    sentinel: { persistence: { storageClass: 'slow' } },
  }
  writeFileSync(join(directory, 'values.yaml'), stringify({ global, pageCache }))
  cpSync(chartDirectory, join(directory, 'charts/holdfast'), { recursive: true })
  const { code, text } = helm('template', 'shop', directory)
  rmSync(directory, { recursive: true })
  expect([code, code === 0 ? '' : text]).toEqual([0, ''])
  const specOf = (name: string) => find(parseManifest(text), 'StatefulSet', name).spec
  expect(specOf('shop-pagecache').template.spec).toMatchObject({
    imagePullSecrets: [{ name: 'one' }, { name: 'two' }, { name: 'three' }],
    containers: [{ image: 'mirror.example:5000/data/holdfast:x' }],
  })
  const classOf = (name: string) => specOf(name).volumeClaimTemplates[0].spec.storageClassName
  expect(['shop-pagecache', 'shop-pagecache-sentinel'].map(classOf)).toEqual(['fast', 'slow'])
})

test('the chart packs', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
  writeFileSync(join(directory, 'values.yaml'), stringify({ server: { replicas: 1 } }))
  const { code } = helm('package', chartDirectory, '-d', directory)
  expect(code).toBe(0)
  const archive = readdirSync(directory).find(name => name.endsWith('.tgz'))!
  expect(helm('template', 'x', join(directory, archive), '-f', join(directory, 'values.yaml')).code).toBe(0)
  rmSync(directory, { recursive: true })
})
