/* What random runs have found, step by step. test/rules/areas/async-finds.ts has the mend that each needs. */
import { expect, test } from 'vitest'
import { Trio } from './quorum/trio.ts'
import { PROCESS } from './world/host.ts'
import type { Machine } from './world/machine.ts'

const HOUR_MS = 3_600_000
const ONE = '$1\r\n1'

function alone(config: string): [Trio, Machine] {
  const it = new Trio(config, 1)
  it.world.run(1500)
  return [it, it.servers[0]]
}

/** Returns when a sync of that write has failed, and the disk works again. */
function failSync(it: Trio, server: Machine, line: string) {
  const client = it.connect(server)
  server.disk.failsSyncs = true
  client.send(line)
  it.untilLogged(server, 'Fail to fsync')
  server.disk.failsSyncs = false
  return client
}

test('a primary at the address of a replica with priority 0 can be chosen', () => {
  const it = new Trio('', 2)
  const [a, b] = it.servers
  it.demand(b, 'CONFIG SET replica-priority 0', 'CONFIG REWRITE')
  it.demand(a, 'SET k 1')
  const sentinel = it.watch()
  for (const server of it.servers) server.kill()
  b.disk = a.disk
  b.boot()
  it.world.run(30_000)
  expect(sentinel.state.masters.get('m').primary.host, 'the primary').toBe(b.host)
})

test('a primary that has come back as a replica gets its role again if no replica has the data', () => {
  const [it, a] = alone('')
  it.demand(a, 'SET k 1')
  it.watch()
  a.disk.install(PROCESS.configFile, 'protected-mode no\nappendonly yes\nreplicaof 10.0.1.9 6379\n')
  it.restart(a)
  it.world.run(40_000)
  expect(it.ask(a, 'INCR k')).toBe(':2')
})

test('a promotion is not repeated to another process at the address of the chosen replica', () => {
  const it = new Trio('')
  const [a, b, c] = it.servers
  it.demand(b, 'CONFIG SET replica-priority 1')
  it.demand(a, 'SET k 1')
  it.when(it.watch(), '+selected-slave', () => {
    b.kill()
    it.wipe(b)
    b.boot()
  })
  a.kill()
  it.world.run(30_000)
  expect(
    [b, c].map(server => it.ask(server, 'EXISTS k')),
    'the key',
  ).toEqual([':1', ':1'])
})

test('a replica whose clock has jumped ahead can be promoted', () => {
  const it = new Trio('', 2)
  const [a, b] = it.servers
  it.watch()
  a.losePower()
  it.reset(b)
  it.world.run(10)
  b.skewMs += HOUR_MS
  it.world.run(10_000)
  expect(it.ask(b, 'SET k 1')).toBe('+OK')
})

test('a replica reconnects although its wall clock was set back', () => {
  const it = new Trio('', 2)
  const [a, b] = it.servers
  a.kill()
  it.world.run(1000)
  b.skewMs -= HOUR_MS
  a.boot()
  it.world.run(10_000)
  expect(b.node.replication.linkUp(), 'the replica has its link').toBe(true)
})

test.each([
  ['a replica that is back from a loss of power does not count twice in WAITAOF', 'WAITAOF 0 2 500', false],
  ['nor does it in a WAIT that ends before its old connection is found dead', 'WAIT 2 500', true],
])('%s', (_, wait, isSilent) => {
  const it = new Trio('appendfsync always\nrepl-ping-replica-period 60', 2)
  const [a, b] = it.servers
  const client = it.connect(a)
  client.ask('SET k 1')
  it.world.run(1500)
  const [old] = a.node.replication.primary.peers
  // No reset comes back on the old connection.
  if (isSilent) old.client.transport.peer = null
  b.losePower()
  it.restart(b)
  it.world.runUntil(() => b.node.replication.linkUp())
  it.world.run(1500)
  expect(client.ask(wait).at(-1), 'the replicas that have it').toBe('1')
})

test('a replica that has missed two handovers does not take its primary for one that has lost data', () => {
  const it = new Trio('appendonly no\nsave ""\nrepl-diskless-sync-delay 0')
  const [a, b, c] = it.servers
  it.demand(a, 'MSET j 1 k 1')
  it.watch().kill()
  it.isolate(c)
  it.reset(c)
  it.demand(a, 'DEL j', `FAILOVER TO ${b.host} 6379`)
  it.world.run(500)
  it.restart(a)
  it.demand(a, `REPLICAOF ${b.host} 6379`)
  it.world.run(1500)
  it.demand(b, `FAILOVER TO ${a.host} 6379`)
  it.world.run(500)
  it.world.network.heal()
  it.world.run(3000)
  expect(c.node.replication.linkUp(), 'the replica has its link').toBe(true)
})

test('a write is not confirmed when the file was cut after a failed sync and that cut failed too', () => {
  const [it, a] = alone('appendfsync always')
  const { file } = a.node.persistence.aof.progress
  const { truncate } = file
  file.truncate = (_length, done) => {
    file.truncate = truncate
    done('Input/output error')
  }
  failSync(it, a, 'INCR n')
  it.world.run(3000)
  expect(it.ask(a, 'INCR n')).toBe(':2')
  expect(
    a.disk.text('appendonlydir/appendonly.aof.1.incr.aof').match(/INCR/g).length,
    'the writes in the file',
  ).toBe(2)
})

test('what is being cut off after a failed sync is not confirmed when appendfsync changes', () => {
  const [it, a] = alone('appendfsync always')
  const { file } = a.node.persistence.aof.progress
  const truncate = file.truncate.bind(file)
  // The process ends before it hears that the cut is done.
  file.truncate = length => truncate(length, () => {})
  const { replies } = failSync(it, a, 'SET k 1')
  it.connect(a).send('CONFIG SET appendfsync everysec')
  it.world.run(500)
  it.restart(a)
  expect(it.ask(a, 'EXISTS k')).toBe(':0')
  expect(replies, 'the replies to a lost write').toEqual([])
})

test('a failed sync is repeated with appendfsync no, so that the error ends', () => {
  const [it, a] = alone('')
  failSync(it, a, 'SET k 1')
  it.demand(a, 'CONFIG SET appendfsync no')
  it.world.run(3000)
  expect(it.ask(a, 'SET k 2')).toBe('+OK')
})

test('a loss of power soon after a failed sync leaves no hole in the append only file', () => {
  const [it, a] = alone('rdb-key-save-delay 5000000')
  failSync(it, a, 'SET k 1')
  it.world.runUntil(() => a.node.persistence.aof.progress.error === null)
  a.losePower()
  expect(a.disk.text('appendonlydir/appendonly.aof.1.incr.aof'), 'the file').toContain(`k\r\n${ONE}`)
})

test('a short write that is cut off while syncs fail is written again from its beginning', () => {
  const [it, a] = alone('appendfsync no')
  const value = 'x'.repeat(3 << 20)
  Object.assign(a.disk, { room: 100, failsSyncs: true })
  it.connect(a).send(`SET k ${value}`)
  it.untilLogged(a, 'Short write')
  Object.assign(a.disk, { room: Number.POSITIVE_INFINITY, failsSyncs: false })
  it.world.run(3000)
  expect(
    a.disk.text('appendonlydir/appendonly.aof.1.incr.aof').includes(`k\r\n$${value.length}\r\n${value}`),
    'the file has the write',
  ).toBe(true)
})

test('a failed save is repeated also without changes, so that the server answers PING again', () => {
  const [it, a] = alone('appendonly no\nsave 1 1')
  a.disk.room = 0
  it.ask(a, 'BGSAVE')
  it.world.run(100)
  expect(it.ask(a, 'PING')).toMatch(/^-MISCONF/)
  a.disk.room = Number.POSITIVE_INFINITY
  it.world.run(10_000)
  expect(it.ask(a, 'PING')).toBe('+PONG')
})

test('a shutdown that waits for the first base ends the delay after failed rewrites', () => {
  const [it, a] = alone('appendonly no\nsave ""\nshutdown-on-sigterm failover')
  it.demand(a, 'SET k 1')
  a.disk.failsSyncs = true
  it.demand(a, 'CONFIG SET appendonly yes')
  it.world.run(60_000)
  const { refusals } = a.disk
  it.world.runUntil(() => a.disk.refusals > refusals)
  it.world.run(100)
  a.disk.failsSyncs = false
  a.signal('SIGTERM')
  it.world.run(2000)
  expect(a.exitCode, 'the exit code').toBe(0)
})

test('an asynchronous primary whose checksum file is damaged too waits for its replicas', () => {
  const it = new Trio('', 2)
  const [a] = it.servers
  it.demand(a, 'SET k 1')
  it.watch(5000)
  a.kill()
  a.disk.root.names.get('appendonlydir').names.delete('appendonly.aof.1.incr.aof')
  a.disk.install('/appendonlydir.seal', 'x'.repeat(a.disk.text('appendonlydir.seal').length))
  a.boot()
  it.world.run(1000)
  expect(a.exitCode, 'the exit code').toBe(null)
  it.world.runUntil(() => a.node.replication.linkUp(), 60_000)
  expect(it.ask(a, 'GET k')).toBe(ONE)
})
