/*
 * The chart in helm: it passes strict linting, renders a matrix of values into objects that Kubernetes
 * accepts, refuses invalid values by their path, and renders the same output as before (golden/).
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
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
import { built, copies } from '../../../helm/build.ts'
import {
  chartFolder,
  find,
  helm,
  type KubernetesObject,
  type Manifest,
  parseManifest,
  render,
  tool,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'

const monitoring = ['--api-versions', 'monitoring.coreos.com/v1']
const known = { 'auth.password': 'of-the-test', 'auth.controlToken': 'token-of-the-test' }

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
  TLS: { 'tls.enabled': true },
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

/** Fields that kubectl does not know, for kinds that it has types for. */
function unknownFields(manifest: Manifest): string[] {
  const commands: Record<string, string[]> = {
    StatefulSet: ['set', 'env', '--local', '-f', '-', 'A=b', '-o', 'json'],
    Pod: ['set', 'env', '--local', '-f', '-', 'A=b', '-o', 'json'],
    Service: ['set', 'selector', '--local', '-f', '-', 'a=b', '-o', 'json'],
  }
  return manifest.flatMap(object => {
    const command = commands[object.kind]
    if (command === undefined) return []
    const { stdout, stderr } = spawnSync(tool('kubectl'), command, {
      input: JSON.stringify(object),
      encoding: 'utf8',
    })
    if (stdout === '') throw new Error(`${object.kind} ${object.metadata.name}: ${stderr}`)
    return missing(object, JSON.parse(stdout), `${object.kind} ${object.metadata.name}`)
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
    const { code, text } = helm('lint', '--strict', chartFolder)
    expect(text).not.toMatch(/WARNING|ERROR/)
    expect(code).toBe(0)
  })

  test.each(Object.entries(matrix))('renders objects that Kubernetes takes: %s', (_name, values) => {
    const manifest = render({ ...known, ...values }, ...monitoring)
    for (const object of manifest) validate(object)
    expect(unknownFields(manifest)).toEqual([])
    const ids = manifest.map(({ kind, metadata }) => `${kind} ${metadata.name}`)
    expect(new Set(ids).size).toBe(ids.length)
    const outside = [
      values['auth.existingSecret'],
      values['auth.usersSecret'],
      values['tls.existingSecret'],
      // Created only where helm has access to the cluster (secrets.test.ts).
      'holdfast-tls',
      values['serviceAccount.create'] === false ? 'holdfast' : '',
    ]
    const open = references(manifest).filter(id => !ids.includes(id) && !outside.includes(id.split(' ')[1]))
    expect(open).toEqual([])
  })

  test.each(readdirSync(join(chartFolder, 'sizes')))('the size %s renders', size => {
    const manifest = render(known, '-f', join(chartFolder, 'sizes', size))
    for (const object of manifest) validate(object)
  })

  test('an update waits longer than names are cached, so that a majority of sentinels stays reachable', () => {
    for (const { kind, spec } of render(known)) {
      if (kind === 'StatefulSet') expect(spec).toMatchObject({ minReadySeconds: 35 })
    }
  })

  test('the pods of hooks run where sentinels do, and that of an upgrade waits for no Secret', () => {
    const tolerations = [{ key: 'data', operator: 'Exists' }]
    const manifest = render({ ...known, 'sentinel.tolerations': tolerations, 'tls.enabled': true })
    const optional = { secret: { optional: true } }
    expect(find(manifest, 'Pod', 'holdfast-check').spec).toMatchObject({ tolerations })
    expect(find(manifest, 'Pod', 'holdfast-primary-last').spec).toMatchObject({
      tolerations,
      volumes: [optional, optional],
    })
  })

  test('renders what it rendered before', async () => {
    const manifest = render(known).filter(({ metadata }) => !metadata.name.includes('-dashboard-'))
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
    const { code, text } = helm('lint', '--strict', chartFolder, ...valueArgs({ [name]: value }))
    expect(code).not.toBe(0)
    expect(text).toContain(path)
  })
})

test.each<[Values, string]>([
  [{ 'server.resources.limits.memory': '100Mi' }, 'server.resources.limits.memory: 100Mi leaves nothing'],
  [{ 'server.maxmemory': '1gb' }, 'server.maxmemory: 1gb does not fit'],
  [
    { 'server.maxmemory': '33gb', 'server.resources.limits.memory': '64Gi' },
    'server.maxmemory: 33gb is more',
  ],
  [{ 'metrics.podMonitor.enabled': true, 'metrics.serviceMonitor.enabled': true }, 'scraped twice'],
  [{ 'server.port': 9379 }, 'server.controlPort: 9379 is the port of clients, too'],
  [{ 'server.primaryPort': 6379 }, 'server.primaryPort: 6379 is another port'],
  [{ 'sentinel.controlPort': 26379 }, 'sentinel.controlPort: 26379 is'],
])('values that do not go together are refused: %j', (values, reason) => {
  const { code, text } = helm('template', 'holdfast', chartFolder, ...valueArgs(values))
  expect(code).not.toBe(0)
  expect(text).toContain(reason)
  const lint = helm('lint', '--strict', chartFolder, ...valueArgs(values))
  expect(lint.code).not.toBe(0)
  expect(lint.text).toContain(reason)
})

test.each([
  ['my.cache', 'my-cache-holdfast'],
  ['123', 'r123-holdfast'],
])('the release %s in the namespace 2024 has valid names', (release, name) => {
  const { text } = helm('template', release, chartFolder, '-n', '2024', ...valueArgs(known), ...monitoring)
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

describe('what is rendered', () => {
  const of = (values: Values, kind: string, name: string) =>
    find(render({ ...known, ...values }, ...monitoring), kind, name)

  test('pods run without rights, on a root that cannot be written to', () => {
    for (const object of render(known)) {
      const template =
        object.kind === 'Pod' ? object : (object.spec as { template?: KubernetesObject })?.template
      if (template?.spec === undefined) continue
      const { containers, securityContext } = template.spec as {
        containers: { securityContext: unknown; resources: { limits: object }; command: string[] }[]
        securityContext: unknown
      }
      expect(securityContext).toMatchObject({
        runAsNonRoot: true,
        seccompProfile: { type: 'RuntimeDefault' },
      })
      for (const container of containers) {
        expect(container.securityContext).toMatchObject({
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ['ALL'] },
        })
        expect(container.resources.limits).toBeDefined()
        expect(container.command.join(' ')).not.toMatch(/\bsh\b/)
      }
    }
  })

  test('on OpenShift, pods leave the choice of their IDs to it, unless theirs were chosen here', () => {
    const context = (values: Values, ...args: string[]) => {
      const { spec } = find(render({ ...known, ...values }, ...args), 'StatefulSet', 'holdfast')
      return (spec as { template: { spec: { securityContext: object } } }).template.spec.securityContext
    }
    const openShift = ['--api-versions', 'security.openshift.io/v1']
    expect(context({})).toMatchObject({ runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532 })
    const left = context({}, ...openShift)
    for (const id of ['runAsUser', 'runAsGroup', 'fsGroup']) expect(left).not.toHaveProperty(id)
    expect(left).toMatchObject({ runAsNonRoot: true })
    expect(context({ 'podSecurityContext.runAsUser': 1000 }, ...openShift)).toMatchObject({ runAsUser: 1000 })
  })

  test('another version of the chart alone restarts no pod', () => {
    const folder = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
    cpSync(chartFolder, folder, { recursive: true })
    const chart = readFileSync(join(folder, 'Chart.yaml'), 'utf8')
    writeFileSync(join(folder, 'Chart.yaml'), chart.replace(/^version: .*$/m, 'version: 9.9.9'))
    const { text } = helm('template', 'holdfast', folder, ...valueArgs(known))
    rmSync(folder, { recursive: true })
    const templates = (manifest: Manifest) =>
      manifest
        .filter(({ kind }) => kind === 'StatefulSet')
        .map(({ spec }) => (spec as { template: object }).template)
    expect(text).toContain('holdfast-9.9.9')
    expect(templates(parseManifest(text))).toEqual(templates(render(known)))
  })

  test('a password is in Secrets only', () => {
    const others = render(known).filter(({ kind }) => kind !== 'Secret')
    expect(JSON.stringify(others)).not.toContain('of-the-test')
    expect(of({ 'auth.existingSecret': 'mine' }, 'Secret', 'holdfast-binding').stringData).toMatchObject({
      passwordSecret: 'mine',
    })
    const made = of({}, 'Secret', 'holdfast-auth')
    expect(made.metadata.annotations).toMatchObject({ 'helm.sh/resource-policy': 'keep' })
  })

  test('the binding holds a URI that is one, whatever the password', () => {
    const password = 'p@ss/w:rd %?#+"\\ é'
    const { uri } = of({ 'auth.password': password }, 'Secret', 'holdfast-binding').stringData as {
      uri: string
    }
    expect(decodeURIComponent(new URL(uri).password)).toBe(password)
  })

  test('maxmemory follows from the limit', () => {
    const lines = (values: Values) =>
      (of(values, 'ConfigMap', 'holdfast-server').data as Record<string, string>)['server.conf']
    const runtime = 128 * 1024 * 1024
    for (const [limit, bytes] of [
      ['1Gi', 2 ** 30],
      ['512Mi', 2 ** 29],
      ['1.5Gi', 1.5 * 2 ** 30],
      ['2G', 2e9],
      ['700M', 7e8],
      [3_000_000_000, 3e9],
    ] as const) {
      const rendered = lines({ 'server.resources.limits.memory': limit })
      expect([limit, rendered]).toEqual([
        limit,
        expect.stringContaining(`maxmemory ${(bytes - runtime) * 0.75}\n`),
      ])
    }
    expect(lines({ 'server.resources.limits.memory': '64Gi' })).toContain(`maxmemory ${30 * 2 ** 30}\n`)
    expect(lines({ 'server.maxmemory': '800mb' })).toContain('maxmemory 800mb\n')
    expect(lines({ 'server.maxmemory': 800_000_000 })).toContain('maxmemory 800000000\n')
    expect(lines({ 'server.resources.limits': null })).toContain('maxmemory 0\n')
    expect(lines({ 'server.config': { save: '' } })).toContain('save ""\n')
    expect(lines({ 'server.config': { save: ['900 1', '300 10'], rdbcompression: false, hz: 20 } })).toMatch(
      /hz 20\nrdbcompression no\nsave 900 1\nsave 300 10\n/,
    )
  })

  test('a nodePort is left out where the Service has none', () => {
    const port = (type: string) => {
      const values = { 'services.primary.type': type, 'services.primary.nodePort': 30_001 }
      const { ports } = of(values, 'Service', 'holdfast-primary').spec as { ports: { nodePort?: number }[] }
      return ports[0]!.nodePort
    }
    expect([port('NodePort'), port('ClusterIP')]).toEqual([30_001, undefined])
  })

  test('the order of an update can be left to the operator', () => {
    const { spec } = of({ 'server.updateStrategy': 'OnDelete' }, 'StatefulSet', 'holdfast')
    expect(spec).toMatchObject({ updateStrategy: { type: 'OnDelete' } })
  })

  test('the grace period covers the handover and the save', () => {
    const { spec } = of(
      { 'server.handoverSeconds': 20, 'server.saveSeconds': 100 },
      'StatefulSet',
      'holdfast',
    )
    const { template } = spec as { template: { spec: { terminationGracePeriodSeconds: number } } }
    expect(template.spec.terminationGracePeriodSeconds).toBe(130)
  })

  test('monitoring is there where the cluster knows it', () => {
    const kinds = (...args: string[]) => render(known, ...args).map(({ kind }) => kind)
    expect(kinds()).not.toContain('ServiceMonitor')
    expect(kinds(...monitoring)).toContain('ServiceMonitor')
  })

  test('a PodMonitor replaces the ServiceMonitor, with the same token and jobs', () => {
    const values = { 'metrics.podMonitor.enabled': true, 'metrics.podMonitor.interval': '5s' }
    const manifest = render({ ...known, ...values }, ...monitoring)
    expect(manifest.map(({ kind }) => kind)).not.toContain('ServiceMonitor')
    const { selector, podMetricsEndpoints } = find(manifest, 'PodMonitor', 'holdfast').spec as {
      selector: { matchLabels: object }
      podMetricsEndpoints: unknown[]
    }
    for (const name of ['holdfast', 'holdfast-sentinel']) {
      const template = { metadata: { labels: selector.matchLabels } }
      expect(find(manifest, 'StatefulSet', name).spec).toMatchObject({ template })
    }
    expect(podMetricsEndpoints).toMatchObject([
      {
        port: 'control',
        interval: '5s',
        authorization: { credentials: { name: 'holdfast-auth' } },
        relabelings: [
          { targetLabel: 'instance' },
          { regex: 'sentinel', targetLabel: 'job', replacement: 'holdfast-sentinels' },
          { regex: 'server', targetLabel: 'job', replacement: 'holdfast-data' },
        ],
      },
    ])
  })

  test('metrics are read with the token, unless everybody may read them', () => {
    const endpoint = (values: Values) =>
      (of(values, 'ServiceMonitor', 'holdfast').spec as { endpoints: unknown[] }).endpoints[0]
    const read = (name: string, key: string) => ({
      authorization: { type: 'Bearer', credentials: { name, key } },
    })
    expect(endpoint({})).toMatchObject(read('holdfast-auth', 'control-token'))
    // A Secret without a separate token: the password is the token.
    expect(endpoint({ 'auth.existingSecret': 'mine' })).toMatchObject(read('mine', 'password'))
    const own = { 'auth.existingSecret': 'mine', 'auth.controlTokenKey': 'token' }
    expect(endpoint(own)).toMatchObject(read('mine', 'token'))
    for (const open of [{ 'metrics.anonymousReads': true }, { 'auth.enabled': false }]) {
      expect(endpoint(open)).not.toHaveProperty('authorization')
    }
  })

  test('a pod that gets another address stays the same instance', () => {
    const region = { targetLabel: 'region', replacement: 'north' }
    const values = { 'metrics.serviceMonitor.endpoint': { relabelings: [region], scrapeTimeout: '5s' } }
    const { endpoints } = of(values, 'ServiceMonitor', 'holdfast').spec as { endpoints: unknown[] }
    const name = { sourceLabels: ['__meta_kubernetes_pod_name'], targetLabel: 'instance' }
    expect(endpoints[0]).toMatchObject({ relabelings: [name, region], scrapeTimeout: '5s' })
  })

  test('with TLS the control ports are asked by HTTPS, for a name that the certificate has', () => {
    const values = { 'tls.enabled': true, 'metrics.prometheusRule.runbook': 'https://wiki.example/runbook' }
    const { endpoints } = of(values, 'ServiceMonitor', 'holdfast').spec as { endpoints: unknown[] }
    const name = 'holdfast-primary.default.svc.cluster.local'
    expect(endpoints[0]).toMatchObject({ scheme: 'https', tlsConfig: { serverName: name } })
    const pods = JSON.stringify(of(values, 'StatefulSet', 'holdfast'))
    expect(pods.match(/"scheme":"HTTPS"/g)).toHaveLength(3)
    const rules = JSON.stringify(of(values, 'PrometheusRule', 'holdfast'))
    expect(rules).toContain('"runbook_url":"https://wiki.example/runbook#holdfastdown"')
    expect(rules).not.toContain('docs/runbook.md')
  })

  test('the notes name what there is', () => {
    const { code, text } = helm('install', 'holdfast', chartFolder, '--dry-run=client', ...valueArgs(known))
    expect(code).toBe(0)
    const notes = text.slice(text.indexOf('NOTES:'))
    const names = render(known).map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`)
    const service = /port-forward.* (service\/\S+) /.exec(notes)?.[1]
    expect(names).toContain(service)
    const secrets = [...notes.matchAll(/get secret --namespace default (\S+) .*\.data\.([^}]+)\}/g)]
    expect(secrets.map(([, , key]) => key)).toEqual(['password', 'control-token'])
    for (const [, secret, key] of secrets) {
      expect(find(render(known), 'Secret', secret!).data).toHaveProperty(key!)
    }
  })
})

test('README, dashboards and rules of the chart are fresh (npm run chart)', () => {
  const files = built()
  for (const [path, text] of files) expect(readFileSync(join(chartFolder, path), 'utf8'), path).toBe(text)
  expect(copies().filter(path => !files.has(path))).toEqual([])
})

test('every dashboard is a ConfigMap, every rule is in the PrometheusRule', () => {
  const manifest = render(known, ...monitoring)
  const boards = [...built().keys()].filter(path => path.startsWith('files/dashboards/'))
  const configMaps = manifest.filter(({ metadata }) => metadata.labels?.grafana_dashboard === '1')
  expect(configMaps).toHaveLength(boards.length)
  for (const { data } of configMaps) {
    const [[name, text]] = Object.entries(data as Record<string, string>) as [[string, string]]
    expect(JSON.parse(text)).toEqual(JSON.parse(built().get(`files/dashboards/${name}`)!))
  }
  const rules = [...built().keys()].some(path => path.startsWith('files/rules/'))
  expect(manifest.some(({ kind }) => kind === 'PrometheusRule')).toBe(rules)
})

test('the chart can be a part of another, on a condition', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
  const about = { apiVersion: 'v2', name: 'shop', version: '1.0.0' }
  const dependencies = [{ name: 'holdfast', version: '0.1.0', condition: 'holdfast.enabled' }]
  writeFileSync(join(folder, 'Chart.yaml'), stringify({ ...about, dependencies }))
  const values = { global: { region: 'north' }, holdfast: { enabled: true, server: { replicas: 2 } } }
  writeFileSync(join(folder, 'values.yaml'), stringify(values))
  cpSync(chartFolder, join(folder, 'charts/holdfast'), { recursive: true })
  const { code, text } = helm('template', 'shop', folder)
  rmSync(folder, { recursive: true })
  expect([code, code === 0 ? '' : text]).toEqual([0, ''])
  expect(find(parseManifest(text), 'StatefulSet', 'shop-holdfast').spec).toMatchObject({ replicas: 2 })
})

test('the chart packs', () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
  writeFileSync(join(folder, 'values.yaml'), stringify({ server: { replicas: 1 } }))
  const { code } = helm('package', chartFolder, '-d', folder)
  expect(code).toBe(0)
  const archive = readdirSync(folder).find(name => name.endsWith('.tgz'))!
  expect(helm('template', 'x', join(folder, archive), '-f', join(folder, 'values.yaml')).code).toBe(0)
  rmSync(folder, { recursive: true })
})
