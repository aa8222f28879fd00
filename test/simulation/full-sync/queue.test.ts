/* Who walks the data first, and who shares a walk. */
import { expect, test } from 'vitest'
import { OVERDUE_MS } from '../../../server/persistence/snapshot-queue.ts'
import { Trio } from '../quorum/trio.ts'
import { PROCESS } from '../world/host.ts'
import { digestOf, isBack, resync, walksOf } from './helpers.ts'

const KEYS = 2000
const WALK_MS = 2000

/** A walk of the primary takes `WALK_MS`. */
function slowPair(config = '') {
  const trio = new Trio(`save ""\n${config}`, 2)
  const { world } = trio
  const [primary, replica] = trio.servers
  const client = trio.connect(primary)
  client.ask(`MSET ${Array.from({ length: KEYS }, (_, n) => `key:${n} ${n}`).join(' ')}`)
  client.ask(`CONFIG SET rdb-key-save-delay ${(1000 * WALK_MS) / KEYS}`)
  const { aof, saver } = primary.node.persistence
  const { keyspace, store } = primary.node.server
  const walking = () => world.runUntil(() => keyspace.snapshotRunning)
  return {
    ...{ trio, world, primary, replica, client, aof, saver, walking },
    fullSync: primary.node.replication.primary.fullSync,
    savePoint: () => store.put('save', ['1', '1']),
    /** Checks the primary's files by a restart. */
    restart() {
      const digest = digestOf(primary)
      primary.kill()
      primary.disk.install(PROCESS.configFile, `appendonly ${store.text('appendonly')}`)
      primary.boot()
      world.runUntil(() => primary.isReady)
      expect(digestOf(primary)).toBe(digest)
    },
  }
}

test('a full sync stops an automatic rewrite, which is repeated', () => {
  const { world, replica, client, aof, fullSync, walking, restart } = slowPair()
  client.ask('CONFIG SET auto-aof-rewrite-min-size 1')
  walking()
  resync(replica)
  world.runUntil(() => fullSync.running, 50)
  client.ask('INCR n')
  expect(aof.rewriter.history.lastOk).toBe(true)
  world.runUntil(() => aof.files.manifest.baseSeq === 2 && isBack(replica))
  restart()
})

test('a full sync stops the save of a save point, and its payload becomes the file', () => {
  const { world, primary, replica, saver, fullSync, walking, savePoint, restart } = slowPair('appendonly no')
  savePoint()
  walking()
  const walks = walksOf(primary)
  resync(replica)
  world.runUntil(() => fullSync.running, 50)
  world.runUntil(() => saver.saved === 1)
  expect(walksOf(primary)).toBe(walks + 1)
  restart()
})

test('a full sync stops the snapshot of a backup, which is repeated without a complaint', () => {
  const { trio, world, primary, replica, client, fullSync, walking } = slowPair('backup-to s3://bucket')
  replica.kill()
  client.ask('CONFIG SET backup-snapshot-interval 1')
  walking()
  const since = world.trace.length
  trio.add('backup-to ""')
  world.runUntil(() => fullSync.running, 100)
  expect(primary.node.backups.archiver.problem).toBe('')
  world.runUntil(() => world.trace.slice(since).some(line => line.includes('is in the store')))
})

test('a base goes before the save of a save point', () => {
  const { world, client, aof, saver, walking, savePoint } = slowPair('appendonly no')
  savePoint()
  walking()
  client.ask('CONFIG SET appendonly yes')
  world.runUntil(() => aof.state === 'on')
  expect(saver.saved).toBe(0)
  world.runUntil(() => saver.saved === 1)
})

test.each([
  ['one walk serves both', false, 1],
  ['the base outlives the replica', true, 2],
])('a base and a full sync wait for a BGSAVE: %s', (_, dies, walked) => {
  const { world, primary, replica, client, aof, saver, fullSync, restart } = slowPair('appendonly no')
  for (const line of ['BGSAVE', 'CONFIG SET appendonly yes']) client.ask(line)
  const walks = walksOf(primary)
  resync(replica)
  world.runUntil(() => fullSync.running)
  client.ask('INCR n')
  if (dies) replica.kill()
  world.runUntil(() => aof.state === 'on')
  expect([saver.saved, walksOf(primary)]).toEqual([1, walks + walked])
  client.ask('INCR n')
  restart()
})

test('a replica whose syncs never end does not starve a rewrite', () => {
  const { world, replica, client, aof, walking } = slowPair('hz 2')
  client.ask('CONFIG SET rdb-key-save-delay 30000 auto-aof-rewrite-min-size 1')
  walking()
  const since = world.time.now
  while (aof.files.manifest.baseSeq === 1 && world.time.now < 2 * OVERDUE_MS) {
    resync(replica)
    world.run(20_000)
  }
  expect(aof.files.manifest.baseSeq).toBe(2)
  expect(world.time.now - since).toBeGreaterThan(OVERDUE_MS)
})

test('a file that confirms nothing is made anew soon, however often that has failed', () => {
  const { world, primary, client, aof, walking } = slowPair()
  primary.disk.failsSyncs = true
  client.ask('INCR n')
  world.runUntil(() => aof.suspect)
  primary.disk.failsSyncs = false
  for (let failures = 1; failures <= 3; failures++) {
    walking()
    world.run(100)
    primary.disk.room = 1000
    world.runUntil(() => aof.rewriter.history.consecutiveFailures === failures)
    primary.disk.room = Number.POSITIVE_INFINITY
  }
  expect(aof.suspect).toBe(true)
  world.runUntil(() => !aof.suspect, 3 * WALK_MS)
})

test.each([
  ['BGSAVE', 'no'],
  ['BGSAVE', 'yes'],
  ['BGREWRITEAOF', 'yes'],
])('the next start removes the files of a killed %s, and no others: appendonly %s', (request, mode) => {
  const { world, primary, client, restart } = slowPair(`appendonly ${mode}`)
  const foreign = ['temp-1.rdb', 'temp-bg-1-01234567.rdb', 'appendonlydir/appendonly.aof.9.base.rdb']
  const has = path => primary.node.disks.appends.textNow(path) !== null
  const unfinished = () =>
    ['.', 'appendonlydir']
      .flatMap(path => primary.node.disks.appends.namesNow(path))
      .filter(name => name.startsWith('temp-') && !foreign.includes(name))
  client.ask('BGSAVE')
  world.run(2 * WALK_MS)
  client.ask(request)
  world.run(100)
  for (const path of foreign) primary.disk.install(`/${path}`, 'x')
  expect(unfinished()).not.toEqual([])
  restart()
  expect([unfinished(), foreign.filter(has)]).toEqual([[], foreign])
})
