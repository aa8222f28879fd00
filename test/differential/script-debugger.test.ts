/* Sessions of the script debugger on Holdfast and on a real redis-server, and what they leave behind. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { directoriesOfEachTest } from '../integration/persistence/saving-fixture.ts'
import { show } from '../support/reply.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../support/servers.ts'

const newDirectory = directoriesOfEachTest()
let servers: ServerProcess[]
beforeAll(async () => {
  servers = await Promise.all([startRedis(), startHoldfast()])
})

const SCRIPT = `local a = {1, 'x', {2}}
local function f(n)
  local m = {k = n, [2] = true}
  return n + 0.5
end
redis.call('rpush', KEYS[1], f(1))
redis.debug(a, 'hi', nil)
for i = 1, 2 do
  local r = redis.call('mget', 'kept', 'none')
end
redis.breakpoint()
redis.call('del', 'kept')
return {redis.call('lrange', KEYS[1], 0, -1), redis.call('ttl', KEYS[1]) > 0, redis.call('get', 'kept')}`

const COMMANDS =
  `l|p|s|p a|p KEYS|p none|b|b 4 99 x|b|b -5|b -4|b 4|c|t|p|w|l 2 1|s|s|s|s|s|s|s|e 1+1|e x x|e error("a")
  |r get kept|m|m 10|m 0|unknown|b 0|c|s`.split(/\s*\|/)

test.each(['YES', 'SYNC'])('a session after SCRIPT DEBUG %s', async mode => {
  const [theirs, ours] = await Promise.all(
    servers.map(async server => {
      const [client, other] = [await server.connect(), await server.connect()]
      await other.pipeline([
        ['FLUSHALL'],
        ['SET', 'kept', 1],
        ['RPUSH', 'list', 'old'],
        ['EXPIRE', 'list', 999],
      ])
      await client.send('SCRIPT', 'DEBUG', mode)
      const told = [show(await client.send('EVAL', SCRIPT, 1, 'list'))]
      for (const line of COMMANDS) told.push(`${line}\n${show(await client.send(...line.split(' ')))}`)
      told.push(show(await client.send('c')), show(await client.next()))
      const left = await other.pipeline([
        ['GET', 'kept'],
        ['LLEN', 'list'],
      ])
      // The advice is in our own words.
      return [...told.map(text => text.replace(/(?<=<hint>|No breakpoints set\.).*/g, '')), ...left.map(show)]
    }),
  )
  expect(ours).toEqual(theirs)
  expect(ours!.at(-1)).toBe(mode === 'YES' ? ':1' : ':2')
})

test('redis-cli --ldb steps through a script', () => {
  const file = join(newDirectory(), 'script.lua')
  writeFileSync(file, 'local a = ARGV[1] + 1\nreturn a')
  const args = ['-p', String(servers[1]!.port), '--ldb', '--eval', file, ',', '41']
  const output = execFileSync('redis-cli', args, { input: 'step\nprint a\ncontinue\n', timeout: 30_000 })
  expect(String(output)).toMatch(/Stopped at 2.*<value> 42.*session ended/s)
})

test('after SCRIPT DEBUG YES, a script cannot flush, and can be killed although it has written', async () => {
  const [client, other] = [await servers[1]!.connect(), await servers[1]!.connect()]
  await other.send('CONFIG', 'SET', 'busy-reply-threshold', 10)
  await client.pipeline([
    ['SCRIPT', 'DEBUG', 'YES'],
    ['EVAL', "redis.call('set', 'k', 1) while true do end", 0],
  ])
  expect(show(await client.send('redis', 'flushall'))).toContain('cannot be undone')
  const ended = client.send('continue')
  await expect.poll(async () => show(await other.send('SCRIPT', 'KILL'))).toBe('+OK')
  expect([show(await ended), show(await client.next())]).toEqual([
    '*1\n+<endsession>',
    expect.stringMatching(/killed/),
  ])
  expect(show(await other.send('EXISTS', 'k'))).toBe(':0')
})
