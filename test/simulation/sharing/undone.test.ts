/* A change that a failover undoes is gone everywhere, whenever its server restarts. */
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'
import { admin, connect, knows, SHARED } from './shared.ts'

const MOMENTS = ['before the election', 'before the sync', 'in the sync', 'after the sync'] as const

test.each(
  MOMENTS.flatMap(moment =>
    [false, true].flatMap(power => [false, true].map(earlier => [moment, power, earlier] as const)),
  ),
)('a restart %s (loss of power: %s, earlier changes: %s)', (moment, losesPower, hasEarlier) => {
  const trio = new Trio(`${SHARED}\nquorum-writes receipt`)
  const { world, servers } = trio
  const [a, b] = servers
  const restartAt = (now: (typeof MOMENTS)[number]): void => {
    if (now !== moment) return
    if (losesPower) a.losePower()
    else a.kill()
    a.boot()
  }
  admin(world, a, hasEarlier ? 'ACL SETUSER kept' : 'SET k v')
  const client = connect(world, a)
  trio.isolate(a)
  client.send('ACL SETUSER lost')
  world.runUntil(() => client.isClosed)
  restartAt('before the election')
  admin(world, b, 'REPLICAOF NO ONE')
  trio.until(b, 'state', 'leader')
  restartAt('before the sync')
  world.network.heal()
  trio.untilLogged(a, 'Trying a partial resynchronization')
  restartAt('in the sync')
  world.runUntil(() => a.isReady && a.node.replication.linkUp())
  restartAt('after the sync')
  world.run(8000)
  expect([knows(servers, 'lost'), knows(servers, 'kept')]).toEqual([
    Array(3).fill(false),
    Array(3).fill(hasEarlier),
  ])
})
