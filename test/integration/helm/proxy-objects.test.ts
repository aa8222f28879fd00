/* What the objects of the chart's proxy say. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { managed } from '../../support/kubernetes/manager.ts'
import {
  binding,
  find,
  knownSecrets,
  monitoring,
  render,
  type Values,
} from '../../support/kubernetes/manifest.ts'
import { node } from '../../support/programs.ts'

const secure: Values = { ...knownSecrets, 'tls.enabled': true }
const manifest = render(
  { ...secure, 'proxy.enabled': true, 'services.proxy.type': 'LoadBalancer' },
  ...monitoring,
)
const own = { 'app.kubernetes.io/component': 'proxy' }

test('applications get the proxy, whose Service opens only their port', async () => {
  expect(binding(await managed(manifest)).uri).toBe(
    'rediss://default:of-the-test@holdfast-proxy.default.svc.cluster.local:6379',
  )
  expect(find(manifest, 'Service', 'holdfast-proxy').spec).toMatchObject({
    type: 'LoadBalancer',
    selector: own,
    ports: [{ port: 6379 }],
  })
  expect(find(manifest, 'PodDisruptionBudget', 'holdfast-proxy').spec).toMatchObject({
    selector: { matchLabels: own },
  })
  expect(find(manifest, 'NetworkPolicy', 'holdfast-proxy').spec).toMatchObject({
    podSelector: { matchLabels: own },
  })
})

test("only the release's namespace may connect, unless a Service leads there from outside", () => {
  const clientsOf = (part: string) =>
    (find(manifest, 'NetworkPolicy', `holdfast-${part}`).spec as { ingress: { from?: unknown }[] }).ingress[1]
      .from
  const namespace = [{ podSelector: {} }]
  expect(['server', 'sentinel', 'proxy'].map(clientsOf)).toEqual([namespace, namespace, undefined])
})

test('Prometheus sends its token to no proxy, which has no HTTPS', () => {
  const { endpoints } = find(manifest, 'ServiceMonitor', 'holdfast').spec as { endpoints: { port: string }[] }
  expect(endpoints.map(each => [each.port, 'authorization' in each])).toEqual([
    ['control', true],
    ['proxy-control', false],
    ['manager-control', false],
  ])
})

test('switching it on restarts no pod', () => {
  const sets = (objects: typeof manifest) => objects.filter(({ kind }) => kind === 'StatefulSet')
  expect(sets(manifest)).toEqual(sets(render({ ...secure, 'proxy.enabled': false })))
})

test.each<[Values, string]>([
  [{ 'proxy.crossShardWrites': false }, 'proxy.crossShardWrites: this applies only with cluster.enabled'],
  [{ 'proxy.pipelineOrder': 'slot' }, 'proxy.pipelineOrder: this applies only with cluster.enabled'],
  [{ 'proxy.controlPort': 6379 }, 'proxy.controlPort: 6379 is the port of clients, too'],
])('the proxy refuses %j', (values, reason) => {
  expect(() => render({ 'proxy.enabled': true, ...values })).toThrow(reason)
})

const cluster: Values = { ...secure, 'cluster.enabled': true, 'proxy.enabled': true }
const proxyPod = (objects: typeof manifest) => find(objects, 'Deployment', 'holdfast-proxy').spec.template

test("a cluster's binding has both the proxy and the nodes; scaling replaces no proxy", async () => {
  const objects = render(cluster)
  const [proxy, nodes] = ['proxy', 'cluster'].map(name => `holdfast-${name}.default.svc.cluster.local`)
  expect(binding(await managed(objects))).toMatchObject({
    host: proxy,
    uri: `rediss://default:of-the-test@${proxy}:6379`,
    clusterHost: nodes,
    clusterPort: '6379',
    clusterUri: `rediss://default:of-the-test@${nodes}:6379`,
    'cluster.nodes': `${nodes}:6379`,
  })
  expect(proxyPod(render({ ...cluster, 'cluster.shards': 5, 'server.replicas': 1 }))).toEqual(
    proxyPod(objects),
  )
})

test.each<[Values, string, string]>([
  [{ 'proxy.crossShardWrites': null, 'proxy.pipelineOrder': null }, 'no --pipeline-order connection', 'no'],
  [{ cache: true, 'proxy.pipelineOrder': 'slot' }, 'yes --pipeline-order slot', 'no'],
  [{ cache: true, 'proxy.crossShardWrites': false }, 'no --pipeline-order connection', 'no'],
  [
    { 'proxy.crossShardWrites': true, 'server.config.cluster-require-full-coverage': true },
    'yes --pipeline-order connection',
    'yes',
  ],
])('a cluster with %j has cross-shard-writes %s, and full coverage: %s', (values, args, coverage) => {
  const objects = render({ ...cluster, ...values })
  const line = proxyPod(objects).spec.containers[0].args.join(' ')
  expect(/--cross-shard-writes (\w+).*( --pipeline-order \w+)/.exec(line)!.slice(1).join('')).toBe(args)
  const config = find(objects, 'ConfigMap', 'holdfast-node').data['server.conf']
  expect(config.match(/(?<=^cluster-require-full-coverage ).*/gm)).toEqual([coverage])
})

test('templates in extraObjects see what auto stands for', () => {
  const names = ['proxy.enabled', 'server.quorumWrites', 'server.resources.requests.memory']
  const data = { seen: names.map(name => `{{.Values.${name}}}`).join() }
  const extraObjects = [{ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'mine' }, data }]
  expect(find(render({ extraObjects }), 'ConfigMap', 'mine').data).toEqual({ seen: 'true,durable,1013Mi' })
})

test('one value sets the format of the logs of servers, sentinels and proxies', () => {
  const logging = (values: Values) =>
    render(values)
      .filter(each => /log-format( |",")json/.test(JSON.stringify(each)))
      .map(({ metadata }) => metadata.name)
  expect(logging({})).toEqual([])
  expect(logging({ logFormat: 'json' }).sort()).toEqual([
    'holdfast-proxy',
    'holdfast-sentinel',
    'holdfast-server',
  ])
})

test("that value also reaches the lines of each pod's own program", () => {
  const pods = render({ logFormat: 'json' }).filter(({ kind }) => /^(StatefulSet|Deployment)$/.test(kind))
  const formats = pods.map(({ spec }) =>
    spec.template.spec.containers[0].env.find(({ name }) => name === 'HOLDFAST_LOG_FORMAT'),
  )
  expect(formats.map(each => each?.value)).toEqual(['json', 'json', 'json', 'json'])

  const main = join(import.meta.dirname, '../../../dist/kubernetes/main.js')
  const env = { HOLDFAST_LOG_FORMAT: 'json' }
  expect(JSON.parse(spawnSync(node, [main, 'manager'], { env, encoding: 'utf8' }).stdout)).toMatchObject({
    role: 'pod',
    message: expect.stringContaining('This pod cannot start'),
  })
})
