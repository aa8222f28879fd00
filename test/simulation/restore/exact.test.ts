/* An undo touches what differs and nothing else, and brings back nothing that an application has deleted. */
import { expect, test } from 'vitest'
import { timeText } from '../../../cli/core/flags/times.ts'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { idOf } from '../cluster/shards.ts'
import { KEY, Scene } from '../cluster-quorum/scene.ts'
import { Trio } from '../quorum/trio.ts'
import { request } from '../world/client.ts'
import { EPOCH_MS, PROCESS } from '../world/host.ts'
import { holdfast } from '../world/tool-ports.ts'
import type { World } from '../world/world.ts'

const CONFIG = 'backup-to local\nrepl-diskless-sync-delay 0'
const OF_ALL_TYPES = [
  ...[
    'HSET h f v g w',
    'HEXPIRE h 9000 FIELDS 1 g',
    'RPUSH l a b',
    'SADD s a b',
    'ZADD z 1 a',
    'SET t v EX 9000',
  ],
  ...['XADD x 1-1 f v', 'XGROUP CREATE x g 0', 'JSON.SET j $ {"a":[1]}', 'TS.ADD ts 1 1', 'BF.ADD bf a'],
  ...['VADD v VALUES 2 1 0 a', 'ARSET ar 3 a', 'PFADD hll a'],
]

function nowIn(world: World): string {
  world.run(300)
  const now = timeText(Math.floor(EPOCH_MS + world.time.now))
  world.run(300)
  return now
}

function scene(config = '', count = 1) {
  const trio = new Trio(`${CONFIG}\n${config}`, count)
  const { world, servers } = trio
  world.run(1000)
  return {
    ...{ trio, world, servers },
    send: (...lines: string[]) => trio.demand(servers[0], ...lines),
    keys: (server = servers[0]) =>
      trio
        .ask(server, 'KEYS *')
        .split('\r\n')
        .filter((_, at) => at > 0 && at % 2 === 0)
        .sort(),
    restore: (...words: string[]) => holdfast(world, ['restore', ...words, '-u', `${servers[0].host}:6379`]),
  }
}

test('a selection shows its difference, and then touches only that', async () => {
  const { trio, world, servers, send, keys, restore } = scene()
  send('MSET cart:1 a cart:2 a cart:3 a cart:4 a other a')
  const words = ['--at', nowIn(world), '--match', 'cart:*']
  send('MSET cart:1 wrong cart:5 new other later more later', 'DEL cart:2', 'EXPIRE cart:3 9000')
  const shown = [
    'The keys since that moment:',
    '  changed  2  to be restored  "cart:1", "cart:3"',
    '  deleted  1  to be restored  "cart:2"',
    '  new      1  to be deleted   "cart:5"',
    '  same     1',
  ].join('\n')
  const { stdout } = await restore(...words, '--dry-run')
  expect(stdout).toBe(`${shown}\nWould restore 3 keys to 10.0.1.1:6379, and delete 1 new key.\n`)
  const watcher = trio.connect(servers[0])
  watcher.ask('WATCH cart:4 other more')
  expect((await restore(...words)).stdout).toContain(
    `${shown}\nRestored 3 keys to 10.0.1.1:6379, and deleted 1`,
  )
  expect(keys()).toEqual(['cart:1', 'cart:2', 'cart:3', 'cart:4', 'more', 'other'])
  expect(['MULTI', 'TTL cart:3', 'EXEC'].map(line => watcher.ask(line)).at(-1)).toBe('*1\r\n:-1')
})

test('a selection that had no keys then deletes its new ones, unless it merges', async () => {
  const { world, send, keys, restore } = scene()
  send('SET kept a')
  const words = ['--at', nowIn(world), '--match', 'junk:*']
  send('SET junk:1 a')
  expect((await restore(...words, '--merge')).stderr).toContain('No key of the backup is selected')
  expect(await restore(...words)).toMatchObject({ code: 0 })
  expect(keys()).toEqual(['kept'])
})

test('--at alone takes data and indexes back, and leaves equal values of every type alone', async () => {
  const { trio, world, servers, send, restore } = scene()
  const digest = () => dataDigest(servers[0].node.server.keyspace)
  send(...OF_ALL_TYPES, 'COPY h h DB 3', 'FT.CREATE kept SCHEMA f TAG', 'FT.CREATE dropped SCHEMA g TAG')
  const [at, before] = [nowIn(world), digest()]
  send('COPY l new DB 5', 'FT.DROPINDEX dropped', 'FT.CREATE later SCHEMA f TAG')
  expect((await restore('--at', at)).stdout).toMatch(
    /changed +0\n.*\n +new +1 .*"new" in database 5\n +same +13/,
  )
  expect(
    trio
      .ask(servers[0], 'FT._LIST')
      .match(/kept|dropped|later/g)
      .sort(),
  ).toEqual(['dropped', 'kept'])
  send('HPERSIST h FIELDS 1 g', 'LSET l 0 b', 'SREM s a', 'ZADD z 2 a', 'PERSIST t', 'XGROUP SETID x g 1-1')
  send(
    'JSON.SET j $.a[0] 2',
    'TS.ADD ts 2 1',
    'BF.ADD bf b',
    'VSETATTR v a {}',
    'ARSET ar 3 b',
    'PFADD hll b',
  )
  expect((await restore('--at', at)).stdout).toMatch(/changed +12 /)
  expect(digest()).toEqual(before)
})

test('an index that the target would refuse stops the restore before its first write', async () => {
  const { world, send, keys, restore } = scene()
  send('SET old a', 'FT.CREATE products SCHEMA f TAG')
  const at = nowIn(world)
  send('FT.DROPINDEX products', 'RENAME old new', 'ACL SETUSER default -ft.create')
  const refused = await restore('--at', at)
  expect([refused.code, keys()]).toEqual([1, ['new']])
  expect(refused.stderr).toContain('cannot take the index products: NOPERM')
  expect([(await restore('--at', at, '--skip-unsupported')).code, keys()]).toEqual([0, ['old']])
})

test('a part of an index that the target refuses later is a problem of the restore', async () => {
  const { world, send, restore } = scene()
  send('SET k v', 'FT.CREATE products SCHEMA f TAG', 'FT.ALIASADD shop products')
  const at = nowIn(world)
  send('FT.DROPINDEX products', 'ACL SETUSER default -ft.aliasadd')
  expect(await restore('--at', at)).toMatchObject({ code: 2, stderr: expect.stringContaining('FT.ALIASADD') })
})

test('without SYNC, the new keys are deleted all the same', async () => {
  const { world, send, keys, restore } = scene('rename-command SYNC ""')
  send('SET cart:1 a')
  const at = nowIn(world)
  send('SET cart:2 a')
  expect((await restore('--at', at, '--match', 'cart:*')).stderr).toContain('all its keys count as changed')
  expect(keys()).toEqual(['cart:1'])
})

test('each shard loses its own new keys', async () => {
  const cluster = new Scene(2, CONFIG.split('\n'), 2)
  const { world, servers, keys } = cluster
  const setAll = (suffix: string) =>
    keys.slice(0, 2).map((key, at) => cluster.demand(servers[at], `SET {${key}}${suffix} a`))
  setAll('old')
  world.run(1000)
  const at = nowIn(world)
  setAll('new')
  const { stdout } = await holdfast(world, ['restore', '--at', at, '-u', `${servers[0].host}:6379`])
  expect(stdout.match(/Restored 0 keys .*, and deleted 1 new key/g)).toHaveLength(2)
})

const WAYS_TO_DELETE = [
  ...['DEL %', 'UNLINK %', 'GETDEL %', 'EXPIRE % 0', 'PEXPIREAT % 1', 'EXPIRE % -1 LT', 'GETEX % PXAT 1'],
  ...[
    'SET % v PXAT 1',
    'DELEX % IFEQ old',
    'SINTERSTORE % none',
    "EVAL return(redis.call('del',KEYS[1])) 1 %",
  ],
]
const NO_DELETIONS = [
  'DELEX % IFEQ other',
  'EXPIRE % 9000',
  'SET % v XX',
  'GETEX %',
  'HDEL % wrong-type',
  'LPOP %',
]

test('what is deleted after a flush stays deleted, also on the next primary', async () => {
  const { trio, world, servers, send, keys } = scene('quorum-writes receipt', 3)
  const lines = [...WAYS_TO_DELETE, ...NO_DELETIONS].map((line, at) => line.replace('%', `k${at + 10}`))
  send(`MSET ${lines.map((_, at) => `k${at + 10} old`).join(' ')}`, 'SADD tokens revoked valid', 'FLUSHALL')
  const next = servers[1]
  trio.elect(next)
  trio.demand(next, ...lines, 'SREM tokens revoked')
  const undone = await holdfast(world, ['restore', '--before-flush', '--merge', '-u', `${next.host}:6379`])
  expect(undone.code, undone.stderr).toBe(0)
  expect(keys(next)).toEqual([
    ...NO_DELETIONS.map((_, at) => `k${at + 10 + WAYS_TO_DELETE.length}`),
    'tokens',
  ])
  expect(trio.ask(next, 'SMEMBERS tokens')).toBe('*1\r\n$5\r\nvalid')
})

test.each([
  ['finds nothing', [], ['tokens', 'untouched']],
  [
    'takes a key that was made again',
    ['SET again 1', 'DEL again', 'SET again 2'],
    ['again', 'tokens', 'untouched'],
  ],
])('what is deleted between two flushes stays deleted if the second %s', async (_, writes, left) => {
  const { world, servers, send, keys, trio } = scene('quorum-writes receipt', 3)
  const [primary] = servers
  send('MSET session 1 later 1 again 0 untouched 1', 'SADD tokens revoked valid', 'FLUSHALL')
  send('DEL session again', 'SREM tokens revoked', ...writes, 'FLUSHALL', 'DEL later')
  const undone = await holdfast(world, ['restore', '--before-flush', '--merge', '-u', `${primary.host}:6379`])
  expect(undone.code, undone.stderr).toBe(0)
  expect(keys(primary)).toEqual(left)
  expect(trio.ask(primary, 'SMEMBERS tokens')).toBe('*1\r\n$5\r\nvalid')
})

test('a key that is deleted while the undo is under way stays deleted', async () => {
  const { trio, world, servers, send, keys } = scene()
  send('MSET session old kept old', 'FLUSHALL')
  const application = trio.connect(servers[0])
  // By then the tool has read the log.
  world.onNote.add((_, line) => line.startsWith('The backup has') && application.send('DEL session'))
  const undone = await holdfast(world, [
    'restore',
    '--before-flush',
    '--merge',
    '-u',
    `${servers[0].host}:6379`,
  ])
  expect([application.replies, keys()]).toEqual([[':0'], ['kept']])
  expect(undone.stdout).toContain('Restored 1 key to')
})

test('without --merge too, a deletion counts, also one from before a restart', async () => {
  const { trio, world, servers, send, keys, restore } = scene('quorum-writes receipt')
  send('MSET before old after old kept old', 'FLUSHALL', 'DEL before')
  world.run(1500)
  trio.restart(servers[0])
  trio.watch()
  trio.leader()
  world.run(3000)
  send('DEL after')
  expect(await restore('--before-flush')).toMatchObject({ code: 0 })
  expect(keys()).toEqual(['kept'])
})

test('a deletion counts from the first request to a new primary on', () => {
  const { trio, world, servers, send } = scene('quorum-writes no', 2)
  send('SET session old', 'FLUSHALL')
  world.run(200)
  const client = trio.connect(servers[1])
  const { replicationLog } = servers[1].node.server
  client.write(request(['REPLICAOF', 'NO', 'ONE']) + request(['DEL', 'session']))
  world.run(20)
  expect(client.replies).toEqual(['+OK', ':0'])
  expect(latin1(replicationLog.read(replicationLog.start, Infinity))).toContain('miss 3:DEL7:session')
})

test('an undo across a gap in the history is refused, since it may bring back deleted keys', async () => {
  const { world, send, keys, restore } = scene('enable-protected-configs yes')
  send('MSET session old kept old', 'FLUSHALL')
  world.run(1500)
  send('CONFIG SET backup-to ')
  world.run(500)
  send('DEL session', 'CONFIG SET backup-to local')
  world.run(1500)
  const refused = await restore('--before-flush', '--merge')
  expect([refused.code, keys()]).toEqual([1, []])
  expect(refused.stderr).toContain('because the history has a gap, so deleted keys may come back')
  expect(await restore('--before-flush', '--merge', '--partial')).toMatchObject({ code: 0 })
})

test.each(['since its start', 'until its restart'])(
  'a deletion counts although the server had no backups %s',
  async when => {
    const { trio, world, servers, send, keys, restore } = scene(
      'quorum-writes receipt\nenable-protected-configs yes',
    )
    const [server] = servers
    const config = server.configText
    const restartWith = (more: string) => {
      server.disk.install(PROCESS.configFile, `${config}\n${more}\n`)
      trio.restart(server)
      trio.leader()
    }
    trio.watch()
    send('MSET session old kept old', 'FLUSHALL')
    world.run(1500)
    if (when === 'since its start') restartWith('backup-to ""')
    else send('CONFIG SET backup-to ')
    world.run(200)
    send('DEL session')
    restartWith('')
    world.run(3000)
    const undone = await restore('--before-flush', '--merge')
    expect([undone.code, keys()], undone.stderr).toEqual([0, ['kept']])
  },
)

test('a failover after the tool has read the log hides no deletion', async () => {
  const { trio, world, servers, send, keys } = scene('quorum-writes receipt', 3)
  send('MSET session old kept old', 'FLUSHALL')
  const [first, second] = servers
  const failOverAndBack = (_: string, line: string): void => {
    if (!line.startsWith('The backup has')) return
    world.onNote.delete(failOverAndBack)
    trio.elect(second)
    trio.demand(second, 'DEL session')
    world.run(500)
    trio.elect(first)
  }
  world.onNote.add(failOverAndBack)
  const undone = await holdfast(world, ['restore', '--before-flush', '--merge', '-u', `${first.host}:6379`])
  expect([undone.code, keys()], undone.stderr).toEqual([0, ['kept']])
})

function flushedCluster() {
  const cluster = new Scene(2, CONFIG.split('\n'), 2)
  const { world, servers } = cluster
  for (const [at, server] of servers.entries())
    cluster.demand(server, `SET ${[KEY, cluster.keys[1]][at]} old`)
  world.run(6000)
  for (const server of servers) cluster.demand(server, 'FLUSHALL')
  world.run(1500)
  const undo = (...words: string[]) =>
    holdfast(world, ['restore', '--before-flush', ...words, '-u', `${servers[0].host}:6379`])
  return { cluster, world, servers, undo }
}

test('an undo is refused if the deletions of a key are in the log of another shard', async () => {
  const { cluster, world, servers, undo } = flushedCluster()
  cluster.migrate(servers[0], servers[1])
  world.run(1500)
  expect(cluster.ask(servers[1], `DEL ${KEY}`)).toBe(':0')
  expect((await undo('--merge')).stderr).toMatch(/because the slot \d+ has moved/)
  expect(cluster.ask(servers[1], `EXISTS ${KEY}`)).toBe(':0')
})

test('an undo is refused if a shard has taken its history along', async () => {
  const { cluster, world, servers, undo } = flushedCluster()
  cluster.migrate(servers[1], servers[0], '8192 16383')
  world.run(1500)
  cluster.demand(servers[0], `CLUSTER FORGET ${idOf(servers[1])}`)
  servers[1].kill()
  world.run(1500)
  expect((await undo('--merge')).stderr).toContain('No shard has a backup of the slots 8192-16383')
  expect(await undo('--merge', '--partial')).toMatchObject({ code: 0 })
})
