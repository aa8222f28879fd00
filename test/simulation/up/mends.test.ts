/* For each rule in test/rules/areas/up-finds.ts, the events that need it. */
import { expect, test } from 'vitest'
import { parseState } from '../../../server/backup/identity.ts'
import { deployment as withBackups } from '../backup/deployment.ts'
import { Estate } from '../members-tool/estate.ts'
import { start } from '../proxy/start.ts'
import { Trio } from '../quorum/trio.ts'
import { admin, knows, restart, SHARED, settingOf } from '../sharing/shared.ts'
import { VirtualClient } from '../world/client.ts'
import { VirtualMedium } from '../world/medium.ts'
import { World } from '../world/world.ts'

test('a proxy waits for the successor of a primary that has started on damaged files', () => {
  const { ask, deployment, proxy, servers, world } = start('no')
  ask('SET k v')
  world.run(1500)
  for (const sentinel of deployment.sentinels) sentinel.pause(500)
  servers[0].kill()
  const medium = new VirtualMedium(servers[0].disk)
  medium.truncate(
    medium
      .sizes()
      .keys()
      .find(path => path.endsWith('.incr.aof')),
    10,
  )
  servers[0].boot()
  world.run(50)
  expect(ask('GET k', servers[0])).toContain('damaged files')
  expect(new VirtualClient(world, proxy.host).ask('GET k'), 'the read').toBe('$1\r\nv')
})

test('a proxy holds a new client while the primary is fenced', () => {
  const { ask, proxy, servers, world } = start('no')
  ask('SET k v')
  const { authority } = servers[0].node.server
  const { exclusion } = authority
  authority.exclusion = () => 'it waits for its voters'
  authority.review()
  world.time.after(500, () => (authority.exclusion = exclusion))
  expect(new VirtualClient(world, proxy.host).ask('GET k'), 'the read').toBe('$1\r\nv')
})

test('a journal that cannot be read is written anew', () => {
  const world = new World(1, { server: ['journal yes'], sentinel: [], proxy: [] })
  const server = world.boot('10.0.1.1')
  const ask = (line: string) => {
    world.run(100)
    const reply = new VirtualClient(world, server.host).ask(line)
    world.run(100)
    return reply
  }
  const restart = () => {
    server.kill()
    server.boot()
  }
  ask('CONFIG SET hz 20')
  new VirtualMedium(server.disk).spoil('journal.events', 0, 10)
  restart()
  ask('CONFIG SET timeout 77')
  restart()
  expect(ask('DEPLOYMENT EVENTS'), 'the events').toContain('timeout was changed')
})

test("a proxy's subscriber outlasts a handover of whose end the sentinel hears first", () => {
  const { ask, connect, deployment, reasons, servers, world } = start('no')
  const client = connect('SUBSCRIBE a')
  world.run(500)
  world.onNote.add((who, text) => {
    if (!text.startsWith('Failover request received')) return
    world.network.cut(who, servers[0].host)
    world.time.after(30, () => world.network.heal())
  })
  deployment.command(deployment.sentinels[0], 'SENTINEL FAILOVER m')
  world.run(1500)
  expect(deployment.primaries[0]).not.toBe(servers[0])
  expect(reasons(), 'the closed connections').toEqual([])
  ask('PUBLISH a later')
  world.run(50)
  expect(client.replies.join()).toContain('later')
})

test('a server that gets no backup mark repairs its backup.state', () => {
  const { info, servers, world } = withBackups('', 2)
  const { disk } = servers[1]
  const before = parseState(disk.text('backup.state'))
  for (const server of servers) server.kill()
  new VirtualMedium(disk).truncate('backup.state', 19)
  servers[1].boot()
  world.run(2500)
  expect(info(servers[1]), 'the damage').toMatchObject({ damage_found: '1', damage_unrepaired: '0' })
  expect(parseState(disk.text('backup.state'))).toEqual(before)
})

test('backup.state is saved when a full disk has room again', () => {
  const { info, servers, world } = withBackups('', 2)
  const { disk } = servers[1]
  for (const server of servers) server.kill()
  new VirtualMedium(disk).truncate('backup.state', 19)
  disk.room = 0
  servers[1].boot()
  world.run(2500)
  expect(servers[1].log.filter(line => line.includes("can't write backup.state"))).toHaveLength(1)
  disk.room = Number.POSITIVE_INFINITY
  world.run(2500)
  expect(info(servers[1]), 'the damage').toMatchObject({ damage_found: '1', damage_unrepaired: '0' })
})

test('a clock that is set back does not make the beginning of a history look damaged', async () => {
  const { churn, history, primary } = withBackups('backup-snapshot-interval 1s', 3)
  churn(4)
  primary.skewMs = -3_600_000
  churn(4)
  expect((await (await history()).survey()).damage, 'the damage').toEqual([])
})

test('an undone change does not return from a rewritten configuration', () => {
  for (const restartsFirst of [false, true]) {
    const { servers, world } = new Trio(SHARED, 2)
    const [a, b] = servers
    const inForce = () => [...knows([a], 'ghost'), ...settingOf([a], 'maxmemory')]
    world.run(500)
    admin(world, b, 'REPLICAOF NO ONE', 'SET k v')
    admin(world, a, 'ACL SETUSER ghost on nopass +@all', 'CONFIG SET maxmemory 1gb', 'CONFIG REWRITE')
    if (restartsFirst) restart(world, a)
    admin(world, a, `REPLICAOF ${b.host} 6379`, 'CONFIG REWRITE')
    world.runUntil(() => a.node.replication.linkUp())
    world.run(500)
    expect(inForce(), 'the undone changes').toEqual([false, '0'])
    restart(world, a)
    expect(inForce(), 'the undone changes').toEqual([false, '0'])
    restart(world, a, config => `${config}\nmaxmemory 2gb`)
    expect(inForce()).toEqual([false, `${2 ** 31}`])
  }
})

test('a primary that has lost its data takes no password out of the files', () => {
  const { servers, world } = new Trio(`${SHARED}\nreplica-lineage-guard-seconds 0`, 2)
  const [a, b] = servers
  admin(world, a, 'CONFIG SET requirepass secret', 'CONFIG REWRITE')
  world.run(500)
  admin(world, b, 'CONFIG REWRITE')
  a.kill()
  // A replica that has followed it all along would give the password back.
  admin(world, b, 'REPLICAOF 10.0.9.9 6379', `REPLICAOF ${a.host} 6379`)
  a.replaceDisk(a.configText)
  restart(world, a)
  admin(world, a, 'CONFIG SET maxmemory 1gb')
  world.runUntil(() => b.node.server.settings.maxmemoryBytes > 0)
  world.run(500)
  restart(world, b)
  expect(new VirtualClient(world, b.host).ask('DBSIZE'), 'the replica').toMatch(/^-NOAUTH/)
})

test('sentinels find a primary that has exchanged its address with a replica, and starts late', async () => {
  const estate = await Estate.founded('no')
  const [a, b, c] = estate.servers.values()
  for (const server of [a, b, c]) server.kill()
  ;[a.disk, c.disk] = [c.disk, a.disk]
  a.boot()
  estate.world.run(3000)
  const { replicas } = estate.sentinels.get(1).state.masters.get('m')
  expect([...replicas.keys()], 'the watched servers').toContain(`${c.host}:6379`)
  c.boot()
  expect(estate.primary()).toBe(3)
})
