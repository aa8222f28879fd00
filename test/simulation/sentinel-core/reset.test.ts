/*
 * SENTINEL RESET at any moment of a failover: a promoted server remains the primary, and all other servers
 * follow it.
 */
import { expect, test } from 'vitest'
import { Cluster } from './cluster.ts'
import type { SentinelNode } from './sentinel-node.ts'

const MOMENTS_MS = Array.from({ length: 24 }, (_, at) => at * 28)

function resetDuring(moment: number, real: boolean, everywhere: boolean): string | null {
  const cluster = new Cluster({ seed: 1 + (moment % 7) })
  if (real) for (const server of cluster.servers) server.guardSeconds = 0
  cluster.run(5000)
  const [leader] = cluster.sentinels as [SentinelNode]
  leader.command('failover', 'm')
  cluster.run(moment)
  for (const node of everywhere ? cluster.sentinels : [leader]) node.command('reset', 'm')
  cluster.run(10_000)
  return cluster.disagreement()
}

test.each([
  { of: 'a handover', real: false },
  { of: 'a failover of redis-servers', real: true },
])('during $of, by the leader or by all', ({ real }) => {
  for (const everywhere of [false, true]) {
    const left = MOMENTS_MS.map(moment => [moment, resetDuring(moment, real, everywhere)])
    expect(left.filter(([, disagreement]) => disagreement !== null)).toEqual([])
  }
})
