/*
 * Fast detection, in exact times: a packet takes 1 ms, a save of the state 1 ms, a tick 25 ms, and down-after
 * is 30 s. A crashed primary is replaced at once, nothing else is, and one that is back soon loses little.
 */
import { describe, expect, test } from 'vitest'
import { TICK_PERIOD_MS } from '../../../sentinel/core/events.ts'
import { currentAddress } from '../../../sentinel/core/state.ts'
import { Cluster, type ClusterOptions } from './cluster.ts'
import { holds } from './data-model.ts'
import { failovers } from './reboots.ts'
import type { ServerModel } from './server-model.ts'

type Three = [ServerModel, ServerModel, ServerModel]

function exact(options: Partial<ClusterOptions> = {}): Cluster {
  const cluster = new Cluster({ seed: 1, downAfter: 30_000, ...options })
  cluster.setLatency(1, 1)
  for (const node of cluster.sentinels) {
    node.diskLatencyMax = 1
    node.tickMs = TICK_PERIOD_MS
  }
  cluster.run(2500)
  return cluster
}

/** How many ms pass until the condition holds; null: more than the limit. */
function timeUntil(cluster: Cluster, limit: number, condition: () => boolean): number | null {
  for (let ms = 0; ms <= limit; ms++) {
    if (condition()) return ms
    cluster.run(1)
  }
  return null
}

/** Until every running sentinel names a server that takes writes, and is not the first one. */
function replacedAfter(cluster: Cluster, limit = 2000): number | null {
  const successors = cluster.servers.slice(1)
  return timeUntil(cluster, limit, () => {
    const named = cluster.sentinels
      .filter(({ alive }) => alive)
      .map(({ state }) => currentAddress(state.masters.get('m')!).host)
    return successors.some(server => server.takesWrites && named.every(host => host === server.host))
  })
}

function events(cluster: Cluster, name: string): number {
  return cluster.sentinels.flatMap(node => node.published).filter(({ text }) => text.startsWith(name)).length
}

describe('a primary that is killed', () => {
  test.each([
    [3, 1000],
    [3, 30_000],
    [5, 30_000],
  ])('is replaced in 15 ms by one candidate of %i sentinels, at down-after %i', (sentinels, downAfter) => {
    for (let seed = 1; seed <= 5; seed++) {
      const cluster = exact({ seed, sentinels, downAfter })
      const [old] = cluster.servers as Three
      old.kill()
      expect(replacedAfter(cluster)).toBe(15)
      expect(failovers(cluster)).toBe(1)
      expect(holds(cluster.servers.find(each => each.takesWrites)!.data, old.written)).toBe(true)
    }
  })

  test.each([0, 1, 2])('is replaced as fast when sentinel %i dies with it', at => {
    const cluster = exact()
    cluster.sentinels[at]!.kill()
    cluster.servers[0]!.kill()
    expect(replacedAfter(cluster)).toBe(15)
  })

  test('is replaced by the next sentinel in the order when the first is frozen', () => {
    const times = [0, 1, 2].map(at => {
      const cluster = exact()
      cluster.sentinels[at]!.pause(5000)
      cluster.servers[0]!.kill()
      const took = timeUntil(cluster, 1000, () => cluster.servers.some(each => each.takesWrites))!
      expect(failovers(cluster)).toBe(1)
      return took
    })
    expect(times.filter(ms => ms < 25)).toHaveLength(2)
    expect(Math.max(...times)).toBeLessThanOrEqual(125)
  })

  test('causes no split vote where saving a vote takes up to 450 ms', () => {
    for (let seed = 1; seed <= 10; seed++) {
      const cluster = exact({ seed })
      for (const node of cluster.sentinels) node.diskLatencyMax = 450
      cluster.servers[0]!.kill()
      expect(replacedAfter(cluster)).not.toBeNull()
      expect(failovers(cluster)).toBe(1)
    }
  })

  test.each([0, 1, 2])('is replaced within 650 ms when the disk of sentinel %i hangs', at => {
    const cluster = exact()
    cluster.sentinels[at]!.diskLatencyMax = 1e9
    cluster.servers[0]!.kill()
    expect(replacedAfter(cluster)).toBeLessThanOrEqual(650)
  })

  test('is followed by the other replica, and the failover ends, within 200 ms', () => {
    const cluster = exact()
    cluster.servers[0]!.kill()
    cluster.run(200)
    expect(events(cluster, '+switch-master')).toBe(3)
  })

  test.each([1, 2])('is replaced although replica %i is frozen', at => {
    const cluster = exact()
    cluster.servers[at]!.pause(5000)
    cluster.servers[0]!.kill()
    expect(replacedAfter(cluster)).toBeLessThanOrEqual(200)
  })
})

describe('down-after applies', () => {
  const cases: [string, (cluster: Cluster, servers: Three) => void, string[]?][] = [
    ['with fast-detection no', (_, [old]) => old.kill(), ['fast-detection m no']],
    ['with a longer refused-after', (_, [old]) => old.kill(), ['refused-after-milliseconds m 9000']],
    ['to a primary that announced its shutdown', (_, [old]) => old.shutDown()],
    ['to a frozen primary', (_, [old]) => old.pause(9000)],
    ['to a primary that is cut off', (cluster, [old]) => cluster.isolate([old.host])],
    [
      'where a firewall refuses the sentinels, and not the replicas',
      ({ network, sentinels }, [old]) => {
        for (const { host } of sentinels) network.reject(host, old.host)
      },
    ],
    [
      'where the replicas had lost their links before',
      (cluster, [old, ...replicas]) => {
        for (const { host } of replicas) cluster.network.cut(old.host, host)
        cluster.run(3000)
        old.kill()
      },
    ],
  ]
  test.each(cases)('%s', (_, fault, directives = []) => {
    const cluster = exact({ downAfter: 2000, directives })
    fault(cluster, cluster.servers as Three)
    cluster.run(1750)
    expect(events(cluster, '+sdown master')).toBe(0)
    expect(replacedAfter(cluster)).not.toBeNull()
  })

  test('where the replica with the best priority has not seen the crash', () => {
    const cluster = exact({ downAfter: 2000, priorities: [100, 100, 1] })
    const [old, , preferred] = cluster.servers as Three
    cluster.network.cut(old.host, preferred.host)
    cluster.run(3000)
    old.kill()
    expect(replacedAfter(cluster, 3000)).toBeGreaterThan(1750)
    expect(preferred.takesWrites).toBe(true)
  })
})

describe('a primary that starts again', () => {
  test('stays the primary after an orderly shutdown, however long it loads', () => {
    const cluster = exact({ downAfter: 1000 })
    const [old] = cluster.servers as Three
    old.shutDown()
    cluster.run(500)
    old.restart(4000)
    cluster.run(6000)
    expect(failovers(cluster)).toBe(0)
    expect(cluster.primary()).toBe(old)
    old.kill()
    expect(replacedAfter(cluster)).toBe(15)
  })

  /** For how many ms the old primary takes writes that are lost; null: it stays the primary. */
  function exposure(afterMs: number, loadingMs: number, prepare = (_: Cluster) => {}): number | null {
    const cluster = exact()
    const [old] = cluster.servers as Three
    prepare(cluster)
    old.kill()
    cluster.run(afterMs)
    old.restart(loadingMs)
    let open = 0
    for (let ms = 0; ms < loadingMs + 1500; ms++) {
      if (old.takesWrites) open++
      cluster.run(1)
    }
    if (cluster.primary() !== old) return open
    expect(events(cluster, '+selected-slave')).toBe(0)
    return null
  }

  /** The next tick, a connection, a PING, and the command. */
  const EXPOSURE_MAX_MS = TICK_PERIOD_MS + 7

  test.each([0, 700])('and loads for %i ms stays, or is demoted with the next tick', loadingMs => {
    const stays = [0, 2, 5, 7, 9].map(afterMs => exposure(afterMs, loadingMs))
    expect(stays).toEqual([null, null, null, null, null])
    for (const afterMs of [13, 15, 17, 25, 60, 110, 150, 400, 5000]) {
      expect(exposure(afterMs, loadingMs)).toBeLessThanOrEqual(EXPOSURE_MAX_MS)
    }
  })

  test('stays the primary if it is back before a slow election has ended', () => {
    const slowDisks = ({ sentinels }: Cluster) => {
      for (const node of sentinels) Object.assign(node, { diskLatencyMin: 150, diskLatencyMax: 600 })
    }
    expect(exposure(120, 0, slowDisks)).toBeNull()
  })

  /** The replica freezes when it has been selected, before it hears of its promotion. */
  function stalledPromotion(frozenMs: number): Cluster {
    const cluster = exact({ servers: 2 })
    const [old, replica] = cluster.servers as Three
    old.kill()
    timeUntil(cluster, 100, () => events(cluster, '+selected-slave') > 0)
    replica.pause(frozenMs)
    cluster.run(100)
    old.restart(0)
    cluster.run(EXPOSURE_MAX_MS)
    return cluster
  }

  test('takes no writes while the promotion is in doubt', () => {
    const cluster = stalledPromotion(2000)
    const [old, replica] = cluster.servers as Three
    expect(timeUntil(cluster, 3000, () => old.takesWrites)).toBeNull()
    expect(cluster.primary()).toBe(replica)
  })

  test('takes them again when the promotion has failed', () => {
    const cluster = stalledPromotion(60_000)
    expect(timeUntil(cluster, 5000, () => cluster.servers[0]!.takesWrites)).not.toBeNull()
  })
})
