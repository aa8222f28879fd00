/* Sentinels that tick less often at rest, beside ones that never do. A packet and a save take 1 ms. */
import { expect, test } from 'vitest'
import { TICK_PERIOD_MS } from '../../../sentinel/core/events.ts'
import { step } from '../../../sentinel/core/step.ts'
import { seedsOfSuite } from '../../support/suite.ts'
import { runSeed } from './chaos.ts'
import { Cluster, type ClusterOptions } from './cluster.ts'

function settled(options: Partial<ClusterOptions>): Cluster {
  const cluster = new Cluster({ seed: 1, ...options })
  cluster.setLatency(1, 1)
  for (const node of cluster.sentinels) {
    node.diskLatencyMax = 1
    node.tickMs = TICK_PERIOD_MS
  }
  cluster.run(10_000)
  return cluster
}

const periods = ({ sentinels }: Cluster) => sentinels.map(({ pace }) => pace?.periodMs)

test.each([
  { downAfter: 500, ticks: 40, pings: 20 },
  { downAfter: 1000, ticks: 10, pings: 10 },
  { downAfter: 1500, ticks: 10, pings: 10 },
  { downAfter: 30_000, ticks: 10, pings: 1 },
])('at down-after $downAfter, a second has $ticks ticks and $pings PINGs', ({ downAfter, ...expected }) => {
  let seen = { ticks: 0, pings: 0 }
  const counting: typeof step = (state, event, now) => {
    const actions = step(state, event, now)
    if (event.type !== 'tick') return actions
    seen.ticks++
    if (state.masters.get('m')!.primary.lastPingTime === now) seen.pings++
    return actions
  }
  const cluster = settled({ rests: true, downAfter, step: counting })
  seen = { ticks: 0, pings: 0 }
  cluster.run(10_000)
  expect(seen).toEqual({ ticks: 30 * expected.ticks, pings: 30 * expected.pings })
})

test.each<[string, (cluster: Cluster) => void]>([
  ['is killed', ({ servers }) => servers[0]!.kill()],
  ['is frozen', ({ servers }) => servers[0]!.pause(60_000)],
  ['is cut off with a sentinel', each => each.isolate([each.servers[0]!.host, each.sentinels[0]!.host])],
])('a primary that %s is replaced as soon', (_, strike) => {
  const afterLastPing = (seed: number, rests: boolean) => {
    const cluster = settled({ seed, rests })
    if (rests) expect(periods(cluster)).toEqual([100, 100, 100])
    const { now, state } = cluster.sentinels[1]!
    const { primary } = state.masters.get('m')!
    while (primary.lastPongTime <= now) cluster.run(1)
    strike(cluster)
    let ms = 0
    for (; ms < 3000 && !primary.sdown; ms++) cluster.run(1)
    if (rests) expect(periods(cluster)[1]).toBe(TICK_PERIOD_MS)
    cluster.run(250)
    expect(cluster.servers.slice(1).filter(each => each.takesWrites)).toHaveLength(1)
    return ms
  }
  for (let seed = 1; seed <= 3; seed++) expect(afterLastPing(seed, true)).toBe(afterLastPing(seed, false))
})

test('at rest the other peers get fewer PINGs, but go down together with a primary on their host', () => {
  for (let phaseMs = 0; phaseMs < 500; phaseMs += 100) {
    const cluster = settled({ rests: true })
    const { primary, replicas } = cluster.sentinels[1]!.state.masters.get('m')!
    const replica = replicas.values().next().value!
    const pings = new Set<number>()
    for (let ms = 0; ms < 2000; ms += 50) {
      cluster.run(50)
      pings.add(replica.lastPingTime)
    }
    expect(pings.size).toBeLessThanOrEqual(5)
    cluster.run(phaseMs)
    cluster.isolate([primary.host, replica.host])
    for (let ms = 0; ms < 3000 && !primary.sdown; ms++) cluster.run(1)
    expect([primary.sdown, replica.sdown]).toEqual([true, true])
  }
})

test('a replica that is killed at rest has nearly all of down-after to come back', () => {
  for (let phaseMs = 0; phaseMs < 500; phaseMs += 100) {
    const cluster = settled({ rests: true })
    const { replicas } = cluster.sentinels[1]!.state.masters.get('m')!
    const isAnyDownIn = (ms: number) => {
      cluster.run(ms)
      return replicas.values().some(({ sdown }) => sdown)
    }
    cluster.run(phaseMs)
    cluster.servers[1]!.kill()
    expect([isAnyDownIn(850), isAnyDownIn(200)]).toEqual([false, true])
  }
})

test('they rest again after a failover', () => {
  const cluster = settled({ rests: true })
  cluster.servers[0]!.pause(3000)
  cluster.run(30_000)
  expect(cluster.primary()).not.toBe(cluster.servers[0])
  expect(periods(cluster)).toEqual([100, 100, 100])
})

test('they stay safe in chaos', () => {
  for (const seed of seedsOfSuite(20, 100)) expect(runSeed(seed, { rests: true }).checks).toBeGreaterThan(0)
})
