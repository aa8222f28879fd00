/* The code of `holdfast cluster`, in states that real processes reach only by chance. */
import { expect, test } from 'vitest'
import { create } from '../../../cli/jobs/cluster/grow.ts'
import { transact } from '../../../cli/jobs/cluster/job.ts'
import { recover } from '../../../cli/jobs/cluster/recover.ts'
import { PACKET_TYPES } from '../../../server/cluster/bus/packet.ts'
import { VirtualClient } from '../world/client.ts'
import { formed } from './formed.ts'
import { ghostsAmong, movementAmong, primaryIdOf } from './observer.ts'
import { idOf, PORT, Shards, slotOf } from './shards.ts'
import { useTool } from './tool.ts'

test('fix gathers the keys of a slot that is open to two nodes, and keeps the copies in use', async () => {
  const { shards, world, key, a, b, c } = formed({ servers: 3 })
  const slot = slotOf(key)
  for (const target of [b, c]) shards.demand(target, `CLUSTER SETSLOT ${slot} IMPORTING ${idOf(a)}`)
  const stale = new VirtualClient(world, b.host)
  for (const pair of ['1 stale', '2 stale', '3 only'])
    for (const line of ['ASKING', `SET {${key}}${pair}`]) stale.ask(line)
  shards.demand(a, `MSET {${key}}1 kept {${key}}2 moved`)
  shards.demand(a, `CLUSTER SETSLOT ${slot} MIGRATING ${idOf(c)}`)
  shards.demand(a, `MIGRATE ${c.host} ${PORT} {${key}}2 0 1000`)
  expect(b.node.server.keyspace.keys()).toBe(3)
  await useTool(shards, cluster => recover(cluster, []))
  expect(movementAmong(shards.servers)).toBe(null)
  const values = shards.ask(shards.owner(key)!, `MGET {${key}}1 {${key}}2 {${key}}3`)
  expect(values?.match(/[a-z]+/g)).toEqual(['kept', 'moved', 'only'])
})

test('fix waits while the target of an open slot refuses SETSLOT, because its replica may take over', async () => {
  const { shards, key, a, b, ofB } = formed({ directives: ['enable-debug-command yes'] })
  const slot = slotOf(key)
  shards.demand(b, `CLUSTER SETSLOT ${slot} IMPORTING ${idOf(a)}`)
  shards.demand(a, `CLUSTER SETSLOT ${slot} MIGRATING ${idOf(b)}`)
  // The replica hears no votes.
  shards.demand(ofB, `DEBUG DROP-CLUSTER-PACKET-FILTER ${PACKET_TYPES.indexOf('auth-ack')}`)
  shards.demand(ofB, 'CONFIG SET cluster-manual-failover-timeout 100')
  shards.demand(ofB, 'CLUSTER FAILOVER FORCE')
  shards.world.run(20)
  await useTool(shards, cluster => recover(cluster, []))
  expect([movementAmong(shards.servers), shards.owner(key)]).toEqual([null, b])
})

test('fix gives an emptied primary its place, although the failover has not happened yet', async () => {
  const { shards, world, a, ofA } = formed({ nodeTimeoutMs: 1000, directives: ['cluster-fast-failover no'] })
  a.kill()
  a.replaceDisk('cluster-enabled yes\ncluster-node-timeout 1000')
  a.boot()
  world.run(300)
  expect(primaryIdOf(ofA)).not.toBe(null)
  await useTool(shards, cluster => recover(cluster, []))
  expect(primaryIdOf(a)).toBe(idOf(ofA))
  expect(ghostsAmong(shards.servers)).toEqual([])
})

test('create waits for primaries that are slow to meet', async () => {
  const shards = new Shards(1, { shards: 2, servers: 2, nodeTimeoutMs: 5000, directives: [] })
  const { servers, world, keys } = shards
  for (const server of servers) server.boot()
  shards.until(() => servers.every(({ isReady }) => isReady))
  shards.isolate(servers[0]!)
  world.time.after(500, () => world.network.heal())
  const groups = servers.map(({ host }) => [{ host, port: PORT }])
  await useTool(shards, op => create(op, groups))
  for (const key of keys) shards.demand(shards.owner(key)!, `SET ${key} 1`)
})

test('a command that is refused inside a transaction fails it', async () => {
  const { shards } = formed({ servers: 3 })
  const claim = useTool(shards, async op =>
    transact(op, (await op.cluster()).nodes[0], [['ADDSLOTS', 0], ['BUMPEPOCH']]),
  )
  await expect(claim).rejects.toThrow('already busy')
})
