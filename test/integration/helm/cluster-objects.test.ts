/* What the objects of the chart's cluster mode say. */
import { expect, test } from 'vitest'
import { managed } from '../../support/kubernetes/manager.ts'
import {
  binding,
  chartDirectory,
  find,
  helm,
  knownSecrets,
  monitoring,
  render,
  type Values,
  valueArgs,
} from '../../support/kubernetes/manifest.ts'

const cluster: Values = { ...knownSecrets, 'cluster.enabled': true }
const values = { ...cluster, 'cluster.shards': 4, 'tls.enabled': true, 'proxy.enabled': false }
const manifest = await managed(render(values, ...monitoring))
const namesOf = (kind: string) =>
  manifest.filter(each => each.kind === kind).map(({ metadata }) => metadata.name)
const shards = [0, 1, 2, 3].map(number => `holdfast-shard-${number}`)

test('there are shards and a manager, and nothing of the sentinels', () => {
  expect(namesOf('StatefulSet')).toEqual(shards)
  expect(namesOf('Deployment')).toEqual(['holdfast-manager'])
  expect(namesOf('Service')).toEqual(['holdfast-manager', 'holdfast-data', 'holdfast-cluster'])
  expect(namesOf('ConfigMap')).toContain('holdfast-dashboard-cluster')
  // kubectl apply runs hooks as plain pods, so it gets none.
  expect(namesOf('Pod')).toEqual([])
  const host = 'holdfast-cluster.default.svc.cluster.local'
  expect(binding(manifest)).toMatchObject({ host, 'cluster.nodes': `${host}:6379` })
  expect(binding(manifest)).not.toHaveProperty('sentinels')
  expect(find(manifest, 'ServiceMonitor', 'holdfast').spec).toMatchObject({
    endpoints: [{ tlsConfig: { serverName: host } }, { port: 'manager-control' }],
  })
})

test('each shard is spread over nodes and zones, and loses one pod at a time', () => {
  for (const [number, name] of shards.entries()) {
    const own = { matchLabels: { 'holdfast.io/shard': String(number) } }
    expect(find(manifest, 'PodDisruptionBudget', name).spec).toMatchObject({
      maxUnavailable: 1,
      selector: own,
    })
    const apart = [{ podAffinityTerm: { labelSelector: own } }]
    expect(find(manifest, 'StatefulSet', name).spec).toMatchObject({
      selector: own,
      template: {
        spec: {
          affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: apart } },
          topologySpreadConstraints: [{ topologyKey: 'topology.kubernetes.io/zone', labelSelector: own }, {}],
        },
      },
    })
  }
})

test('only nodes reach the bus, and they and the manager reach the Kubernetes API', () => {
  const rulesWith = (policy: string, way: 'ingress' | 'egress', port: number) => {
    const spec = find(manifest, 'NetworkPolicy', policy).spec as Record<
      string,
      { ports: { port: number }[] }[]
    >
    return (spec[way] ?? []).filter(({ ports }) => ports.some(each => each.port === port))
  }
  const nodes = [{ podSelector: { matchLabels: { 'app.kubernetes.io/component': 'server' } } }]
  expect(rulesWith('holdfast-server', 'ingress', 16_379)).toMatchObject([{ from: nodes }])
  expect(rulesWith('holdfast-server', 'egress', 16_379)).toMatchObject([{ to: nodes }])
  expect(rulesWith('holdfast-server', 'egress', 6443)).toHaveLength(1)
  expect(rulesWith('holdfast-manager', 'egress', 6443)).toHaveLength(1)
  expect(rulesWith('holdfast-manager', 'egress', 6379)).toHaveLength(1)
})

test('neither helm nor Argo CD prunes a shard that may be removed', () => {
  expect(find(manifest, 'StatefulSet', shards[3]!).metadata.annotations).toEqual({
    'argocd.argoproj.io/sync-options': 'Prune=false',
    'helm.sh/resource-policy': 'keep',
  })
})

test.each<[Values, string]>([
  [{ 'cluster.shards': 2 }, '/cluster/shards'],
  [{ 'cluster.secret': 'short' }, '/cluster/secret'],
  [{ 'cluster.busPort': 6379 }, 'cluster.busPort: 6379 is another port'],
  [{ 'server.config.cluster-secret': 'mine' }, 'server.config.cluster-secret: in cluster mode'],
  [{ 'services.primary.type': 'LoadBalancer' }, 'services.primary.type: a cluster has no such Service'],
  [{ 'server.quorumWrites': 'receipt', 'server.replicas': 2 }, 'receipt needs 3 servers or more'],
])('a cluster refuses %j', (values, reason) => {
  const { code, text } = helm('template', 'holdfast', chartDirectory, ...valueArgs({ ...cluster, ...values }))
  expect(code).not.toBe(0)
  expect(text).toContain(reason)
})
