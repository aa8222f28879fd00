/* SENTINEL FAILOVER of a healthy primary: it hands over itself, and no write that it confirmed is lost. */
import { expect, test } from 'vitest'
import { Cluster, serverHost } from './cluster.ts'
import { holds } from './data-model.ts'
import type { SentinelNode } from './sentinel-node.ts'

const RUNS = 60
const old = `${serverHost(0)} 6379`

/** `real`: with redis-servers. */
function settled(seed: number, real = false): Cluster {
  const cluster = new Cluster({ seed })
  if (real) for (const server of cluster.servers) server.guardSeconds = 0
  // Writes come every 100 ms; the runs cover each moment between two of them.
  cluster.run(5000 + 10 * (seed % 10))
  return cluster
}

/** Whether the new primary lacks a write that the old one confirmed. */
function loses(cluster: Cluster, ...option: string[]): boolean {
  const [node] = cluster.sentinels as [SentinelNode]
  const asked = node.command('failover', 'm', ...option)
  expect(cluster.runUntil(20_000, () => node.answers.has(asked) && cluster.disagreement() === null)).not.toBe(
    null,
  )
  expect(node.answers.get(asked)).toEqual({ status: 'OK' })
  const promoted = cluster.primary()
  expect(promoted.host).not.toBe(serverHost(0))
  return !holds(promoted.data, cluster.servers[0]!.written)
}

function lossesIn(real: boolean, ...option: string[]): number {
  const seeds = Array.from({ length: RUNS }, (_, i) => i + 1)
  return seeds.filter(seed => loses(settled(seed, real), ...option)).length
}

test('a Holdfast hands over and loses nothing', () => {
  expect(lossesIn(false)).toBe(0)
})

test('a redis-server is replaced in the classic way, and hands over on demand', () => {
  expect(lossesIn(true)).toBeGreaterThan(0)
  expect(lossesIn(true, 'COORDINATED')).toBe(0)
})

test('it is told in the words and the order of any failover, and all sentinels know the configuration', () => {
  const cluster = settled(1)
  const { now } = cluster.clock
  loses(cluster)
  const [leader] = cluster.sentinels as [SentinelNode]
  const { host } = cluster.primary()
  const replica = `slave ${host}:6379 ${host} 6379 @ m ${old}`
  const told = leader.published.filter(each => each.at >= now).map(each => each.text)
  expect(told.slice(0, 9)).toEqual([
    '+new-epoch 1',
    `+try-failover master m ${old}`,
    `+vote-for-leader ${leader.myid} 1`,
    `+elected-leader master m ${old}`,
    `+failover-state-select-slave master m ${old}`,
    `+selected-slave ${replica}`,
    `+failover-state-send-slaveof-noone ${replica}`,
    `+failover-state-wait-promotion ${replica}`,
    expect.stringMatching(/^[+-]role-change /),
  ])
  expect(told.filter(text => /^\+(promoted-slave|switch-master)/.test(text))).toEqual([
    `+promoted-slave ${replica}`,
    `+switch-master m ${old} ${host} 6379`,
  ])
  for (const node of cluster.sentinels) expect(node.state.masters.get('m')!.configEpoch).toBe(1)
})

test('without an answer from the replica the primary stays one, and clients write on', () => {
  const cluster = settled(1)
  const [primary, ...replicas] = cluster.servers
  const [node] = cluster.sentinels as [SentinelNode]
  const { now } = cluster.clock
  for (const replica of replicas) replica.pause(7000)
  node.command('failover', 'm')
  cluster.run(6000)
  expect(node.published.filter(each => each.at >= now).map(each => each.text)).toContainEqual(
    expect.stringMatching(/^-failover-abort-slave-timeout /),
  )
  const before = primary!.written
  cluster.run(1000)
  expect(primary!.masterHost).toBeNull()
  expect(primary!.written).not.toBe(before)
})

test('COORDINATED is refused where the primary cannot, and no other option is known', () => {
  const cluster = settled(1)
  const [node] = cluster.sentinels as [SentinelNode]
  const other = node.command('failover', 'm', 'now')
  cluster.servers[0]!.pause(3000)
  cluster.runUntil(3000, () => node.state.masters.get('m')!.primary.sdown)
  const away = node.command('failover', 'm', 'coordinated')
  cluster.run(100)
  expect(node.answers.get(other)).toEqual({ error: 'ERR Unknown failover option specified' })
  expect(node.answers.get(away)).toEqual({
    error: 'NOGOODPRIMARY Primary does not support FAILOVER command',
  })
})

test.each([1, 2])('TO promotes replica %i and no other', at => {
  const cluster = settled(1)
  expect(loses(cluster, 'TO', serverHost(at), '6379')).toBe(false)
  expect(cluster.primary().host).toBe(serverHost(at))
})

test('TO is refused for the primary, a replica that is down, and an unknown server', () => {
  const cluster = settled(1)
  const [node] = cluster.sentinels as [SentinelNode]
  cluster.servers[1]!.pause(9000)
  cluster.run(6000)
  const asked = [0, 1, 9].map(at => node.command('failover', 'm', 'to', serverHost(at), '6379'))
  cluster.run(100)
  const refusal = { error: 'NOGOODSLAVE No suitable replica to promote' }
  expect(asked.map(id => node.answers.get(id))).toEqual([refusal, refusal, refusal])
})
