/**
 * What a change of each value does to a release that runs. The README's table of values shows the class, and
 * test/integration/helm/classes.release.test.ts checks it by changing the value to its sample.
 *
 *     live      no server or sentinel is replaced; proxies and the manager may be
 *     rolling   Kubernetes replaces the servers or the sentinels, one by one
 *     a job     the manager carries it out in steps, which may replace pods
 *     refused   by helm, or by Kubernetes because a StatefulSet cannot change that field
 */

type Values = Readonly<Record<string, unknown>>
type Class = 'live' | 'rolling' | 'a job' | 'refused'

interface Change {
  readonly name: string
  readonly class: Class
  readonly sample: unknown
  /** The values of a release in which this one matters. */
  readonly from: Values
}

/** The same samples below each of these paths. */
function below(paths: readonly string[], samples: Values): Values {
  const entries = Object.entries(samples)
  return Object.fromEntries(paths.flatMap(path => entries.map(([key, value]) => [`${path}.${key}`, value])))
}

function changes(from: Values, samples: Partial<Record<Class, Values>>): Change[] {
  return Object.entries(samples).flatMap(([kind, values]) =>
    Object.entries(values).map(([name, sample]) => ({ name, class: kind as Class, sample, from })),
  )
}

const MAP = { team: 'shop' }
const PEERS = [{ ipBlock: { cidr: '192.0.2.0/24' } }]
const RULES = [{ ports: [{ protocol: 'TCP', port: 15_012 }] }]
const SERVICE_SPEC = { sessionAffinity: 'ClientIP' }

const OF_TASKS = {
  ...below(['resources'], { 'requests.cpu': '300m', 'requests.memory': '200Mi', 'limits.memory': '2Gi' }),
  nodeSelector: MAP,
  tolerations: [{ key: 'data', operator: 'Exists' }],
  priorityClassName: 'high',
}

const OF_PODS = {
  ...OF_TASKS,
  antiAffinity: 'hard',
  topologySpread: false,
  affinity: { nodeAffinity: {} },
  podAnnotations: MAP,
  podLabels: MAP,
  podSpec: { schedulerName: 'other' },
}

const OF_NODES = {
  ...OF_PODS,
  controlPort: 9000,
  config: { loglevel: 'verbose' },
  minReadySeconds: 5,
  ...below(['probes'], {
    startupSeconds: 100,
    livenessPeriodSeconds: 20,
    livenessFailureThreshold: 9,
    readinessPeriodSeconds: 3,
    readinessFailureThreshold: 9,
  }),
  extraEnv: [{ name: 'TZ', value: 'UTC' }],
  extraVolumes: [{ name: 'more', emptyDir: {} }],
  extraVolumeMounts: [{ name: 'tmp', mountPath: '/more' }],
  sidecars: [{ name: 'beside', image: 'beside:1' }],
}

const LIVE = {
  'rbac.create': false,
  commonAnnotations: MAP,
  'auth.oldPasswordSeconds': 60,
  ...below(['cluster.growth'], { enabled: true, watchSeconds: 10, force: true }),
  ...below(['server'], { replicas: 5, updateStrategy: 'OnDelete', primaryLastHook: false }),
  ...below(['server.persistence'], { whenDeleted: 'Delete', whenScaled: 'Delete' }),
  ...below(['server', 'sentinel', 'proxy'], {
    'podDisruptionBudget.enabled': false,
    'podDisruptionBudget.maxUnavailable': 2,
  }),
  ...below(['proxy'], { ...OF_PODS, replicas: 3, port: 7000, controlPort: 9000, maxclients: 100 }),
  ...below(['proxy'], { holdSeconds: 20, leaveSeconds: 9, drainSeconds: 20 }),
  ...below(['services.proxy', 'services.primary', 'services.replica', 'services.sentinel'], {
    type: 'NodePort',
    nodePort: 30_001,
    annotations: MAP,
    spec: SERVICE_SPEC,
  }),
  ...below(['services.proxy', 'services.replica', 'services.sentinel'], { port: 7000 }),
  ...below(['services.replica', 'binding', 'networkPolicy', 'tests'], { enabled: false }),
  'serviceAccount.annotations': MAP,
  ...below(['networkPolicy'], { clients: PEERS, otherSite: PEERS, monitoring: PEERS }),
  ...below(['networkPolicy'], {
    apiPorts: [443],
    webhookPorts: [443],
    extraIngress: RULES,
    extraEgress: RULES,
  }),
  ...below(['metrics.serviceMonitor', 'metrics.podMonitor'], {
    interval: '5s',
    endpoint: { scrapeTimeout: '4s' },
    labels: MAP,
  }),
  ...below(['metrics'], { 'serviceMonitor.enabled': false, 'podMonitor.enabled': true }),
  ...below(['metrics.prometheusRule'], {
    enabled: true,
    runbook: 'https://wiki.example/runbook',
    labels: MAP,
  }),
  ...below(['metrics.dashboards'], { enabled: false, label: 'board', annotations: MAP }),
  ...below(['backup.restore'], {
    from: 's3://bucket/old',
    history: '0123456789abcdef',
    at: '2027-01-01T00:00:00Z',
  }),
  extraObjects: [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'mine' } }],
}

const ROLLING = {
  commonLabels: MAP,
  listen: '0.0.0.0',
  logFormat: 'json',
  ...below(['image'], { repository: 'other', tag: 'other', digest: `sha256:${'a'.repeat(64)}` }),
  ...below(['image'], { pullPolicy: 'Always', pullSecrets: ['registry'] }),
  ...below(['auth'], { secretKey: 'other', usersSecret: 'users' }),
  ...below(['server', 'sentinel'], OF_NODES),
  ...below(['server'], { quorumWrites: 'fsync', maxmemory: '500mb', maxmemoryPolicy: 'allkeys-lru' }),
  ...below(['server'], { handoverSeconds: 20, saveSeconds: 100 }),
  ...below(['server.persistence'], { appendonly: false, appendfsync: 'always' }),
  ...below(['sentinel'], { replicas: 5, quorum: 3, parallelSyncs: 2, anonymousDiscovery: true }),
  ...below(['sentinel'], { downAfterMilliseconds: 9000, failoverTimeoutMilliseconds: 90_000 }),
  'services.primary.port': 7000,
  ...below(['serviceAccount'], { create: false, name: 'ours' }),
  ...below(['podSecurityContext'], { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, runAsNonRoot: false }),
  ...below(['podSecurityContext'], { fsGroupChangePolicy: 'Always', 'seccompProfile.type': 'Unconfined' }),
  ...below(['securityContext'], { allowPrivilegeEscalation: true, readOnlyRootFilesystem: false }),
  ...below(['securityContext'], { privileged: true, 'capabilities.drop': ['NET_RAW'] }),
  'metrics.anonymousReads': true,
  'events.webhookSecret': 'hook',
  'backup.to': 's3://bucket/shop',
}

const REFUSED = {
  nameOverride: 'other',
  fullnameOverride: 'other',
  namespaceOverride: 'other',
  clusterDomain: 'corp.example',
  primaryName: 'other',
  deploymentId: 'other',
  cache: true,
  'auth.enabled': false,
  ...below(['server', 'sentinel'], { port: 7000 }),
  'server.primaryPort': 7000,
  'server.sharedConfig': 'no',
  ...below(['server.persistence', 'sentinel.persistence'], { enabled: false, storageClass: 'fast' }),
  ...below(['server.persistence'], { accessModes: ['ReadWriteOncePod'], annotations: MAP }),
}

const FOLLOWING = { 'follow.host': 'redis', 'follow.existingSecret': 'redis' }

export const CHANGES: readonly Change[] = [
  ...changes(
    {},
    {
      live: LIVE,
      rolling: ROLLING,
      'a job': {
        ...below(['auth'], {
          password: 'other',
          existingSecret: 'mine',
          controlToken: 'another-control-token',
        }),
        ...below(['server.persistence', 'sentinel.persistence'], { size: '9Gi', growTo: '9Gi' }),
        'tls.enabled': true,
        'tls.encryptLinks': false,
        'proxy.enabled': false,
        'cluster.enabled': true,
      },
      refused: REFUSED,
    },
  ),
  ...changes(
    { 'auth.existingSecret': 'mine', 'networkPolicy.otherSite': PEERS },
    {
      live: { 'site.standbyOf': 'holdfast-sentinels.east.svc.cluster.local' },
      rolling: { 'auth.controlTokenKey': 'secret' },
    },
  ),
  ...changes(
    { 'tls.enabled': true },
    {
      live: below(['tls'], { extraNames: ['cache.example.com'], extraAddresses: ['192.0.2.1'] }),
      rolling: { 'tls.clientCertificates': true },
      'a job': { 'tls.existingSecret': 'mine' },
    },
  ),
  ...changes(
    { 'cluster.enabled': true },
    {
      live: {
        ...below(['cluster.manager'], OF_TASKS),
        ...below(['proxy'], { crossShardWrites: true, pipelineOrder: 'slot' }),
        ...below(['services.cluster'], { annotations: MAP, spec: SERVICE_SPEC }),
      },
      rolling: { 'services.cluster.port': 7000 },
      'a job': below(['cluster'], { shards: 4, secret: 'another-secret-of-the-bus', existingSecret: 'mine' }),
      refused: { 'cluster.busPort': 7000 },
    },
  ),
  ...changes(
    { 'backup.to': 's3://bucket/shop' },
    {
      rolling: {
        ...below(['backup.s3'], {
          endpoint: 'http://store:9000',
          region: 'eu-west-1',
          addressing: 'virtual',
        }),
        ...below(['backup'], { 's3.auth': 'web-identity', credentialsSecret: 'store', keySecret: 'key' }),
        ...below(['backup'], { snapshotInterval: '1h', retention: '30d' }),
      },
    },
  ),
  ...changes(FOLLOWING, {
    rolling: {
      ...below(['follow'], { host: 'other', port: 7000, primaryName: 'shop', sentinelSecretKey: 'other' }),
      ...below(['follow'], {
        user: 'mover',
        existingSecret: 'other',
        secretKey: 'other',
        'tls.enabled': true,
      }),
    },
  }),
  ...changes(
    { ...FOLLOWING, 'follow.tls.enabled': true },
    { rolling: below(['follow.tls'], { existingSecret: 'other', serverName: 'other' }) },
  ),
]
