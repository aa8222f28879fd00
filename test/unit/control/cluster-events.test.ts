/** The events of a cluster's page, from nodes that run on virtual time. */
import { expect, test } from 'vitest'
import { nameOf } from '../../../server/cluster/shown-names.ts'
import { CLUSTER_LOOK_MS, ClusterEvents } from '../../../server/control/cluster-events.ts'
import { clusterOf, idOf, Shards } from '../../simulation/cluster/shards.ts'

test('a node tells of handovers, reshards, deaths and departures in other shards, each once', () => {
  const shards = new Shards(1, { shards: 3, servers: 4, nodeTimeoutMs: 2000, directives: ['save ""'] }).form()
  const [first, second, third, replica] = shards.servers
  const [a, b, c, d] = shards.servers.map(server => nameOf(clusterOf(second).node(idOf(server))))
  const events = new ClusterEvents(clusterOf(second))
  const news = (ms: number) => {
    const before = events.latest.length
    for (let passed = 0; passed < ms; passed += CLUSTER_LOOK_MS) {
      shards.world.run(CLUSTER_LOOK_MS)
      events.look()
    }
    return events.latest.slice(before).map(({ text }) => text)
  }
  expect(news(3000)).toEqual([])
  shards.demand(replica, 'CLUSTER FAILOVER')
  expect(news(5000)).toEqual([`${d} has taken over from ${a}`])
  shards.demand(third, `CLUSTER MIGRATESLOTS SLOTSRANGE 16284 16383 NODE ${idOf(second)}`)
  expect(news(5000).sort()).toEqual([`${b} has 5561 slots now`, `${c} has 5362 slots now`])
  shards.isolate(replica)
  expect(news(10_000)).toEqual([`${d} does not answer`, `${a} has taken over from ${d}`])
  shards.demand(second, `CLUSTER FORGET ${idOf(replica)}`)
  expect(news(1000)).toEqual([`${d} has left`])
  expect(shards.primaryOf(first)).toBe(first)
})
