/* Undos, disasters, interruptions and full servers, with real processes. */
import { randomUUID } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { ClusterServer, formCluster } from '../../support/cluster.ts'
import { freePort } from '../../support/free-port.ts'
import { stopAll } from '../../support/server-process.ts'
import { startHoldfast, startRedis } from '../../support/servers.ts'
import { withRepeats } from '../../support/suite.ts'
import { ask, at, directory, holdfast, mistake } from '../cli/tool.ts'

// Before their stores are removed.
afterAll(stopAll)

const newStore = () => join(directory, randomUUID())
const digestOf = (server, ...requests) => ask(server, ...requests, 'DEBUG DIGEST')
const lua = (times, call) => ['EVAL', `for i = 1, ${times} do redis.call(${call}) end`, '0']
const fill = keys => lua(keys, "'SET', 'key:' .. i, i")
const LIBRARY = ['FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() return 'f' end)"]

/** Returns a time at which the store has the present state. */
async function archived(server) {
  const sinceMs = Date.now() + 1
  const timeMs = async () => Number(/backup_restorable_time_ms:(\d+)/.exec(await ask(server, 'INFO'))?.[1])
  await expect.poll(timeMs, { timeout: 60_000 }).toBeGreaterThan(sinceMs)
  return Date.now()
}

async function archiving(config = '', store = newStore()) {
  const server = await startHoldfast({ config: `backup-to ${store}\nrepl-diskless-sync-delay 0\n${config}` })
  await archived(server)
  return server
}

async function archivingCluster(store) {
  const nodes = await Promise.all(
    [0, 1].map(() =>
      ClusterServer.start('holdfast', ['--backup-to', store, '--repl-diskless-sync-delay', '0']),
    ),
  )
  await formCluster(nodes, 2)
  for (const { process } of nodes) await archived(process)
  return nodes.map(({ process }) => process)
}

async function restore(server, ...flags) {
  const result = await holdfast('restore', at(server), ...flags)
  expect(result.code, result.err).toBe(0)
  return result
}

const undo = (server, { err }) => restore(server, .../restore (--replace --at \S+)/.exec(err)[1].split(' '))

test('an undo touches only the flushed databases, and newer keys win a merge', async () => {
  const server = await archiving()
  const large = name => lua(40_000, `'RPUSH', '${name}', redis.sha1hex(i)`)
  await ask(
    server,
    'SET balance 100',
    'SELECT 2',
    'SET two 2',
    'FLUSHDB',
    'SELECT 1',
    'MSET a old b old gone old',
    'SADD s old',
    large('l'),
    large('m'),
    'FLUSHDB',
  )
  await ask(server, 'SET balance 5', LIBRARY, 'SELECT 1', 'MSET a new s new l new gone new', 'DEL gone')
  expect((await holdfast('restore', at(server), '--before-flush')).err).toContain('holds 3 keys')
  expect((await restore(server, '--before-flush', '--merge')).out).toMatch(
    /Restored 3 keys.*own value of 3 keys/,
  )
  expect(await ask(server, 'SELECT 1', 'MGET a b s l gone')).toEqual(['new', 'old', 'new', 'new', null])
  expect(Number(await ask(server, 'SELECT 1', 'LLEN m'))).toBe(40_000)
  expect(await ask(server, 'INFO keyspace')).toMatch(/db0:keys=1,.*db1:keys=5,.*db2:keys=1,/s)
  await restore(server, '--before-flush', '--replace')
  expect(await ask(server, 'SELECT 1', 'GET a')).toBe('old')
  expect([await ask(server, 'GET balance'), await ask(server, 'FCALL f 0')]).toEqual(['5', 'f'])
})

test('a merge after an interrupted undo does not take half a value for a newer one', async () => {
  const server = await archiving()
  const digest = await digestOf(server, lua(40_000, "'RPUSH', 'l', redis.sha1hex(i)"), 'EXPIRE l 9000')
  await ask(server, 'FLUSHALL', 'ACL SETUSER default -pexpireat -rename')
  expect((await holdfast('restore', at(server), '--before-flush', '--replace')).err).toContain('incomplete')
  await ask(server, 'ACL SETUSER default +@all')
  await restore(server, '--before-flush', '--merge')
  expect(await digestOf(server)).toBe(digest)
})

test('FLUSHALL typed twice is undone after two wrong restores, and so is that undo', {
  tags: 'release',
}, async () => {
  const server = await archiving()
  await ask(server, 'SET early 1')
  const early = await archived(server)
  const digest = await digestOf(server, LIBRARY, fill(100))
  await ask(server, 'SET key:1 stale', 'FLUSHALL', 'SET key:1 1', 'FLUSHALL', 'SET later 1')
  for (const time of [await archived(server), early]) await restore(server, '--at', time, '--replace')
  const wrong = await digestOf(server)
  const said = await restore(server, '--before-flush', '--replace')
  expect([await digestOf(server), await ask(server, 'FCALL f 0')]).toEqual([digest, 'f'])
  await undo(server, said)
  expect(await digestOf(server)).toBe(wrong)
})

withRepeats(
  test,
  ['--before-flush'],
  ['--at latest --replace', '--from STORE --replace', '--before-flush --replace', '--at 0s-ago --replace'],
)('an interrupted restore %s is typed again', async line => {
  const store = newStore()
  // Without a snapshot to compare with, even the keys that have not changed are written.
  const server = await archiving('rename-command SYNC ""', store)
  const digest = await digestOf(server, fill(2000), 'SADD refused 1')
  const before = await digestOf(server, line.includes('flush') ? 'FLUSHALL' : 'PING')
  await archived(server)
  const flags = line.replace('STORE', store).split(' ')
  await ask(server, 'ACL SETUSER default resetkeys ~[^r]*')
  expect((await holdfast('restore', at(server), ...flags)).err).toContain('The restore is incomplete')
  await ask(server, 'ACL SETUSER default allkeys')
  await archived(server)
  const said = await restore(server, ...flags)
  expect(await digestOf(server)).toBe(digest)
  if (!line.includes('latest')) return
  await undo(server, said)
  expect(await digestOf(server)).toBe(before)
})

test('after a disaster one command brings back everything, and locks nobody out', async () => {
  const store = newStore()
  const users = join(directory, 'users.acl')
  writeFileSync(users, 'user filed on >one ~* +@all\nuser ops on >old ~* +@all\n')
  const old = await archiving(
    `shared-config yes\naclfile ${users}\nnotify-keyspace-events Ex\nmaxmemory 1gb`,
    store,
  )
  const sha = await ask(old, ['SCRIPT', 'LOAD', "return 's'"])
  const digest = await digestOf(
    old,
    fill(50),
    LIBRARY,
    'FT.CREATE i SCHEMA t TAG',
    'ACL SETUSER made on >two',
  )
  await archived(old)
  await old.stop()
  await (await archiving('', store)).stop()
  const server = await archiving('shared-config yes\nuser ops on >new ~* +@all', store)
  await ask(server, 'SET early 1')
  const { err } = await restore(server, '--from', store, '--with-users', '--replace')
  expect(err).toMatch(/stay as the target has them: ops\.\n.*not restored: maxmemory 1073741824\./)
  expect(await digestOf(server)).toBe(digest)
  await ask(
    server,
    'AUTH made two',
    'AUTH ops new',
    'AUTH filed one',
    `EVALSHA ${sha} 0`,
    'FCALL f 0',
    'FT.INFO i',
  )
  expect(await ask(server, 'CONFIG GET notify-keyspace-events')).toContain('xE')
})

test('a server that was wiped twice gets its data back, though a client was quicker', async () => {
  const [store, place] = [newStore(), { directory: newStore(), port: await freePort() }]
  const wiped = async (first = 'PING') => {
    rmSync(place.directory, { recursive: true, force: true })
    mkdirSync(place.directory)
    const server = await startHoldfast({ ...place, config: `backup-to ${store}` })
    await ask(server, first)
    await archived(server)
    return server
  }
  const old = await wiped()
  const digest = await digestOf(old, fill(50))
  await archived(old)
  await old.stop()
  await (await wiped()).stop()
  const server = await wiped('SET early 1')
  await restore(server, '--from', store, '--replace')
  expect(await digestOf(server)).toBe(digest)
})

test('the last state with data may be before a flush; a history without one is an error', async () => {
  const store = newStore()
  const [server, redis] = await Promise.all([archiving('user app on >pw', store), startRedis()])
  expect(await mistake('restore', '-q', at(redis), '--from', store)).toContain('end without keys')
  const digest = await digestOf(server, fill(10))
  await ask(server, 'FLUSHALL')
  expect(await mistake('restore', '-q', at(server), '--at', await archived(server))).toContain('no keys')
  await restore(redis, '--from', store, '--with-users')
  expect([await digestOf(redis), await ask(redis, 'AUTH app pw')]).toEqual([digest, 'OK'])
  await ask(server, 'SET later 1')
  await archived(server)
  expect((await restore(redis, '--from', store, '--replace')).err).toContain('A FLUSHALL had deleted 10 keys')
})

test('in a cluster only the flushed shard goes back, and a new cluster gets the keys of the lost one', async () => {
  const store = newStore()
  const values = ([low, high]) => Promise.all([ask(low, 'GET b'), ask(high, 'GET a')])
  const old = await archivingCluster(store)
  await ask(old[1], 'SET a 100')
  await ask(old[0], 'SET b old', 'FLUSHALL', 'SET b new')
  await ask(old[1], 'SET a 5')
  const said = await restore(old[1], '--before-flush', '--replace')
  expect(await values(old)).toEqual(['old', '5'])
  await undo(old[0], said)
  expect(await values(old)).toEqual(['new', '5'])
  for (const server of old) await server.stop()
  const fresh = await archivingCluster(store)
  await restore(fresh[0], '--from', store)
  expect(await values(fresh)).toEqual(['new', '5'])

  await ask(fresh[0], 'DEL b')
  for (const server of fresh) await ask(server, 'FLUSHALL')
  await ask(fresh[0], 'SET b newer')
  await restore(fresh[0], '--before-flush', '--replace')
  expect(await values(fresh)).toEqual([null, '5'])
})

test('the indexes of a cluster outlast the second undo of the flush of one shard', async () => {
  const nodes = await archivingCluster(newStore())
  await ask(nodes[1], 'FT.CREATE i SCHEMA t TAG', 'HSET a t x', 'FLUSHALL')
  for (let n = 0; n < 2; n++) await restore(nodes[0], '--before-flush', '--replace')
  // Its reply waits until the other shard has all changes of this one.
  await ask(nodes[1], 'FT.CREATE j SCHEMA t TAG')
  for (const node of nodes) expect(await ask(node, 'FT._LIST')).toContain('i')
})

test('keys that do not fit change nothing, whatever the policy and the server', {
  tags: 'release',
}, async () => {
  const source = await startHoldfast()
  await ask(source, lua(30_000, "'SET', i, string.rep('x', 1000)"), 'SAVE')
  const file = join(source.directory, 'dump.rdb')
  for (const [server, limit] of [
    [await startHoldfast(), '10mb'],
    [await startRedis(), '20mb'],
  ])
    for (const [policy, flag] of [
      ['noeviction', '--replace'],
      ['allkeys-lru', '--merge'],
    ]) {
      await ask(server, `CONFIG SET maxmemory ${limit} maxmemory-policy ${policy}`, 'SET own 1')
      expect(await mistake('restore', '-q', file, at(server), flag)).toMatch(/unchanged.*maxmemory/)
      expect(await ask(server, 'KEYS *')).toEqual(['own'])
    }
})

async function expectMemoryKnown(call: string): Promise<void> {
  const server = await startHoldfast({ config: 'maxmemory-policy allkeys-lru' })
  const isIndexed = call.includes('indexed')
  if (isIndexed) await ask(server, 'FT.CREATE i SCHEMA t TEXT n NUMERIC')
  await ask(server, lua(isIndexed ? 15_000 : 60_000, call), 'SAVE')
  const flags = [join(server.directory, 'dump.rdb'), at(server), '--replace']
  await holdfast('restore', ...flags)
  await expect.poll(() => ask(server, 'INFO')).toContain('lazyfree_pending_objects:0')
  const used = Number(/used_memory:(\d+)/.exec(await ask(server, 'INFO memory'))[1])
  for (const [share, code] of [
    [1.05, 0],
    [0.95, 1],
  ]) {
    await ask(server, `CONFIG SET maxmemory ${Math.round(share * used)}`)
    for (const how of isIndexed ? ['--replace', '--merge'] : ['--replace'])
      expect(await holdfast('restore', ...flags.with(2, how), '--dry-run')).toMatchObject({ code })
  }
}

test.each([
  "'SET', i, string.rep('x', 20), 'EX', 9000",
  "'HSET', 'indexed:' .. i, 't', 'word' .. i % 5000 .. ' and ' .. i % 77, 'n', i",
])('the memory of %s is known within 5 percent', { tags: 'release' }, expectMemoryKnown)

test.each(["'HSET', 'a-long-name-of-a-key:' .. i, 'f', i", "'ZADD', i % 9, i, i"])(
  'the memory of %s is known within 5 percent',
  { tags: 'release' },
  expectMemoryKnown,
)

test.each(['noeviction', 'allkeys-lru'])(
  'a server that was full under %s undoes its flush, twice',
  { tags: 'release' },
  async policy => {
    const server = await archiving(`maxmemory-policy ${policy}`)
    await ask(server, lua(40_000, "'SET', i, string.rep('x', 100)"), lua(10_000, "'HSET', 'h' .. i, 'f', i"))
    await archived(server)
    const info = await ask(server, 'INFO memory')
    const [used, uncounted] = [/used_memory:(\d+)/, /for_evict:(\d+)/].map(form => Number(form.exec(info)[1]))
    await ask(server, 'MULTI', `CONFIG SET maxmemory ${used - uncounted - 1000}`, 'FLUSHDB', 'EXEC')
    expect((await restore(server, '--before-flush')).out).toContain('Restored 50,000 keys')
    await restore(server, '--before-flush', '--merge')
    await restore(server, '--before-flush', '--replace')
    expect(Number(await ask(server, 'DBSIZE'))).toBeGreaterThanOrEqual(
      policy === 'noeviction' ? 50_000 : 48_000,
    )
  },
)
