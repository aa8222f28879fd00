/* `shared-config` across the shards of a cluster. */
import { expect, test } from 'vitest'
import { valuesInForce } from '../../../server/shared-config/in-force.ts'
import { Shards } from '../cluster/shards.ts'
import { VirtualClient } from '../world/client.ts'
import type { Machine } from '../world/machine.ts'
import { admin, knows, restart, SHARED, settingOf } from './shared.ts'

const formed = (seed: number, servers: number, ...more: string[]) =>
  new Shards(seed, {
    shards: 3,
    servers,
    nodeTimeoutMs: 1000,
    directives: [SHARED, 'appendonly yes', ...more],
  }).form()

test('all primaries have a change when its reply comes; a returning or new one catches up', () => {
  const shards = formed(1, 3)
  const { world, servers } = shards
  const [a, b, c] = servers as [Machine, Machine, Machine]
  admin(world, a, 'ACL SETUSER shop on >sesame', 'ACL SETUSER gone')
  admin(world, b, 'ACL SETUSER shop +ping')
  expect(shards.ask(c, 'AUTH shop sesame')).toBe('+OK')
  const flushed = admin(world, a, 'SCRIPT LOAD return(1)')!.slice(-40)
  expect(admin(world, c, `EVALSHA ${flushed} 0`)).toBe(':1')
  c.kill()
  admin(world, b, 'ACL DELUSER gone', 'CONFIG SET timeout 70 requirepass hush', 'SCRIPT FLUSH')
  const kept = admin(world, a, 'SCRIPT LOAD return(2)')!.slice(-40)
  restart(world, c)
  const added = shards.addServer('timeout 5')
  restart(world, added)
  admin(world, added, `CLUSTER MEET ${a.host} 6379`)
  admin(world, a, `CLUSTER MEET ${added.host} 6379`)
  shards.settle()
  world.run(1500)
  expect(settingOf(servers, 'timeout')).toEqual(Array(4).fill('70'))
  expect(knows(servers, 'gone')).not.toContain(true)
  for (const server of servers) {
    expect(shards.ask(server, 'DBSIZE')).toMatch(/^-NOAUTH/)
    expect(admin(world, server, `SCRIPT EXISTS ${flushed} ${kept}`)).toBe('*2\r\n:0\r\n:1')
  }
  expect(
    admin(world, a, `CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE ${added.node.cluster!.topology.myself.id}`),
  ).toBe('+OK')
  shards.until(() => added.node.cluster!.topology.myself.slotCount === 1)
})

test('of two changes in a partition the later one wins', () => {
  const shards = formed(2, 3)
  const { world, servers } = shards
  shards.isolate(servers[2]!)
  admin(world, servers[0]!, 'CONFIG SET timeout 70 tcp-keepalive 70')
  admin(world, servers[2]!, 'CONFIG SET timeout 80')
  world.network.heal()
  world.run(4000)
  expect([settingOf(servers, 'timeout'), settingOf(servers, 'tcp-keepalive')].join()).toBe(
    '80,80,80,70,70,70',
  )
})

test('a change is not undone by an earlier one from a shard whose clock is ahead', () => {
  const shards = formed(2, 3)
  const { world, servers } = shards
  const [a, , c] = servers as [Machine, Machine, Machine]
  c.skewMs += 60_000
  a.kill()
  admin(world, c, 'CONFIG SET timeout 70', 'ACL SETUSER shop', 'SCRIPT FLUSH')
  // The others hear of its return later than its clients.
  a.boot()
  world.runUntil(() => a.isReady)
  const script = admin(world, a, 'CONFIG SET timeout 80', 'ACL DELUSER shop', 'SCRIPT LOAD return(1)')!
  world.run(4000)
  expect([settingOf(servers, 'timeout').join(), knows(servers, 'shop').join()]).toEqual([
    '80,80,80',
    'false,false,false',
  ])
  for (const server of servers) expect(admin(world, server, `EVALSHA ${script.slice(-40)} 0`)).toBe(':1')
})

test.each([
  ['nopass', 'PING', ['one', 'two']],
  ['>old', 'AUTH holdfast-node old', ['one']],
])('a shard that was away closes what it should not have let in (%s, %s)', (first, login, passwords) => {
  const shards = formed(2, 3)
  const { world, servers } = shards
  const [a, b, c] = servers as [Machine, Machine, Machine]
  const open = ({ host }: Machine, line = login) => {
    const client = new VirtualClient(world, host)
    expect(client.ask(line)).toMatch(/^\+/)
    world.run(50)
    return client
  }
  admin(world, a, `ACL SETUSER default ${first}`)
  world.run(50)
  const early = open(b)
  shards.isolate(c)
  // After one request without an answer, no further change waits in the connection.
  admin(world, a, 'CONFIG SET tcp-keepalive 70')
  const late = passwords.map(password => {
    admin(world, a, `CONFIG SET requirepass ${password}`)
    world.run(50)
    return open(c)
  })
  const node = open(c, 'AUTH holdfast-node inner')
  world.network.heal()
  world.run(4000)
  expect([early, node, late[0]!].map(each => each.isClosed)).toEqual([false, false, true])
})

test('a shared password, whose hash is in every backup, admits no node to the bus', () => {
  const shards = formed(3, 3)
  const { world, servers } = shards
  admin(world, servers[0]!, 'CONFIG SET requirepass hush')
  const other = shards.addServer('shared-config no', 'masteruser ""', 'masterauth hush', 'requirepass hush')
  restart(world, other)
  expect(admin(world, other, 'AUTH hush', `CLUSTER MEET ${servers[0]!.host} 6379`)).toBe('+OK')
  world.run(1500)
  expect(servers[0]!.log.join()).toContain('it has another password')
})

const SEEDS = Array.from({ length: Number(process.env.SHARING_SEEDS ?? 1) }, (_, at) => at + 1)

test.each(SEEDS)('random faults lose no confirmed change, and all nodes agree in the end (%i)', seed => {
  const shards = formed(seed, 9, 'quorum-writes fsync')
  const { world, servers } = shards
  const below = (n: number) => Number.parseInt(world.random.hex(6), 16) % n
  const confirmed = new Map<string, boolean>()
  world.run(2000)
  admin(world, servers[0]!, 'CONFIG SET requirepass hush')
  for (let round = 0; round < 6; round++) {
    const victim = servers[below(9)]!
    const faults = [
      () => victim.kill(),
      () => victim.losePower(),
      () => shards.isolate(victim),
      () => victim.pause(2500),
    ]
    world.time.after(below(60), faults[below(faults.length)]!)
    for (let step = 0; step < 8; step++) {
      const server =
        step % 2 === 0 && victim.isReady ? victim : servers.filter(each => each !== victim)[below(8)]!
      const old = step === 5 ? [...confirmed.keys()].findLast(name => confirmed.get(name)) : undefined
      const name = old ?? `u${round}-${step}`
      confirmed.delete(name)
      const reply = admin(world, server, `ACL ${old === undefined ? 'SETUSER' : 'DELUSER'} ${name}`)
      if (/^[+:]/.test(reply ?? '')) confirmed.set(name, old === undefined)
    }
    admin(
      world,
      servers.find(each => each !== victim)!,
      `CONFIG SET timeout ${100 + round}`,
      'CONFIG REWRITE',
    )
    world.run(100 + below(2500))
    world.network.heal()
    if (!victim.isRunning) victim.boot()
    shards.settle()
  }
  world.run(4000)
  expect(confirmed.size).toBeGreaterThan(10)
  for (const [name, exists] of confirmed)
    expect([name, knows(servers, name)]).toEqual([name, Array(9).fill(exists)])
  for (const { node } of servers)
    expect(valuesInForce(node.server)).toEqual(valuesInForce(servers[0]!.node.server))
})
