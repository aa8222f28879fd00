/* `holdfast import` destroys nothing that it was not told to. */
import { beforeEach, describe, expect, test } from 'vitest'
import { eventually } from '../../../support/cluster.ts'
import { hasOracles } from '../../../support/oracles.ts'
import { ask, at, holdfast, mistake } from '../tool.ts'
import { EQUAL, expectSame, follow, many, noise, ours, redis, url, useServers } from './sides.ts'

const library = (name: string, result: number) => [
  'FUNCTION',
  'LOAD',
  `#!lua name=${name}\nredis.register_function('${name}', function() return ${result} end)`,
]

describe.skipIf(!hasOracles)('the safety of an import', () => {
  useServers()

  const stopped = (why: string) => ({ code: 1, out: '', err: expect.stringContaining(why) })
  const endAnnouncement = async () => {
    const id = (await ask(ours, ['REPLCONF', 'RESTORE-PENDING', ''])).split(' ')[1]
    if (id) await ask(ours, ['REPLCONF', 'RESTORE-END', `${id} 0`])
  }
  beforeEach(endAnnouncement)

  test('swapped arguments are refused', async () => {
    await ask(redis, 'MSET a 1 b 2 c 3')
    for (const request of ['PING', 'SET trial 1']) {
      await ask(ours, request)
      expect(await mistake('import', at(ours), at(redis), '--replace')).toContain('swapped')
    }
  })

  test('a source that comes back with few keys takes none from the target', async () => {
    await ask(redis, 'MSET a 1 b 2 c 3')
    const run = await follow(url(redis, 'dump'), at(ours))
    await ask(redis, 'MULTI', 'CLIENT KILL USER dump', 'FLUSHALL', 'SET new 1', 'EXEC')
    expect(await run.cutOver()).toEqual(stopped('has shrunk'))
    expect(await mistake('import', url(redis, 'dump'), at(ours))).toContain('has shrunk')
    expect(await ask(ours, 'MGET a b c')).toEqual(['1', '2', '3'])
  })

  test('the target refuses other writers, and a write after an interruption is never reverted', async () => {
    await ask(redis, 'SET a 1')
    const run = await follow(url(redis, 'dump'), at(ours))
    expect(String(await ask(ours, 'SET a 2').catch(String))).toContain('IMPORTING')
    run.child.kill('SIGKILL')
    await run.ended
    await eventually(async () => expect(await ask(ours, 'SET a 2')).toBe('OK'))
    expect(await mistake('import', url(redis, 'dump'), at(ours))).toContain('--replace deletes')
  })

  test('--merge reverts no write that the target has confirmed', async () => {
    await ask(redis, 'SET a 1')
    await ask(ours, 'SET own 1')
    const run = await follow(url(redis, 'dump'), at(ours), '--merge')
    expect(String(await ask(ours, 'SET a 2').catch(String))).toContain('IMPORTING')
    expect(await run.cutOver()).toEqual(EQUAL)
    expect(await ask(ours, 'SET a 2')).toBe('OK')
  })

  test('a second import is refused', async () => {
    const run = await follow(url(redis, 'dump'), at(ours))
    expect(await mistake('import', url(redis, 'dump'), at(ours))).toContain('Another import')
    run.child.kill('SIGKILL')
    await run.ended
  })

  test.each(['PING', 'CLIENT KILL USER dump'])('a follower ends with its announcement: %s', async event => {
    await ask(redis, 'SET a 1')
    const run = await follow(url(redis, 'dump'), at(ours))
    await endAnnouncement()
    await ask(ours, 'SET own 1')
    await ask(redis, event)
    expect(await run.cutOver()).toEqual(stopped('no longer knows'))
    expect(await ask(ours, 'GET own')).toBe('1')
  })

  test('--merge gets the last deletions of all databases', async () => {
    const inEach = (request: string) => [0, 1, 2, 3, 4, 5].flatMap(db => [`SELECT ${db}`, request])
    await ask(redis, 'CONFIG SET notify-keyspace-events EA', ...inEach('SET a 1'))
    const run = await follow(url(redis, 'events'), at(ours), '--merge')
    run.child.kill('SIGSTOP')
    await ask(redis, ...inEach('DEL a'))
    // The notifications have left by the next reply.
    await ask(redis, 'PING')
    const ended = run.cutOver()
    run.child.kill('SIGCONT')
    expect(await ended).toEqual(EQUAL)
    await expectSame(redis)
  })

  test('--merge keeps a key whose name comes and goes in another database', async () => {
    await ask(redis, 'SET a 1')
    await ask(ours, 'SET own 1')
    const run = await follow(url(redis, 'dump'), at(ours), '--merge')
    await ask(redis, 'MULTI', 'SELECT 3', 'SET own 2', 'DEL own', 'EXEC', 'SELECT 0', 'SET a 2')
    await eventually(async () => expect(await ask(ours, 'GET a')).toBe('2'))
    expect(await run.cutOver()).toEqual(EQUAL)
    expect(await ask(ours, 'GET own')).toBe('1')
  })

  test('the import of one database overwrites no library', async () => {
    await ask(redis, library('both', 1))
    await ask(ours, library('both', 2))
    expect(await holdfast('import', `${url(redis, 'dump')}/0`, at(ours))).toMatchObject({
      code: 2,
      out: expect.stringContaining('its own library both'),
    })
    expect(Number(await ask(ours, 'FCALL both 0'))).toBe(2)
  })

  test('what the target loses is named', async () => {
    await ask(redis, 'SET a 1', library('both', 1))
    await ask(ours, 'SET a 2', library('both', 2), library('own', 2), 'FT.CREATE texts SCHEMA t TEXT')
    const command = ['import', url(redis, 'dump'), at(ours)]
    const plan = await holdfast(...command, '--dry-run')
    expect(plan).toMatchObject({ code: 1, out: expect.stringContaining('overwrite up to 1 key') })
    const { err } = await holdfast(...command, '--replace')
    for (const loss of ['overwrite the library both', 'delete the library own', 'delete the index texts'])
      for (const text of [plan.out, err]) expect(text).toContain(loss)
  })

  test('--source-password gets advice', async () => {
    expect(await mistake('import', at(redis), at(ours), '--source-password', 'x')).toContain(
      '_SOURCE_PASSWORD',
    )
  })

  test('it refuses itself, keeps the logins apart, and stops at an eviction', async () => {
    expect(await mistake('import', `localhost:${ours.port}`, at(ours), '--replace')).toContain(
      'the target itself',
    )
    expect(await mistake('import', `redis://dump:@${at(redis)}`, at(ours), '-a', 's3cret')).toMatch(
      /refused the user dump .* HOLDFAST_SOURCE_PASSWORD/,
    )
    expect((await holdfast('check', url(redis, 'dump'))).out).toContain('"holdfast import" copies')
    await ask(ours, ['MSET', ...many(1000, n => [n, noise(20_000)])])
    await ask(redis, 'CONFIG SET maxmemory 16mb maxmemory-policy allkeys-lru')
    expect(
      await holdfast('import', at(ours), at(redis), '--method', 'dump', '--rate', 500, '--unlocked'),
    ).toEqual({
      code: 1,
      out: '',
      err: expect.stringContaining('has evicted'),
    })
  })
})
