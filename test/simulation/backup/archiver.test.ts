/* Who archives, and what can be restored, in scenarios with three servers. */
import { expect, test } from 'vitest'
import { LATEST } from '../../../cli/core/flags/times.ts'
import { ShardHistory } from '../../../cli/jobs/backups/shard-history.ts'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { stringAt } from '../checkers/data.ts'
import { Trio } from '../quorum/trio.ts'
import { EPOCH_MS } from '../world/host.ts'
import { SentinelMachine } from '../world/sentinel-machine.ts'
import { restored } from './restored.ts'

const SMALL_BUFFER = 'backup-buffer-size 1mb'

function archiving(config = 'quorum-writes receipt', count = 3) {
  const trio = new Trio(`backup-to s3://bucket\n${config}`, count)
  const { world, servers } = trio
  world.run(2000)
  const status = server => server.node.backups.status()
  return {
    trio,
    world,
    servers,
    status,
    store: world.store,
    archivers: () => servers.filter(server => server.isRunning && status(server).isArchiving),
    /** Returns the time at which each value was confirmed. */
    count(server, ms) {
      const client = trio.connect(server)
      const times = new Map()
      for (const end = world.time.now + ms; world.time.now < end; world.run(50))
        times.set(Number(client.ask('INCR n').slice(1)), world.time.now)
      return times
    },
    counted: async (...args) => Number(stringAt(await restored(world, ...args), 'n')),
    periods: async () => (await (await ShardHistory.allIn(world.store.forTools))[0].survey()).periods,
  }
}

test('one replica archives, and the store never lacks a write that was confirmed 2 s ago', async () => {
  const { world, servers, store, archivers, count, counted } = archiving()
  store.writers.length = 0
  store.slowestMs = 200
  const times = count(servers[0], 2000)
  for (let step = 0; step < 8; step++) {
    for (const [n, time] of count(servers[0], 150)) times.set(n, time)
    expect(world.time.now - times.get((await counted()) + 1)).toBeLessThan(2000)
  }
  expect(archivers()).toHaveLength(1)
  expect(archivers()[0]).not.toBe(servers[0])
  expect(new Set(store.writers)).toEqual(new Set([archivers()[0].host]))
  expect([17, 18, 19]).toContain(await counted(times.get(20) - 10))
})

test.each(['receipt', 'no'])('an idle appliance with quorum-writes %s archives rarely', async mode => {
  const { trio, world, servers, store, status, count, counted, periods } = archiving(`quorum-writes ${mode}`)
  const [primary] = servers
  for (const n of [1, 2, 3])
    new SentinelMachine(world, `10.0.2.${n}`, `sentinel monitor m ${primary.host} 6379 2\n`).boot()
  const { size } = count(primary, 200)
  world.run(2000)
  store.writers.length = 0
  const client = trio.connect(primary)
  for (let step = 0; step < 74; step++) {
    client.ask('PUBLISH news nothing')
    client.ask('WAIT 2 100')
    world.run(500)
    expect(status(primary).shard.ageMs).toBeLessThan(1000)
    if (step % 8 === 0) expect(await counted(world.time.now)).toBe(size)
  }
  expect(store.writers).toHaveLength(3)
  client.ask('INCR n')
  world.run(1400)
  expect(await counted()).toBe(size + 1)
  expect(await periods()).toHaveLength(1)
  expect(status(primary).problem).toBe('')
})

test.each(['INCR n', 'MULTI|INCR n|PUBLISH news n|EXEC', 'DEBUG REPLICATE INCR n'])(
  'the age counts from a write among messages until the store has it: %s',
  async lines => {
    const { trio, world, servers, store, status, counted } = archiving('enable-debug-command yes')
    const client = trio.connect(servers[0])
    store.faultFor = () => 'down'
    for (const line of ['PUBLISH news before', ...lines.split('|'), 'PUBLISH news after']) client.ask(line)
    world.run(1000)
    expect(status(servers[0]).shard.ageMs).toBeGreaterThanOrEqual(900)
    store.faultFor = () => null
    world.run(1500)
    expect(status(servers[0]).shard.ageMs).toBeLessThan(200)
    expect(await counted()).toBe(1)
  },
)

test('messages alone do not fill the buffer', async () => {
  const { trio, world, servers, store, periods } = archiving('backup-buffer-size 1mb')
  for (let step = 0; step < 40; step++) {
    trio.ask(servers[0], `PUBLISH news ${'x'.repeat(30_000)}`)
    world.run(150)
  }
  world.run(1500)
  expect(store.names('/snapshots/')).toHaveLength(1)
  expect(await periods()).toHaveLength(1)
})

test('the history goes on without a snapshot when the archiver dies, and through a failover', async () => {
  const { trio, world, servers, store, archivers, count, counted, periods } = archiving()
  count(servers[0], 500)
  const [first] = archivers()
  first.kill()
  count(servers[0], 500)
  first.boot()
  count(servers[0], 3000)
  const [second] = archivers()
  servers[0].kill()
  trio.ask(second, 'REPLICAOF NO ONE')
  trio.until(second, 'state', 'leader')
  const times = count(second, 500)
  world.run(2000)
  expect(archivers()).toEqual([first])
  expect(await counted()).toBe(Math.max(...times.keys()))
  expect(store.names('/snapshots/')).toHaveLength(1)
  expect(await periods()).toHaveLength(1)
})

test('a new primary whose clock is behind does not claim that the store has its writes', () => {
  const { trio, world, servers, store, status, count } = archiving()
  servers[0].skewMs = 20_000
  count(servers[0], 1500)
  store.faultFor = () => 'down'
  trio.ask(servers[1], 'REPLICAOF NO ONE')
  trio.until(servers[1], 'state', 'leader')
  const [firstMs] = count(servers[1], 2000).values()
  expect(status(servers[1]).shard.restorableMs).toBeLessThanOrEqual(EPOCH_MS + firstMs)
  expect(status(servers[1]).shard.ageMs).toBeGreaterThanOrEqual(world.time.now - firstMs - 1)
})

test('a primary whose clock is set back does not claim that the store has its writes', () => {
  const { world, servers, store, status, count } = archiving()
  const [primary] = servers
  count(primary, 1500)
  store.faultFor = () => 'down'
  const [firstMs] = count(primary, 1000).values()
  // A primary would not follow its own clock alone.
  for (const server of servers) server.skewMs = -20_000
  count(primary, 500)
  expect(status(primary).shard.restorableMs).toBeLessThanOrEqual(EPOCH_MS + primary.skewMs + firstMs)
  const endMs = EPOCH_MS + primary.skewMs + world.time.now
  store.faultFor = () => null
  world.runUntil(() => status(primary).shard.restorableMs > endMs, 10_000)
})

test('a write that no majority has is not archived', async () => {
  const { trio, world, servers, count, counted } = archiving()
  const times = count(servers[0], 200)
  world.run(500)
  for (const replica of servers.slice(1)) replica.kill()
  trio.connect(servers[0]).send('SET n 1000')
  world.run(5000)
  expect(await counted()).toBe(times.size)
})

test('without quorum writes, a replaced primary that goes on archiving does not count', async () => {
  const { trio, world, servers, count, counted } = archiving('')
  count(servers[0], 200)
  trio.isolate(servers[0])
  trio.failOverTo(servers[1])
  trio.ask(servers[1], 'SET n 1000')
  count(servers[0], 6000)
  const during = world.time.now - 1500
  count(servers[1], 1500)
  const { timeline } = servers[1].node.backups.status().shard
  await expect(counted(during)).rejects.toThrow(`--timeline ${timeline} for the later one`)
  expect(await counted(during, { timeline })).toBe(1000)
  servers[0].kill()
  world.run(30_000)
  expect(await counted(during)).toBe(1000)
})

test.each(['down', 'hanging'])('a replica for which the store is %s is replaced', async fault => {
  const { world, servers, store, archivers, count, counted, periods } = archiving('')
  const [first] = archivers()
  store.faultFor = host => (host === first.host ? fault : null)
  const times = count(servers[0], 500)
  world.run(13_000)
  expect(archivers()).toEqual(servers.slice(1).filter(server => server !== first))
  expect(await counted()).toBe(times.size)
  expect(await periods()).toHaveLength(1)
})

test.each([
  ['backup-spool-size 0', Infinity, 0],
  ['backup-spool-size 512kb', Infinity, 2 ** 19],
  ['backup-spool-size 4gb', 2 ** 30, 0],
])(
  'a dead store is reported, and leaves a gap that a restore refuses: %s, %d free',
  async (size, room, most) => {
    const { trio, world, servers, store, status, count, counted, periods } = archiving(
      `${SMALL_BUFFER}\n${size}`,
    )
    for (const { disk } of servers) disk.room = room
    store.faultFor = () => 'down'
    for (let n = 0; n < 8; n++) {
      expect(trio.ask(servers[0], `SET large ${'x'.repeat(300_000)}`)).toBe('+OK')
      count(servers[0], 500)
      for (const server of servers) {
        expect(status(server).heldBytes).toBeLessThan(2 ** 20)
        expect(status(server).spooledBytes).toBeLessThanOrEqual(most)
      }
    }
    const inGap = world.time.now - 2000
    expect(trio.ask(servers[0], 'INFO persistence')).toMatch(
      /backup_status:err\r\nbackup_problem:The store is down/,
    )
    expect(status(servers[0]).shard.ageMs).toBeGreaterThan(4000)
    store.faultFor = () => null
    count(servers[0], 6000)
    expect(status(servers[0]).problem).toBe('')
    expect(await periods()).toHaveLength(2)
    await expect(counted(inGap)).rejects.toThrow(/is outside the history; the last moment before it is 2023-/)
  },
)

test('after a crash of all servers, the store gets the last writes from an append only file', async () => {
  const { trio, world, servers, count, counted, periods } = archiving()
  const times = count(servers[0], 1500)
  trio.demand(servers[0], 'FLUSHALL')
  for (const server of servers) server.kill()
  for (const server of servers) server.boot()
  trio.watch()
  trio.leader()
  world.run(3000)
  expect(await periods()).toHaveLength(1)
  expect(await counted(LATEST, { beforeFlush: true })).toBe(times.size)
})

test('a moment shortly after the history broke off is refused, since writes may be missing', async () => {
  const { trio, world, servers, count, counted } = archiving('quorum-writes no\nappendonly no', 1)
  count(servers[0], 2000)
  trio.ask(servers[0], 'SAVE')
  servers[0].kill()
  world.run(3000)
  const inOutage = world.time.now - 1000
  servers[0].boot()
  world.run(5000)
  await expect(counted(inOutage)).rejects.toThrow(/is outside the history; the last moment before it is/)
})

test('an archiver that hears late of its own progress leaves no gap', async () => {
  const { trio, world, servers, archivers, periods } = archiving('backup-buffer-size 1mb')
  const [archiver] = archivers()
  world.network.cut(archiver.host, servers[0].host)
  for (let n = 0; n < 20; n++, world.run(100)) trio.ask(servers[0], `SET large ${'x'.repeat(100_000)}`)
  world.network.heal()
  world.run(3000)
  expect(await periods()).toHaveLength(1)
})

test('after an outage, the archiver of an idle shard may finish a slow snapshot', () => {
  const { trio, world, servers, store, status, archivers } = archiving(`${SMALL_BUFFER}\nbackup-spool-size 0`)
  store.faultFor = () => 'down'
  trio.ask(servers[0], `SET large ${'x'.repeat(1_200_000)}`)
  world.run(3000)
  const before = archivers()
  store.faultFor = () => null
  store.slowestMs = 2500
  world.runUntil(() => status(servers[0]).problem === '', 40_000)
  expect(archivers()).toEqual(before)
})

test.each([
  ['FLUSHALL', 'FLUSHALL'],
  ['FLUSHDB', 'SET later 1'],
  ['MULTI', 'SET later 1', 'FLUSHALL', 'EXEC'],
  ["EVAL redis.call('FLUSHDB') 0"],
])('the moment before %s has the very last write', async (...flush) => {
  const { trio, world, servers, counted } = archiving('rename-command HSET PUT')
  const client = trio.connect(servers[0])
  for (const line of ['SELECT 3', 'PUT h f v', 'XADD s * f v', 'SET e 1 EX 100', 'SELECT 0', 'SET n 1'])
    client.ask(line)
  const digest = dataDigest(servers[0].node.server.keyspace)
  client.sendAtOnce(['SET n 2', 'SET n 1', ...flush])
  world.run(2000)
  expect(dataDigest((await restored(world, LATEST, { beforeFlush: true })).server.keyspace)).toBe(digest)
  expect(await counted()).toBe(0)
})

test('a single server archives its last write when it shuts down, also in the middle of a snapshot', async () => {
  const { trio, world, servers, count, counted } = archiving('backup-snapshot-interval 1s\nsave 100 1', 1)
  trio.ask(servers[0], `MSET ${Array.from({ length: 4000 }, (_, n) => n).join(' ')}`)
  trio.ask(servers[0], 'CONFIG SET rdb-key-save-delay 9000000')
  const times = count(servers[0], 4000)
  expect(servers[0].node.server.keyspace.snapshotRunning).toBe(true)
  trio.connect(servers[0]).sendAtOnce(['CONFIG SET rdb-key-save-delay 0', 'INCR n', 'SHUTDOWN'])
  world.runUntil(() => servers[0].exitCode === 0)
  expect(await counted()).toBe(times.size + 1)
})

test('retention keeps all that its time asks for, and deletes the rest', async () => {
  const { world, servers, store, count, counted, periods } = archiving(
    'backup-snapshot-interval 2s\nbackup-retention 5s',
    1,
  )
  count(servers[0], 20_000)
  const [{ fromMs }] = await periods()
  expect(EPOCH_MS + world.time.now - fromMs).toBeLessThan(12_000)
  expect(await counted(world.time.now - 5000)).toBeGreaterThan(250)
  expect(store.objects.size).toBeLessThan(32)
  await expect(counted(5000)).rejects.toThrow('is outside the history, which begins at')
})

test('backup-max-size bounds the store', async () => {
  const { servers, store, count, counted } = archiving('backup-max-size 64kb', 1)
  count(servers[0], 40_000)
  expect(store.names('/log/').length).toBeLessThan(20)
  expect(await counted()).toBeGreaterThan(700)
})

test('a missing segment is named, and the moments before it can be restored, also across an hour', async () => {
  const { world, servers, store, count, counted } = archiving('', 1)
  for (const hours of [0, 1, 2, 3]) {
    servers[0].skewMs = hours * 3_600_000
    count(servers[0], 2000)
  }
  world.run(1500)
  expect(await counted()).toBe(Number(stringAt(servers[0].node, 'n')))
  store.objects.delete(store.names('/log/').at(-5))
  await expect(counted()).rejects.toThrow(/^A segment of the log is missing before 2023-/)
  expect(await counted(4000)).toBeGreaterThan(20)
})

test('an emptied store gets a new snapshot', async () => {
  const { world, servers, store, count, counted } = archiving('', 1)
  const times = count(servers[0], 1500)
  store.objects.clear()
  world.run(62_000)
  expect(await counted()).toBe(times.size)
})

test.each([
  'APPEND a x|COPY b c DB 2|RENAME w_1 moved|BITOP OR bits a w_2|MOVE b 1',
  'SORT l GET w_* STORE sorted',
  'SWAPDB 0 1',
  'FLUSHDB',
])('the log finds the keys of the snapshot that it needs: %s', async lines => {
  const { trio, world, servers, store } = archiving('backup-snapshot-interval 5s', 1)
  const client = trio.connect(servers[0])
  for (const line of ['SELECT 1', 'SET e 1 EX 99', 'SELECT 0', 'MSET a 1 b 2 w_1 x w_2 y', 'RPUSH l 1 2'])
    client.ask(line)
  while (store.names('/snapshots/').length < 2 && client.ask('INCR n') !== ':100') world.run(200)
  for (const line of lines.split('|')) expect(client.ask(line)).not.toMatch(/^-/)
  world.run(1500)
  expect(store.names('/snapshots/')).toHaveLength(2)
  expect(dataDigest((await restored(world)).server.keyspace)).toBe(
    dataDigest(servers[0].node.server.keyspace),
  )
})

test('the flush of one database is found among many of another', async () => {
  const { trio, world, servers, store, counted } = archiving('', 1)
  const client = trio.connect(servers[0])
  for (const line of ['SET n 7', 'FLUSHDB', 'SELECT 1']) client.ask(line)
  for (let n = 0; n < 30; n++) for (const line of ['SET a 1', 'FLUSHDB']) client.ask(line)
  world.run(2000)
  expect(store.names('/flushes/').length).toBeLessThan(20)
  expect(await counted(LATEST, { beforeFlush: true, db: 0 })).toBe(7)
})

test('an archiver with more databases takes a new snapshot', async () => {
  const { trio, world, servers } = archiving('', 1)
  const next = trio.add('databases 32')
  world.run(1000)
  trio.ask(servers[0], 'FAILOVER')
  world.run(500)
  servers[0].kill()
  trio.connect(next).sendAtOnce(['SELECT 20', 'SET a 1', 'MOVE a 0'])
  world.run(3000)
  expect((await restored(world)).keys).toBe(1)
})

test("the log goes on from a snapshot with one database, as that of an earlier release's cluster", async () => {
  const { trio, world, servers, store, count } = archiving('databases 1', 1)
  const next = trio.add('databases 16')
  count(servers[0], 3000)
  trio.ask(servers[0], 'FAILOVER')
  world.run(500)
  servers[0].kill()
  const client = trio.connect(next)
  for (const line of ['SELECT 15', 'SET a 1', 'MOVE a 0']) client.ask(line)
  world.run(8000)
  expect([store.names('/snapshots/').length, (await restored(world)).keys]).toEqual([1, 2])
})

test('a clock that is a year ahead for a moment deletes no history', async () => {
  const { servers, count, counted } = archiving('backup-snapshot-interval 5s', 1)
  count(servers[0], 10_000)
  servers[0].skewMs = 365 * 86_400_000
  count(servers[0], 2000)
  expect(await counted(3500)).toBeGreaterThan(10)
})

test('a primary that has just had a full sync waits for the archiver, and leaves no gap', async () => {
  const { trio, world, servers, status, archivers, count, periods } = archiving()
  const [primary] = servers
  const [archiver] = archivers()
  const mended = servers.find(server => server !== primary && server !== archiver)
  count(primary, 3000)
  world.store.slowestMs = 3000
  mended.kill()
  trio.wipe(mended)
  mended.boot()
  count(primary, 400)
  archiver.pause(2000)
  trio.ask(mended, 'REPLICAOF NO ONE')
  trio.until(mended, 'state', 'leader')
  expect(mended.node.backups.archived).toBe(null)
  primary.pause(800)
  world.store.slowestMs = 10
  count(mended, 4000)
  world.run(2000)
  expect(world.trace.filter(line => line.includes('has a gap'))).toEqual([])
  expect([await periods(), status(mended).problem]).toEqual([[expect.anything()], ''])
})
