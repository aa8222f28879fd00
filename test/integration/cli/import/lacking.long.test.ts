/* `holdfast import` finishes where a side lacks or forbids a command that it can do without. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { hasOracles } from '../../../support/oracles.ts'
import { startServer } from '../../../support/servers.ts'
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
