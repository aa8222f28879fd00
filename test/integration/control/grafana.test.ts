/*
 * The dashboards and rules with a live appliance: a real Prometheus scrapes a primary, a replica and three
 * sentinels during many evictions and a failover, and a cluster of one node. It evaluates every expression of
 * every panel and rule. promtool checks what each kind of process exports.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { alertGroups, recordings } from '../../../grafana/source/build.ts'
import { until } from '../../support/appliance.ts'
import { ClusterServer, eventually } from '../../support/cluster.ts'
import { dashboardQueries, interpolated, ruleFiles } from '../../support/dashboard-files.ts'
import { freePort } from '../../support/free-port.ts'
import { KNOWN_FINDINGS, lint, withAllSampled } from '../../support/metrics-lint.ts'
import { Prometheus, type Series } from '../../support/prometheus.ts'
import type { RawClient } from '../../support/raw-client.ts'
import { founder, foundRecord } from '../../support/record.ts'
import { plain } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startProxy, startSentinel } from '../../support/servers.ts'

/** Between two looks at metrics, which are costly to make and to query. */
const PAUSE_MS = 500

let prometheus: Prometheus
const began = Date.now() / 1000

/** The kinds of processes whose metrics promtool checks, each with a sample that only such a one has. */
const KINDS = {
  primary: /^redis_connected_slave_offset_bytes\{/m,
  replica: /^redis_master_link_up\{.*\} 1$/m,
  'leader of quorum writes': /^holdfast_quorum_members_online [1-9]/m,
  'server that writes backups': /^holdfast_backup_archiving 1$/m,
  'server with shared-config': /^holdfast_shared_config 1$/m,
  'cluster node': /^holdfast_cluster_node_info\{/m,
  proxy: /^holdfast_proxy_primary_changes_total [1-9]/m,
  sentinel: /^holdfast_sentinel_switches_total\{.*\} [1-9]/m,
}
const scrapes = new Map<keyof typeof KINDS, string>()

/** Keeps the text of /metrics for each of the kinds, from whichever of the processes is of that kind. */
async function keepMetrics(ports: number[], ...kinds: (keyof typeof KINDS)[]): Promise<void> {
  const scrape = async (port: number) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  const missing = async () => {
    await sleep(PAUSE_MS)
    for (const text of await Promise.all(ports.map(scrape))) {
      for (const kind of kinds) if (KINDS[kind].test(text)) scrapes.set(kind, text)
    }
    return kinds.filter(kind => !scrapes.has(kind))
  }
  await until('all kinds are scraped', missing, left => left.length === 0)
}

async function send(client: RawClient, ...requests: string[]): Promise<void> {
  for (const request of requests) await client.send(...request.split(' '))
}

/** Causes everything that dashboards show: hits, misses, errors, expiries, a blocked client, a save. */
async function use(server: ServerProcess): Promise<void> {
  const client = await server.connect()
  await send(client, 'CONFIG SET slowlog-log-slower-than 0', 'SET kept 1 EX 100', 'SET gone 1 PX 1')
  await send(
    client,
    'HSET hash f 1 g 2',
    'HPEXPIRE hash 1 FIELDS 1 f',
    'GET kept',
    'GET missing',
    'LPUSH kept 1',
  )
  await send(client, 'CONFIG SET slowlog-log-slower-than 10000', 'BGSAVE')
  client.close()
}

/** Writes several times as much as maxmemory allows. */
async function storm(server: ServerProcess): Promise<void> {
  const client = await server.connect()
  await send(client, 'CONFIG SET maxmemory-policy allkeys-lru', 'CONFIG SET maxmemory 8mb force yes')
  const value = 'x'.repeat(4000)
  for (let batch = 0; batch < 60; batch++) {
    await client.pipeline(Array.from({ length: 100 }, (_, at) => ['SET', `key:${batch}:${at}`, value]))
  }
  client.close()
}

/** Switches quorum writes on, and writes to whichever is the primary until its waits have been scraped. */
async function joinQuorum(servers: ServerProcess[]): Promise<void> {
  const roles = await Promise.all(servers.map(server => founder(server).ask('ROLE')))
  await foundRecord((roles[0][0] === 'master' ? servers : servers.toReversed()).map(founder))
  const requests = ['CONFIG SET quorum-writes receipt', 'INCR n']
  const written = async () => {
    await sleep(PAUSE_MS)
    for (const server of servers) {
      const client = await server.connect()
      // A sentinel that changes the role of a server closes its clients.
      await send(client, ...requests).catch(() => {})
      client.close()
    }
    return hasNumber(await prometheus.range('rate(holdfast_quorum_waits_total[1m]) > 0', began))
  }
  await until('replies have waited for a quorum', written, Boolean)
}

/** Waits until INFO of all servers has such a line. */
async function untilInfo(servers: ServerProcess[], section: string, line: RegExp): Promise<void> {
  const info = async (server: ServerProcess) => {
    const client = await server.connect()
    try {
      return String(plain(await client.send('INFO', section)))
    } catch {
      // A sentinel that changes the role of a server closes its clients.
      return ''
    } finally {
      client.close()
    }
  }
  const all = () => Promise.all(servers.map(info))
  await until(`INFO ${section} says ${line}`, all, texts => texts.every(text => line.test(text)))
}

async function startCluster(controlPort: number): Promise<void> {
  const node = await ClusterServer.start('holdfast', ['--control-port', String(controlPort)])
  expect(String(await node.ask('GET', 'key'))).toContain('CLUSTERDOWN')
  await node.demand('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383)
  await eventually(() => node.demand('SET', 'key', 'value'))
}

/** Two sites of one server each, of which the standby is scraped. */
async function startSites(controlPort: number): Promise<void> {
  const found = async (id: string, more: string) => {
    const server = await startHoldfast({
      config: `appendonly yes\nquorum-writes receipt\ndeployment-id ${id}\n${more}`,
    })
    const client = await server.connect()
    const insist = (...words: string[]) =>
      until(
        words[0],
        async () => plain(await client.send(...words)),
        reply => reply === 'OK',
      )
    const memberId = /deployment_member_id:(\w+)/.exec(String(plain(await client.send('INFO'))))[1]
    const members = [{ kind: 'server', host: '127.0.0.1', port: server.port, role: 'voter', id: memberId }]
    const record = JSON.stringify({ id, generation: 1, version: 1, members })
    await insist('DEPLOYMENT', 'FOUND', record)
    return { server, insist, record }
  }
  const [east, west] = await Promise.all([found('east', ''), found('west', `control-port ${controlPort}`)])
  await east.insist('SITE', 'JOIN', west.record)
  await untilInfo([west.server], 'replication', /site_has_data:1/)
}

/** All processes, and a Prometheus that scrapes them while they start. */
async function startAll() {
  const ports = await Promise.all([0, 1, 2, 3, 4].map(freePort))
  const at = ports.map(port => `127.0.0.1:${port}`)
  const [ofCluster, ofProxy, ofStandby] = [await freePort(), await freePort(), await freePort()]
  const jobs = {
    holdfast: at.slice(0, 2),
    'holdfast-sentinel': at.slice(2),
    'holdfast-proxy': [`127.0.0.1:${ofProxy}`],
    standby: [`127.0.0.1:${ofStandby}`],
    cluster: [`127.0.0.1:${ofCluster}`],
  }
  const looking = Prometheus.start(jobs, ruleFiles)
  looking.catch(() => {})
  const base = (index: number) =>
    `appendonly yes\nbackup-to backups\nshared-config yes\nrepl-diskless-sync-delay 0\ncontrol-port ${ports[index]}\n`
  const first = await startHoldfast({ config: base(0) })
  const follow = { config: `${base(1)}replicaof 127.0.0.1 ${first.port}\n` }
  const watch = [
    `sentinel monitor mymaster 127.0.0.1 ${first.port} 2`,
    // Only the kill may cause a failover, however busy the machine is.
    'sentinel down-after-milliseconds mymaster 600000',
    'sentinel refused-after-milliseconds mymaster 500',
    'sentinel failover-timeout mymaster 6000',
  ]
  const sentinel = (port: number) => startSentinel({ config: [...watch, `control-port ${port}`].join('\n') })
  const [second, ...sentinels] = await Promise.all([startHoldfast(follow), ...ports.slice(2).map(sentinel)])
  await Promise.all([startCluster(ofCluster), startSites(ofStandby)])
  await startProxy(
    sentinels.map(({ port }) => port),
    { args: ['--control-port', `${ofProxy}`] },
  )
  prometheus = await looking
  return { first, second: second!, sentinels, controlPorts: [...ports, ofCluster, ofProxy] }
}

beforeAll(async () => {
  const { first, second, sentinels, controlPorts } = await startAll()
  await untilInfo(sentinels, 'sentinel', /status=ok,.*slaves=1,sentinels=3/)
  await use(first)
  await storm(first)
  // The failover must not come before the sentinels were scraped, or it would not be seen as a change. Nor
  // may maxmemory go before the rules were evaluated, because one of them needs it.
  const seen = [
    'redis_evicted_keys_total > 0',
    'count(holdfast_sentinel_switches_total) == 3',
    'instance:holdfast_memory_used:ratio',
  ]
  expect(await empty(seen)).toEqual([])
  const client = await first.connect()
  await send(client, 'CONFIG SET maxmemory 0')
  client.close()
  await untilInfo([second], 'replication', /master_link_status:up/)
  await untilInfo([second], 'memory', /^maxmemory:0\r$/m)
  await keepMetrics(controlPorts, 'primary', 'replica', 'server with shared-config', 'cluster node')
  await first.kill9()
  await untilInfo([second], 'replication', /role:master/)
  await first.start()
  await untilInfo([first], 'replication', /master_link_status:up/)
  await use(second)
  await joinQuorum([first, second])
  await keepMetrics(
    controlPorts,
    'leader of quorum writes',
    'server that writes backups',
    'sentinel',
    'proxy',
  )
})

afterAll(async () => {
  await prometheus?.stop()
})

/** A value that is a number; the result of 0/0 counts as no value. */
function hasNumber(series: Series[]): boolean {
  return series.some(({ values }) => values.some(([, value]) => Number.isFinite(Number(value))))
}

/** The expressions that have no value; they are queried again, because the next scrapes may add one. */
async function empty(expressions: Iterable<string>): Promise<string[]> {
  let left = [...new Set(expressions)]
  const ask = async () => {
    const found = await Promise.all(left.map(expr => prometheus.range(interpolated(expr), began)))
    left = left.filter((_, at) => !hasNumber(found[at]!))
    if (left.length > 0) await sleep(PAUSE_MS)
    return left
  }
  const patience = performance.now() + 45_000
  await until('all have values', ask, now => now.length === 0 || performance.now() > patience)
  return left
}

test('every expression of every panel has values', async () => {
  expect(await empty(dashboardQueries())).toEqual([])
})

test('every recording rule has values', async () => {
  const rules = recordings.flatMap(group => group.rules)
  expect(await empty(rules.flatMap(({ record, expr }) => [record, expr]))).toEqual([])
})

/** `> 0.9` in an alert, or in one of its other conditions, returns no series while everything is well. */
const withoutLimit = (expr: string) => expr.replace(/ (==|!=|[<>]=?) [\d.]+$/, '')

test('what every alert looks at, compares with and demands besides has values', async () => {
  // Only a manager has the series of a release (test/integration/helm/manager.long.test.ts).
  const alerts = alertGroups.flatMap(({ name, rules }) => (name === 'holdfast-release' ? [] : rules))
  const parts = alerts.flatMap(({ of, when, and = [] }) => {
    const compared = /^[<>] (?:[\d.]+ \* )?([a-z].*)$/.exec(when)?.[1]
    const besides = and.map(expr => withoutLimit(expr.replace(/^on \([^)]*\) /, '')))
    return [of, ...(compared === undefined ? [] : [compared]), ...besides]
  })
  expect(await empty(parts)).toEqual([])
})

test('Prometheus evaluates every rule without an error, and the failover is an alert', async () => {
  const rules = await until(
    'all rules are evaluated',
    () => prometheus.rules(),
    all => all.every(({ health }) => health !== 'unknown'),
  )
  expect(rules.filter(({ health }) => health !== 'ok')).toEqual([])
  const firing = 'ALERTS{alertname="HoldfastFailover",alertstate="firing",severity="info"}'
  expect(await empty([firing])).toEqual([])
})

test('a standby site needs no primary of its own', async () => {
  const { of } = alertGroups.flatMap(group => group.rules).find(({ name }) => name === 'HoldfastNoPrimary')
  expect(await empty([`namespace_job:holdfast_primaries:sum{job="standby"} == 0 unless ${of}`])).toEqual([])
})

test('promtool finds only what is known in the metrics of every kind of process', () => {
  expect([...scrapes.keys()].toSorted()).toEqual(Object.keys(KINDS).toSorted())
  const all = new Set<string>()
  for (const [kind, text] of scrapes) {
    const found = new Set(lint(withAllSampled(text)))
    expect([...found.difference(new Set(KNOWN_FINDINGS))], kind).toEqual([])
    for (const finding of found) all.add(finding)
  }
  expect([...all].toSorted(), 'the list has nothing that is mended').toEqual(KNOWN_FINDINGS)
})

test('promtool would find a bad name, also of a metric without samples, and a broken line', () => {
  const text = `${scrapes.get('sentinel')}# HELP holdfast_bad Counts.\n# TYPE holdfast_bad counter\n`
  expect(lint(withAllSampled(text))).toContainEqual(expect.stringMatching(/^holdfast_bad .*_total/))
  expect(() => lint(`${text}holdfast_bad{kind=open} 1\n`)).toThrow('parsing error')
})
