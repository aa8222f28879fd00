/* The history that a deployment keeps on its servers' own disks, as the tools read it. */
import { expect, test } from 'vitest'
import { timeText } from '../../../cli/core/flags/times.ts'
import { KEY, Scene } from '../cluster-quorum/scene.ts'
import { Trio } from '../quorum/trio.ts'
import { EPOCH_MS, PROCESS } from '../world/host.ts'
import type { Machine } from '../world/machine.ts'
import { holdfast } from '../world/tool-ports.ts'

const MIB = 2 ** 20

function local(config = 'quorum-writes receipt', count = 3) {
  const trio = new Trio(`backup-to auto\n${config}`, count)
  const { world, servers } = trio
  const primary = (): Machine => servers.find(each => each.isRunning && !each.node.replication.isReplica())!
  world.run(1000)
  trio.demand(servers[0], 'MSET precious yes a 1')
  world.run(1500)
  return {
    ...{ trio, world, servers, primary },
    ask: (line: string, server = primary()) => trio.ask(server, line),
    value: () => trio.ask(primary(), 'GET precious').split('\r\n')[1],
    status: (server = primary()) => server.node.backups.status(),
    now: (): string => timeText(Math.floor(EPOCH_MS + world.time.now)),
    run: (...words: string[]) => holdfast(world, [...words, '-u', `${primary().host}:6379`]),
  }
}

test.each([
  ['', false],
  ['deployment-id d', true],
  ['deployment-id d\nappendonly no', true],
  ['deployment-id d\nappendonly no\nsave ""', false],
  ['deployment-id d\ncache-mode yes', false],
  ['deployment-id d\nbackup-to ""', false],
  ['backup-to local', true],
])('whether a server keeps a history: %j', (config, keeps) => {
  const [server] = new Trio(`backup-to auto\n${config}`, 1).servers
  expect(server.node.backups?.status().location).toBe(keeps ? 'local' : undefined)
})

test.each(['receipt', 'no'])('with quorum-writes %s, a flush outlasts the disks that saw it', async mode => {
  const { trio, world, servers, ask, value, run } = local(`quorum-writes ${mode}\nbackup-to local`)
  ask('FLUSHALL')
  trio.restartEmpty(servers[1])
  servers[0].kill()
  if (mode === 'no') trio.failOverTo(servers[1])
  else trio.elect(servers[1])
  ask(`REPLICAOF ${servers[1].host} 6379`, servers[2])
  world.run(2000)
  const listed = JSON.parse((await run('backups', '--json')).stdout)
  expect(listed.shards).toMatchObject([{ periods: { length: 1 }, flushes: [{ keys: 2 }], damage: [] }])
  expect(await run('restore', '--before-flush')).toMatchObject({ code: 0 })
  expect(value()).toBe('yes')
})

test('a failover needs no snapshot, and a restart of all leaves the moments before it', async () => {
  const { trio, world, servers, ask, value, now, run } = local()
  trio.elect(servers[1])
  ask('SET precious second', servers[1])
  world.run(1500)
  expect(servers.map(({ history }) => history.names('/snapshots/').length)).toEqual([1, 1, 1])
  const second = now()
  ask('SET precious wrong')
  for (const server of servers) server.kill()
  for (const server of servers) server.boot()
  trio.watch()
  trio.leader()
  world.run(2000)
  expect(await run('restore', '--at', second, '--replace')).toMatchObject({ code: 0 })
  expect(value()).toBe('second')
})

test.each([1, 3])('the history has the last writes before a crash of all %i servers', async count => {
  const { trio, world, servers, ask, value, run } = local('quorum-writes receipt', count)
  for (const line of ['SET precious last', 'FLUSHALL', 'DEL a']) ask(line)
  for (const server of servers) server.kill()
  for (const server of servers) server.boot()
  trio.watch()
  trio.leader()
  world.run(3000)
  expect(await run('restore', '--before-flush')).toMatchObject({ code: 0 })
  expect([value(), ask('EXISTS a')]).toEqual(['last', ':0'])
})

test('a flush of all shards is undone although a replica has restarted since', async () => {
  const scene = new Scene(2, ['backup-to local'], 4)
  const { world, a, b } = scene
  scene.demand(a[0], `SET ${KEY} yes`)
  world.run(2000)
  for (const [primary] of [a, b]) scene.demand(primary, 'FLUSHALL')
  a[1].kill()
  a[1].boot()
  world.run(3000)
  const restored = await holdfast(world, ['restore', '--before-flush', '-u', `${a[0].host}:6379`])
  expect(restored).toMatchObject({ code: 0 })
  expect(scene.ask(a[0], `GET ${KEY}`)).toContain('yes')
})

test('the history gives way to the data files, and the replicas then stand in for the primary', async () => {
  const { world, servers, ask, value, status, run } = local('backup-to local\nbackup-snapshot-interval 1s')
  const [{ disk, history }] = servers
  const churn = (seconds: number): void => {
    for (let n = 0; n < seconds; n++, world.run(1000)) ask('INCR a')
  }
  churn(7)
  expect(history.names('/snapshots/').length).toBeGreaterThan(2)
  disk.room = 200 * MIB
  churn(3)
  expect(history.names('/snapshots/')).toHaveLength(1)
  expect(status().problem).toMatch(/^The disk has no room for a history/)
  disk.room = 100 * MIB
  churn(9)
  expect(history.names('')).toEqual([])
  ask('FLUSHALL')
  expect(await run('restore', '--before-flush')).toMatchObject({ code: 0 })
  expect(value()).toBe('yes')
  disk.room = Infinity
  churn(3)
  expect([status().problem, history.names('/snapshots/').length > 0]).toEqual(['', true])
})

test.each(['+@all ~app:*', '+@all -psync ~*'])('a user with %s neither reads nor redirects it', rules => {
  const { trio, servers, ask } = local('quorum-writes receipt', 1)
  ask(`ACL SETUSER app on >secret ${rules}`)
  const client = trio.connect(servers[0])
  client.ask('AUTH app secret')
  for (const line of ['REPLCONF BACKUP-LIST main/', 'REPLCONF BACKUP-GET a', 'CONFIG SET backup-to /tmp'])
    expect(client.ask(line)).toMatch(/^-NOPERM/)
})

test('no name leads out of the history, and a bare server protects backup-to like dir', () => {
  const { ask } = local('backup-to local', 1)
  for (const name of ['../dump.rdb', '/etc/passwd', 'main/../../x', 'a//b'])
    expect(ask(`REPLCONF BACKUP-GET ${name}`)).toBe('-ERR That is no name in a history')
  expect(ask('CONFIG SET backup-to /tmp')).toMatch(/can't set protected config/)
})

test('a store is set on running servers, and the former history stays for a day', async () => {
  const { world, servers, ask, value, status, now, run } = local()
  const before = now()
  ask('SET precious second')
  expect(await run('config', 'set', 'backup-to', 's3://bucket')).toMatchObject({ code: 0, stderr: '' })
  world.run(3000)
  expect(servers.map(status)).toMatchObject(Array(3).fill({ location: 's3://bucket', problem: '', gaps: 0 }))
  expect(servers[1].configText).toContain('s3://bucket')
  expect(world.store.names('/snapshots/')).not.toEqual([])
  expect(await run('restore', '--from', 'local', '--at', before, '--replace')).toMatchObject({ code: 0 })
  expect(value()).toBe('yes')
})

test('a store that comes with a rolling restart begins without a warning of a gap', () => {
  const { trio, world, servers, ask, status } = local()
  const [first, ...replicas] = servers
  for (const server of [...replicas, first]) {
    if (server === first) trio.elect(replicas[0])
    server.disk.install(PROCESS.configFile, `${server.configText}\nbackup-to s3://bucket\n`)
    trio.restart(server)
    world.run(2000)
    ask('INCR a')
    world.run(1500)
  }
  expect(servers.map(status)).toMatchObject(Array(3).fill({ location: 's3://bucket', problem: '', gaps: 0 }))
})
