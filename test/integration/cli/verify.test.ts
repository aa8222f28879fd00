/* `holdfast verify` on real servers. test/simulation/verify has the faults. */
import { expect, test, vi } from 'vitest'
import { startProxy, startRedis } from '../../support/servers.ts'
import { ask, at, holdfast, startDeployment } from './tool.ts'

const KEY = 'holdfast status"\x1b[2J\xff\r\n'
const QUOTED = String.raw`"holdfast\x20status\"\x1b[2J\xff\r\n" in database 3`

test('names a key as text, has a primary hand over, repairs it, and never counts Redis as equal', async () => {
  const { servers, sentinels } = await startDeployment('holdfast', 2, 1)
  const [primary] = servers
  const target = at(sentinels[0])
  const unlogged = 'redis.set_repl(redis.REPL_NONE) redis.call("SET", KEYS[1], "wrong")'
  await ask(primary, 'SELECT 3', ['SET', KEY, 'right'], ['EVAL', unlogged, 1, KEY])
  const named = { code: 2, out: expect.stringContaining(QUOTED) }
  expect(await holdfast('verify', at(primary))).toMatchObject(named)
  await vi.waitFor(async () => expect(await ask(primary, 'INFO')).toContain('link_status:up'), 60_000)
  expect(await Promise.all(['status', 'doctor'].map(tool => holdfast(tool, target)))).toMatchObject([
    named,
    named,
  ])
  expect(await ask(primary, 'INFO')).toMatch(/code=data-differs.* 1 key from the majority\r/)

  const proxy = await startProxy([sentinels[0].port])
  const repair = await holdfast('verify', at(proxy), '--repair', '--json')
  const { ok, groups } = JSON.parse(repair.out)
  expect([repair.code, ok, groups]).toMatchObject([
    0,
    true,
    [{ error: null, repaired: [{ address: at(primary) }] }],
  ])
  expect(await ask(primary, 'SELECT 3', ['GET', KEY])).toBe('right')

  const redis = await startRedis({ args: ['--replicaof', ...groups[0].members[0].address.split(':')] })
  await vi.waitFor(async () => expect(await ask(redis, 'INFO')).toContain('link_status:up'), 60_000)
  await expect.poll(() => ask(sentinels[0], 'INFO')).toContain('slaves=3')
  const { code, out } = await holdfast('verify', target)
  expect([code, out]).toEqual([
    1,
    expect.stringMatching(/not verified.*absent +Redis [\d.]+ cannot compare data/s),
  ])
  expect(await ask(redis, 'INFO')).toContain('unexpected_error_replies:0')
})
