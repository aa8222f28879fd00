/* `holdfast import` finishes where a side lacks or forbids a command that it can do without. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { hasOracles } from '../../../support/oracles.ts'
import { startRedis, startServer } from '../../../support/servers.ts'
import { ask, at, holdfast } from '../tool.ts'
import { EQUAL, ours, redis, through, url, useServers, withUsers } from './sides.ts'

const LIBRARY = [
  'FUNCTION',
  'LOAD',
  "#!lua name=lib\nredis.register_function('one', function() return 1 end)",
]

describe.skipIf(!hasOracles)('a source that does not list its functions', () => {
  useServers()

  test("is equal with a warning, and the target's own stay", async () => {
    await ask(redis, 'SET a 1')
    await ask(ours, LIBRARY)
    const way = await through(redis, text => text.replace('FUNCTION', 'FUNCTIOX').replace('memory', 'absent'))
    const result = await holdfast('import', url(way, 'dump'), at(ours), '--replace')
    expect(result).toEqual(EQUAL)
    expect(result.err).toContain('does not list its functions')
    expect(await ask(ours, 'FCALL one 0')).toBe(1)
  })

  test('is not equal if its INFO counts some, and is if it only forbids the question', async () => {
    onTestFinished(() => withUsers(redis))
    await ask(redis, 'SET a 1', LIBRARY, 'ACL SETUSER dump -function')
    const dryRun = () => holdfast('import', url(redis, 'dump'), at(ours), '--dry-run')
    expect(await dryRun()).toMatchObject({ code: 2, out: expect.stringContaining('could not be read') })
    await ask(redis, 'ACL SETUSER dump -info')
    expect(await dryRun()).toMatchObject({ code: 0, err: expect.stringContaining('does not list') })
  })

  test('may forbid PING and INFO too, and its silence is still proven', async () => {
    onTestFinished(() => withUsers(redis))
    await ask(redis, 'SET a 1', 'ACL SETUSER dump -function -info -ping')
    const result = await holdfast('import', url(redis, 'dump'), at(ours))
    expect(result).toEqual(EQUAL)
    expect(result.out).not.toContain('as of')
  })

  test('goes into a target that does not either', async () => {
    await ask(redis, 'SET a 1')
    const target = await startServer('holdfast', { args: ['--rename-command', 'FUNCTION', ''] })
    const way = await through(target, text => text.replace('memory', 'absent'))
    expect((await holdfast('import', at(redis), at(way), '--dry-run')).code).toBe(0)
  })
})

describe.skipIf(!hasOracles)('a dry run into Redis 7.0', () => {
  test('names what the real run refuses, and a user who may not write', async () => {
    const [source, target] = await Promise.all([startServer('holdfast'), startRedis()])
    await ask(
      source,
      'SET a 1',
      'HSET plain f 1',
      'SADD still m',
      'JSON.SET doc $ 1',
      'CMS.INITBYDIM sketch 2 2',
    )
    await ask(source, 'HSETEX timed EX 999 FIELDS 1 f 1', 'SADD brief m', 'SEXPIRE brief 999 MEMBERS 1 m')
    await ask(source, 'FT.CREATE all SCHEMA title TEXT')
    const run = (...flags: string[]) => holdfast('import', at(source), at(target), '--unlocked', ...flags)
    const named = (text: string) => text.match(/"\w+"/g).sort()
    const dry = await run('--dry-run')
    expect(dry).toMatchObject({ code: 2, out: expect.stringMatching(/Would copy 3 keys.*lacks search/s) })
    expect(await ask(target, 'DBSIZE')).toBe(0)
    await ask(target, 'ACL SETUSER default -restore')
    expect(await run('--dry-run')).toMatchObject({ code: 1, err: expect.stringContaining('NOPERM') })
    await ask(target, 'ACL SETUSER default +restore')
    expect(named(dry.out)).toEqual(named((await run()).out))
  })
})
