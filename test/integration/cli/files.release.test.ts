/* `backups save`, `restore` and `check` with single servers. */
import { once } from 'node:events'
import { appendFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { beforeAll, expect, test } from 'vitest'
import { hasOracles, oracles } from '../../support/oracles.ts'
import { type ServerProcess, startServer } from '../../support/servers.ts'
import { HINDI_INDEX, productsIndex, rdbWithIndexes } from '../../unit/rdb/redis-indexes.ts'
import { ask, at, directory, holdfast, launch, mistake } from './tool.ts'

const NO_DELAY = ['--repl-diskless-sync-delay', '0']
const LATER = 4_000_000_000_000
const LIBRARY = "#!lua name=lib\nredis.register_function('one', function() return 1 end)"
const path = (name: string) => join(directory, name)
const leftovers = () => readdirSync(directory).filter(name => name.endsWith('.part'))

function fill(server: ServerProcess) {
  return ask(
    server,
    'FLUSHALL',
    ['FUNCTION', 'LOAD', 'REPLACE', LIBRARY],
    ['SET', '\xff\x00\x1b[2J', '\x00\xfe', 'PXAT', LATER],
    'RPUSH list a b c',
    `PEXPIREAT list ${LATER}`,
    'HSET hash a 1 b 2',
    `HPEXPIREAT hash ${LATER} FIELDS 1 a`,
    'SELECT 7',
    'SADD set 1 2 x',
    'ZADD zset 1.5 a inf b',
    'XADD stream 1-1 f v',
    'XADD stream 2-1 f v',
    'XGROUP CREATE stream group 0',
    'XREADGROUP GROUP group reader COUNT 1 STREAMS stream >',
  )
}

function contents(server: ServerProcess) {
  const first = [
    'DBSIZE',
    'GET \xff\x00\x1b[2J',
    'PEXPIRETIME \xff\x00\x1b[2J',
    'LRANGE list 0 -1',
    'PEXPIRETIME list',
  ]
  const more = ['HMGET hash a b', 'HPEXPIRETIME hash FIELDS 2 a b', 'FCALL one 0']
  const seventh = [
    'SORT set ALPHA',
    'ZRANGE zset 0 -1 WITHSCORES',
    'XRANGE stream - +',
    'XPENDING stream group',
  ]
  return Promise.all([
    ...[...first, ...more].map(request => ask(server, request)),
    ...seventh.map(request => ask(server, 'SELECT 7', request)),
  ])
}

let ours: ServerProcess
let expected: unknown[]
let file: Buffer

beforeAll(async () => {
  ours = await startServer('holdfast', { args: [...NO_DELAY, '--appendonly', 'yes'] })
  await fill(ours)
  expected = await contents(ours)
  expect(await holdfast('backups', 'save', 'all.rdb', at(ours), '-q')).toEqual({ code: 0, out: '', err: '' })
  file = readFileSync(path('all.rdb'))
})

test('a backup is private, and overwrites only with --force', async () => {
  expect(statSync(path('all.rdb')).mode & 0o777).toBe(0o600)
  writeFileSync(path('taken'), 'mine')
  expect(await mistake('backups', 'save', 'taken', at(ours))).toContain('--force')
  expect(await mistake('backups', 'save', 'nowhere/b.rdb', at(ours))).toContain('No such file or directory')
  expect(readFileSync(path('taken'), 'latin1')).toBe('mine')
  const { out } = await launch(['backups', 'save', 'taken', at(ours), '--force'], { terminal: true }).ended
  expect(out).toMatch(/Receiving \[[#-]+\].*checksum verified/s)
  expect(readFileSync(path('taken'), 'latin1')).toMatch(/^REDIS/)
})

test('a transfer that is damaged, cut off, stalled or interrupted leaves no file', async () => {
  const damaged = Buffer.from(file)
  damaged[file.length - 20] ^= 1
  const serve = async (payload: Buffer, ends: boolean) => {
    const source = createServer(socket => {
      socket.on('error', () => {})
      socket.on('data', request => {
        if (!request.includes('SYNC')) return socket.write('+OK\r\n')
        socket.write(Buffer.concat([Buffer.from(`\n\n$${file.length}\r\n`), payload]))
        if (ends) socket.end()
      })
    }).unref()
    await once(source.listen(0, '127.0.0.1'), 'listening')
    return at(source.address())
  }
  const stalling = await serve(file.subarray(0, 50), false)
  const interrupted = launch(['backups', 'save', 'bad.rdb', stalling])
  const said = await Promise.all([
    mistake('backups', 'save', 'bad.rdb', '-q', await serve(damaged, true)),
    mistake('backups', 'save', 'bad.rdb', '-q', await serve(file.subarray(0, 50), true)),
    mistake('backups', 'save', 'bad.rdb', '-q', stalling, '--timeout', '0.5'),
  ])
  expect(said.join('')).toMatch(/wrong checksum.*\n.*was lost.*\n.*within 0.5 s/)
  await expect.poll(() => interrupted.said.err).toContain('Receiving')
  interrupted.child.kill('SIGINT')
  expect((await interrupted.ended).code).toBe('SIGINT')
  expect([existsSync(path('bad.rdb')), leftovers()]).toEqual([false, []])
})

test('check counts, and names the place of damage; restore leaves the server alone then', async () => {
  const { code, out } = await holdfast('check', 'all.rdb')
  expect(out).toMatch(
    /6 keys.*checksum is right.*2 with an expiry.*database 7: 3 keys.*stream: 1 key.*1 function/s,
  )
  expect(code).toBe(0)
  writeFileSync(path('short.rdb'), file.subarray(0, -12))
  writeFileSync(path('flipped.rdb'), file.latin1Slice().replace('reader', 'leader'), 'latin1')
  writeFileSync(path('text.rdb'), 'port 6379\n')
  const [short, text, flipped] = await Promise.all([
    holdfast('check', 'short.rdb'),
    mistake('check', 'text.rdb'),
    mistake('restore', 'flipped.rdb', at(ours), '--replace', '-q'),
  ])
  expect(short).toMatchObject({
    code: 2,
    out: expect.stringContaining(`end at byte offset ${file.length - 12}`),
  })
  expect(text).toContain('is not an RDB file')
  expect(flipped).toContain('wrong RDB checksum')
  expect(await contents(ours)).toEqual(expected)
})

test('restore overwrites only when told how', async () => {
  await ask(ours, 'RPUSH list d', 'SET other 1')
  expect(await mistake('restore', 'all.rdb', at(ours))).toContain('holds 7 keys')
  expect((await holdfast('restore', 'all.rdb', at(ours), '--merge')).code).toBe(0)
  expect(await contents(ours)).toEqual([4, ...expected.slice(1)])
  await ask(ours, ['FUNCTION', 'LOAD', LIBRARY.replace('lib', 'second').replace('one', 'two')])
  const { out } = await launch(['restore', 'all.rdb', at(ours), '--replace'], { terminal: true }).ended
  expect(out).toMatch(/Restoring \[#+\] 100%.*Restored 6 keys/s)
  expect(await contents(ours)).toEqual(expected)
  expect(await ask(ours, 'FUNCTION LIST')).toHaveLength(1)
})

test('search indexes come back with the keys; one that cannot be built is named, also by check', async () => {
  writeFileSync(path('redis.rdb'), rdbWithIndexes(26, productsIndex(26), HINDI_INDEX))
  const [checked, first] = await Promise.all([
    holdfast('check', 'redis.rdb'),
    holdfast('restore', 'redis.rdb', at(ours), '--merge', '--skip-unsupported'),
  ])
  expect(checked.out).toContain('Holdfast cannot build the index hindi: ')
  expect(first.err).toMatch(/cannot build the index hindi: .* It is left out/)
  await ask(ours, 'FT.ALTER products SCHEMA ADD n\xe9w TAG', 'HSET p:1 n\xe9w x', 'FT.DICTADD d w')
  const [live] = await Promise.all([
    holdfast('check', at(ours)),
    holdfast('backups', 'save', 'indexed.rdb', at(ours)),
  ])
  expect(live.out).not.toContain('index')
  const { out } = await holdfast('restore', 'indexed.rdb', at(ours), '--replace')
  expect(out).toContain('Restored 7 keys and 1 library of functions and 1 index to')
  expect(await ask(ours, 'FT.TAGVALS shop n\xe9w')).toEqual(['x'])
  expect(await ask(ours, 'FT.SYNDUMP shop')).toEqual(['tee', ['drinks']])
  expect(await ask(ours, 'FT.DICTDUMP d')).toEqual(['w'])
  await fill(ours)
})

test('stdin and gzip are read like a file', async () => {
  const packed = gzipSync(file)
  writeFileSync(path('all.rdb.gz'), packed)
  writeFileSync(path('cut.gz'), packed.subarray(0, -9))
  for (const [name, bytes] of [['-', file], ['-', packed], ['all.rdb.gz']] as const) {
    const run = (...args: string[]) => launch(args, { input: bytes?.toString('latin1') }).ended
    await ask(ours, 'FLUSHALL')
    const results = await Promise.all([run('restore', name, at(ours), '--replace'), run('check', name)])
    for (const result of results)
      expect(result).toMatchObject({ code: 0, out: expect.stringContaining('6 keys') })
    expect(await contents(ours)).toEqual(expected)
  }
  expect(await mistake('restore', 'cut.gz', at(ours), '--replace')).toContain(
    'cut.gz: unexpected end of file',
  )
  expect(await contents(ours)).toEqual(expected)
})

test.skipIf(!hasOracles)('a server that lacks a feature of the file: the reason and the remedy', async () => {
  const [source, valkey] = await Promise.all([startServer('holdfast'), startServer('valkey-9.1')])
  await ask(source, 'XADD orders IDMP p m * f v', 'SAVE')
  expect(await mistake('restore', join(source.directory, 'dump.rdb'), at(valkey), '-q')).toMatch(
    /"orders", because it has no idempotent streams .*let this server replicate it/,
  )
})

test('a server that could not take all of the file is not emptied', async () => {
  const redis = await startServer('redis', { args: ['--databases', '8'] })
  await ask(redis, 'SET kept 1')
  await ask(ours, 'ACL SETUSER limited on >pw ~* +@all -restore')
  const [old, forbidden] = await Promise.all([
    mistake('restore', 'all.rdb', at(redis), '--replace', '-q'),
    mistake('restore', 'all.rdb', `redis://limited:pw@${at(ours)}`, '--replace', '-q'),
  ])
  expect(old).toMatch(/unchanged: Redis 7.* cannot read values such as "hash"/)
  expect(forbidden).toContain('unchanged: NOPERM')
  expect([await ask(redis, 'GET kept'), await contents(ours)]).toEqual(['1', expected])
})

test('a collection above the limit for one argument is restored by commands', async () => {
  const members = Array.from({ length: 40_000 }, (_, n) => (Math.sin(n) * 1e17).toString(36).repeat(3) + n)
  await ask(ours, ['SADD', 'large', ...members], `PEXPIREAT large ${LATER}`)
  await ask(ours, 'CONFIG SET proto-max-bulk-len 1mb')
  const digest = await ask(ours, 'DEBUG DIGEST')
  writeFileSync(path('large.rdb'), (await holdfast('backups', 'save', '-', at(ours))).out, 'latin1')
  await ask(ours, 'SADD large extra', 'CONFIG RESETSTAT')
  expect((await holdfast('restore', 'large.rdb', at(ours), '--merge')).code).toBe(0)
  expect(await ask(ours, 'INFO commandstats')).toContain('cmdstat_sadd')
  expect(await ask(ours, 'DEBUG DIGEST')).toBe(digest)
})

test('such a filter is restored in chunks, and a server that takes none is left as it was', async () => {
  await ask(ours, 'BF.RESERVE filter 0.01 1000000', 'BF.ADD filter a', `PEXPIREAT filter ${LATER}`)
  const digest = await ask(ours, 'DEBUG DIGEST')
  writeFileSync(path('filter.rdb'), (await holdfast('backups', 'save', '-', at(ours))).out, 'latin1')
  await ask(ours, 'BF.ADD filter b', 'ACL SETUSER limited +restore -restore-chunk')
  const refusal = await mistake('restore', 'filter.rdb', `redis://limited:pw@${at(ours)}`, '--merge', '-q')
  expect(refusal).toMatch(/unchanged: a value of .* does not take it in chunks \(NOPERM/)
  expect((await holdfast('restore', 'filter.rdb', at(ours), '--merge')).code).toBe(0)
  expect([await ask(ours, 'DEBUG DIGEST'), await ask(ours, 'PEXPIRETIME filter')]).toEqual([digest, LATER])
})

test('a server that is full can be replaced, but not by a file that is too large for it', async () => {
  await ask(ours, 'CONFIG SET maxmemory 1mb')
  expect(await mistake('restore', 'large.rdb', at(ours), '--replace', '-q')).toMatch(/unchanged.*maxmemory/)
  await ask(
    ours,
    'CONFIG SET maxmemory 0 proto-max-bulk-len 512mb',
    'SETRANGE huge 60000000 x',
    'CONFIG SET maxmemory 50mb',
  )
  expect(await holdfast('restore', 'all.rdb', at(ours), '--replace')).toMatchObject({ code: 0 })
  expect(await contents(ours)).toEqual(expected)
})

test.skipIf(!hasOracles).each(oracles)('from %s to Holdfast, and back', async oracle => {
  const peer = await startServer(oracle, { args: NO_DELAY })
  await fill(peer)
  expect((await holdfast('backups', 'save', `${oracle}.rdb`, at(peer))).out).toContain('checksum verified')
  expect(await holdfast('restore', `${oracle}.rdb`, at(ours), '--replace')).toMatchObject({ code: 0 })
  expect(await contents(ours)).toEqual(expected)
  await ask(peer, 'FLUSHALL', 'FUNCTION FLUSH')
  expect(await holdfast('restore', 'all.rdb', at(peer))).toMatchObject({ code: 0 })
  expect(await contents(peer)).toEqual(expected)
})

test('check takes a directory, repairs, and prints no control characters of the file', async () => {
  await ask(ours, 'WAITAOF 1 0 0')
  await ours.kill9()
  const parts = join(ours.directory, 'appendonlydir')
  const last = join(
    parts,
    readdirSync(parts).findLast(name => name.endsWith('.incr.aof')),
  )
  const { size } = statSync(last)
  appendFileSync(last, '*1\r\n$4\r\n\x1b[2J\r\n')
  const checked = await holdfast('check', ours.directory)
  expect(checked).toMatchObject({ code: 2, out: expect.stringContaining('lacks \\x1b[2J') })
  expect((await launch(['check', '--fix', parts], { input: 'y\n' }).ended).code).toBe(0)
  expect(statSync(last).size).toBe(size)
})
