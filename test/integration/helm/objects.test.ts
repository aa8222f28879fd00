import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { managed } from '../../support/kubernetes/manager.ts'
import {
  binding,
  chartDirectory,
  find,
  helm,
  type KubernetesObject,
  knownSecrets,
  type Manifest,
  monitoring,
  parseManifest,
  render,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'

const byDefault = render(knownSecrets)
const of = (values: Values, kind: string, name: string) =>
  find(render({ ...knownSecrets, ...values }, ...monitoring), kind, name)

test('pods run without rights, on a root that cannot be written to', () => {
  for (const object of byDefault) {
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
    const { spec } = find(render({ ...knownSecrets, ...values }, ...args), 'StatefulSet', 'holdfast')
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
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-chart-'))
  cpSync(chartDirectory, directory, { recursive: true })
  const chart = readFileSync(join(directory, 'Chart.yaml'), 'utf8')
  writeFileSync(join(directory, 'Chart.yaml'), chart.replace(/^version: .*$/m, 'version: 9.9.9'))
  const { text } = helm('template', 'holdfast', directory, ...valueArgs(knownSecrets))
  rmSync(directory, { recursive: true })
  const templates = (manifest: Manifest) =>
    manifest
      .filter(({ kind }) => kind === 'StatefulSet')
      .map(({ spec }) => (spec as { template: object }).template)
  expect(text).toContain('holdfast-9.9.9')
  expect(templates(parseManifest(text))).toEqual(templates(byDefault))
})

test('all pods have one deployment-id, which follows from the names', () => {
  const idsOf = (values: Values) => {
    const text = JSON.stringify(render({ 'proxy.enabled': true, ...values }))
    return text.match(/(?<="HOLDFAST_DEPLOYMENT_ID","value":")[^"]*/g)!
  }
  expect(idsOf({})).toEqual(Array(4).fill('holdfast.default'))
  expect(idsOf({ deploymentId: 'former' })).toEqual(Array(4).fill('former'))
  const [a, b] = ['a', 'b'].map(last => idsOf({ namespaceOverride: last.padStart(63, 'n') })[0])
  expect(a).toHaveLength(64)
  expect(a).not.toBe(b)
})

test('a password is in Secrets only', () => {
  const others = byDefault.filter(({ kind }) => kind !== 'Secret')
  expect(JSON.stringify(others)).not.toContain('of-the-test')
  expect(of({ 'auth.existingSecret': 'mine' }, 'ConfigMap', 'holdfast-binding').data).toMatchObject({
    passwordSecret: 'mine',
  })
  const made = of({}, 'Secret', 'holdfast-auth')
  expect(made.metadata.annotations).toMatchObject({ 'helm.sh/resource-policy': 'keep' })
})

test.each<[Values, string]>([
  [{}, 'proxy:6379'],
  [{ 'auth.enabled': false, 'proxy.enabled': false }, 'primary:6379'],
  [{ 'cluster.enabled': true, 'services.proxy.port': 7000 }, 'proxy:7000'],
])('with %j the manager fills the binding with a URL of %s', async (more, entry) => {
  const password = `p@ss/w:rd %?#+"\\ é!'()*~-_.&=$,;😀`
  const values = { 'auth.password': password, 'proxy.enabled': true, ...more }
  const filled = binding(await managed(render(values)))
  const address = `holdfast-${entry.replace(':', '.default.svc.cluster.local:')}`
  expect([new URL(filled.uri!).host, `${filled.host}:${filled.port}`]).toEqual([address, address])
  expect(decodeURIComponent(new URL(filled.uri!).password)).toBe('auth.enabled' in more ? '' : password)
})

test('no Secret has stringData, whose removed keys would stay in the cluster', () => {
  const secrets = render({ ...knownSecrets, 'tls.enabled': true }).filter(({ kind }) => kind === 'Secret')
  expect(secrets.map(secret => 'stringData' in secret)).toEqual([false, false, false])
})

test('the notes warn of a maxmemory whose resident memory may exceed the limit', () => {
  const notes = (values: Values) =>
    helm('install', 'holdfast', chartDirectory, '--dry-run=client', ...valueArgs(values)).text
  const direct = (maxmemory: string) => notes({ 'server.maxmemory': maxmemory, 'proxy.enabled': false })
  expect(direct('800mb')).toContain('which is 1096Mi. With a memory limit of 1Gi')
  expect(direct('737MB')).toMatch(/NOTES:(?!.*WARNING)/s)
  const small = { 'proxy.enabled': true, 'server.resources.limits.memory': '512Mi' }
  expect(notes(small)).toMatch(/NOTES:(?!.*WARNING)/s)
  expect(notes({ ...small, 'server.maxmemory': '288mb' })).toContain('behind the proxy, which is 572Mi')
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
  expect(lines({ 'server.maxmemory': '800mb' })).toContain(`maxmemory ${800 * 2 ** 20}\n`)
  expect(lines({ 'server.maxmemory': 800_000_000 })).toContain('maxmemory 800000000\n')
  expect(lines({ 'server.resources.limits': null, 'server.maxmemory': 0 })).toContain('maxmemory 0\n')
  expect(() => lines({ 'server.resources': null })).toThrow('server.resources.limits.memory is empty')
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

test('the grace period covers the handover, the waits for the Service and for another server, and the save', () => {
  const { spec } = of({ 'server.handoverSeconds': 20, 'server.saveSeconds': 100 }, 'StatefulSet', 'holdfast')
  const { template } = spec as { template: { spec: { terminationGracePeriodSeconds: number } } }
  expect(template.spec.terminationGracePeriodSeconds).toBe(260)
})

test('kubectl drain meets no emptyDir, unless a value mounts the volume tmp', () => {
  expect(JSON.stringify(byDefault)).not.toContain('emptyDir')
  const sidecars = [{ name: 'side', image: 'side', volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }] }]
  const { spec } = of({ 'server.sidecars': sidecars }, 'StatefulSet', 'holdfast')
  expect(spec.template.spec.volumes).toContainEqual({ name: 'tmp', emptyDir: {} })
})

test('monitoring is there where the cluster knows it', () => {
  const kinds = (...args: string[]) => render(knownSecrets, ...args).map(({ kind }) => kind)
  expect(kinds()).not.toContain('ServiceMonitor')
  expect(kinds(...monitoring)).toContain('ServiceMonitor')
})

test('a PodMonitor replaces the ServiceMonitor, with the same token and jobs', () => {
  const values = { 'metrics.podMonitor.enabled': true, 'metrics.podMonitor.interval': '5s' }
  const manifest = render({ ...knownSecrets, ...values }, ...monitoring)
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
    { port: 'proxy-control' },
    { port: 'manager-control' },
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

test.each([
  ['web-identity', '{"ports":[{"protocol":"TCP","port":443}]}'],
  ['pod-identity', '169.254.170.23/32'],
])('with %s, the servers and the restore have one account, and a way to the issuer', (auth, egress) => {
  const manifest = render({
    ...knownSecrets,
    'networkPolicy.enabled': true,
    'backup.to': 's3://shop/main',
    'backup.restore.from': 's3://shop/main',
    'backup.s3.endpoint': 'http://store:9000',
    'backup.s3.addressing': 'virtual',
    'backup.s3.auth': auth,
  })
  expect(JSON.stringify(manifest)).toContain(`backup-s3-addressing virtual\\nbackup-s3-auth ${auth}\\n`)
  expect(JSON.stringify(find(manifest, 'NetworkPolicy', 'holdfast-server'))).toContain(egress)
  const env = expect.arrayContaining([
    { name: 'HOLDFAST_BACKUP_S3_AUTH', value: auth },
    { name: 'HOLDFAST_BACKUP_S3_ADDRESSING', value: 'virtual' },
  ])
  expect(manifest.find(({ kind }) => kind === 'Job')!.spec.template.spec).toMatchObject({
    serviceAccountName: 'holdfast',
    containers: [{ env }],
  })
})

test('the notes name what there is', async () => {
  const { code, text } = helm(
    'install',
    'holdfast',
    chartDirectory,
    '--dry-run=client',
    ...valueArgs(knownSecrets),
  )
  expect(code).toBe(0)
  const notes = text.slice(text.indexOf('NOTES:'))
  const names = byDefault.map(({ kind, metadata }) => `${kind.toLowerCase()}/${metadata.name}`)
  const service = /port-forward.* (service\/\S+) /.exec(notes)?.[1]
  expect(names).toContain(service)
  const secrets = [...notes.matchAll(/get secret --namespace default (\S+) .*\.data\.([^}]+)\}/g)]
  expect(secrets.map(([, , key]) => key)).toEqual(['uri', 'password', 'control-token'])
  for (const [, secret, key] of secrets) {
    expect(find(await managed(byDefault), 'Secret', secret!).data).toHaveProperty(key!)
  }
})

test('the proxies are told their URL', () => {
  const { spec } = find(render({ 'proxy.enabled': true }), 'Deployment', 'holdfast-proxy')
  const [{ env }] = spec.template.spec.containers
  expect(env).toContainEqual({
    name: 'HOLDFAST_ANNOUNCE_URL',
    value: expect.stringMatching(/^redis:\/\/holdfast-proxy\..*:6379$/),
  })
})
