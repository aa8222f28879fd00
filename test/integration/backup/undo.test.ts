/* `holdfast backups` and `holdfast restore` with a directory, and with append only files. */
import { globSync, readdirSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { restoresIn } from '../../../server/backup/layout.ts'
import { ClusterServer, formCluster } from '../../support/cluster.ts'
import { startHoldfast, startRedis } from '../../support/servers.ts'
import { ask, at, directory, holdfast, mistake } from '../cli/tool.ts'

const DATA = [
  'MSET user:1 a user:2 b other c',
  'HSET h f v',
  'RPUSH l 1 2',
  'XADD x 1-1 f v',
  'SET e 1 EX 9000',
]

const NO_DELAY = ['--repl-diskless-sync-delay', '0']

test('a flush is undone, and the same backup goes to a file and to a cluster', async () => {
  const store = join(directory, 'história')
  const server = await startHoldfast({ args: ['--backup-to', store, ...NO_DELAY] })
  await expect.poll(() => ask(server, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  const digest = await ask(server, ...DATA, 'DEBUG DIGEST')
  await ask(server, 'FLUSHALL')
  expect((await holdfast('restore', '--before-flush', at(server))).out).toMatch(/^Restored 7 keys to /)
  expect(await ask(server, 'DEBUG DIGEST')).toBe(digest)
  expect((await holdfast('backups', at(server))).out).toMatch(
    /Flushes:\n {2}\S+Z {2}FLUSHALL {2}7 keys\nRestores.*\n {2}\S+Z {2}of \S+Z\n/,
  )

  const before = new Date().toISOString()
  await ask(server, 'MSET user:1 wrong other new')
  const some = ['restore', at(server), '--at', before, '--match', 'user:*']
  expect((await holdfast(...some, '--dry-run')).out).toContain(`Would restore 1 key to ${at(server)}.\n`)
  expect(await ask(server, 'GET user:1')).toBe('wrong')
  const { err } = await holdfast(...some)
  expect(await ask(server, 'MGET user:1 other')).toEqual(['a', 'new'])
  const [, undoAt] = /overwrites: .* restore --at (\S+) --match 'user:\*' /.exec(err) ?? []
  await holdfast(...some.with(3, undoAt))
  expect(await ask(server, 'GET user:1')).toBe('wrong')
  await server.stop()

  await holdfast('backups', 'export', 'dump.rdb', '--from', store, '--before-flush')
  expect(await ask(await startRedis({ directory }), 'DEBUG DIGEST')).toBe(digest)
  const shards = await Promise.all([0, 1].map(() => ClusterServer.start('redis')))
  await formCluster(shards, 2)
  const replace = ['restore', '-q', '--replace', '--from', store, at(shards[0].process)]
  const keys = async () => (await Promise.all(shards.map(({ process }) => ask(process, 'KEYS *')))).flat()
  await holdfast(...replace)
  expect(await keys()).toHaveLength(7)

  const last = globSync(`${store}/main.*/log/*/*`).sort().at(-1)
  truncateSync(last, 40)
  expect(await mistake(...replace)).toMatch(/-next is damaged: its checksum is wrong/)
  expect(await mistake(...replace, '--at', '2020-01-01T00:00Z')).toMatch(
    /^2020-01-01T00:00:00.000Z is outside the history/,
  )
  expect(await keys()).toHaveLength(7)
})

test('an undo that the target will not take is refused before the backup is loaded', async () => {
  const server = await startHoldfast({ args: ['--backup-to', join(directory, 'early')] })
  await expect.poll(() => ask(server, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  await ask(server, 'SET other 1', 'SELECT 1', 'SET a old', 'FLUSHDB', 'SET a new')
  const undo = async (...flags: string[]) =>
    (await holdfast('restore', at(server), '--before-flush', ...flags)).err
  expect(await undo()).toMatch(/^(?!.*Loading).*holds 1 key;/s)
  await ask(server, 'ACL SETUSER default -flushdb -scan')
  expect(await undo('--replace')).toMatch(/^(?!.*Loading).*--replace cannot delete/s)
  await ask(server, 'SELECT 1', 'DEL a')
  expect(await undo()).toContain('Leaving out 1 key that clients have deleted')
})

test('in a cluster only the keys of the flushed shard are in the way of an undo', async () => {
  const args = ['--backup-to', 'local', ...NO_DELAY]
  const shards = await Promise.all([0, 1].map(() => ClusterServer.start('holdfast', args)))
  await formCluster(shards, 2)
  const [low, high] = shards.map(({ process }) => process)
  for (const each of [low, high])
    await expect.poll(() => ask(each, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  await ask(low, 'SET b other')
  await ask(high, 'SET a old', 'FLUSHALL', 'SET d new')
  const undo = async () => (await holdfast('restore', at(low), '--before-flush')).err
  expect(await undo()).toMatch(new RegExp(`^(?!.*Loading).*:${high.port} holds 1 key;`, 's'))
  await ask(high, 'DEL d')
  expect(await undo()).toContain('Loading')
  expect([await ask(low, 'GET b'), await ask(high, 'GET a')]).toEqual(['other', 'old'])
})

test('database 0 comes back with its indexes, and a part of it names them', async () => {
  const server = await startHoldfast({ args: ['--backup-to', join(directory, 'indexed')] })
  await expect.poll(() => ask(server, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  await ask(server, 'FT.CREATE texts SCHEMA t TEXT', 'HSET doc t word', 'FLUSHDB')
  const undo = ['restore', at(server), '--before-flush']
  expect((await holdfast(...undo, '--match', 'd*', '--dry-run')).err).toContain('lacks these: texts.')
  expect((await holdfast(...undo, '--only-db', 0)).out).toMatch(/^Restored 1 key and 1 index /)
  await expect.poll(() => ask(server, 'FT.SEARCH texts word NOCONTENT')).toEqual([1, 'doc'])
})

test('an announced restore is an object in the store, and its flush is none', async () => {
  const store = join(directory, 'announced')
  const server = await startHoldfast({ args: ['--backup-to', store] })
  await expect.poll(() => ask(server, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  const begin = ['REPLCONF', 'RESTORE-BEGIN', '0123abcd 77 plan']
  expect(String(await ask(server, 'MULTI', begin, 'EXEC'))).toContain('in a transaction')
  const pending = await ask(server, 'SET a 1', begin, 'FLUSHALL', 'REPLCONF RESTORE-PENDING -')
  expect(await ask(server, begin.with(1, 'RESTORE-END'), 'REPLCONF RESTORE-PENDING -')).toBe('')
  await expect
    .poll(() =>
      restoresIn(readdirSync(globSync(`${store}/main.*/restores`)[0]).map(name => ({ name, bytes: 0 }))),
    )
    .toMatchObject([{ timeMs: Number.parseInt(pending, 10), sourceMs: 77, endMs: expect.any(Number) }])
  await server.stop()
  expect(globSync(`${store}/main.*/flushes/*`)).toEqual([])
})

test('Redis follows a log with notes, and as a primary ignores the reports of a replica', async () => {
  const server = await startHoldfast({ args: ['--backup-to', 'backups'] })
  const redis = await startRedis({ args: ['--replicaof', '127.0.0.1', `${server.port}`] })
  await expect.poll(() => ask(redis, 'INFO')).toContain('master_link_status:up')
  await ask(server, 'SET a 1', 'FLUSHALL', 'SET b 2', 'FAILOVER')
  await expect.poll(() => ask(server, 'INFO')).toContain('master_link_status:up')
  await sleep(300)
  expect(Number(await ask(redis, 'INCR b', 'WAIT 1 0'))).toBe(1)
  expect(await ask(server, 'MGET a b')).toEqual([null, '3'])
  expect(await ask(redis, 'INFO')).toMatch(/sync_partial_ok:1\r.*unexpected_error_replies:0/s)
})

test('an append only directory is restored, and up to a time only if it has timestamps', async () => {
  const [source, target] = await Promise.all([
    startRedis({ args: ['--appendonly', 'yes', '--appendfsync', 'always'] }),
    startRedis(),
  ])
  const digest = await ask(source, 'SELECT 9', ...DATA, 'DEBUG DIGEST')
  const restore = ['restore', source.directory, at(target), '-q', '--replace']
  expect(await mistake(...restore, '--at', '1s ago')).toContain('has no timestamps')
  expect(await holdfast('check', source.directory, '--truncate-to-timestamp', 1)).toMatchObject({
    code: 1,
    out: expect.stringContaining('has no timestamps'),
  })
  await ask(source, 'CONFIG SET aof-timestamp-enabled yes', 'SELECT 9', 'SET other c')
  await sleep(1000)
  const time = Date.now()
  await sleep(200)
  await ask(source, 'FLUSHALL', 'SET last 1')
  await holdfast(...restore, '--at', time)
  expect(await ask(target, 'DEBUG DIGEST')).toBe(digest)
  expect(await mistake(...restore.slice(0, -1), '--only-db', 9)).toContain('is selected')
  await holdfast(...restore)
  expect(await ask(target, 'DEBUG DIGEST')).toBe(await ask(source, 'DEBUG DIGEST'))
})
