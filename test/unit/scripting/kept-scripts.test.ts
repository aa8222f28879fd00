// Which scripts are kept, and how much memory they use.
import { expect, test } from 'vitest'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { ServerRoom } from '../commands/server-room.ts'

const room = new ServerRoom({}, scriptingCommands)

const load = (code: string): string => room.raw(['SCRIPT', 'LOAD', code]).split('\r\n')[1]!
const run = (sha: string): string => room.raw(['EVALSHA', sha, '0'])

test('of scripts that came by EVAL the 500 used last are kept, of others all', () => {
  const loaded = load('return "loaded"')
  const shas = Array.from({ length: 502 }, (_, i) => {
    const code = `return ${i}`
    expect(room.raw(['EVAL', code, '0'])).toBe(`:${i}\r\n`)
    // The first script is used all the time.
    room.raw(['EVAL', 'return 0', '0'])
    return room.raw(['EVAL', `return redis.sha1hex('${code}')`, '0']).split('\r\n')[1]!
  })
  expect(run(loaded)).toBe('$6\r\nloaded\r\n')
  expect(run(shas[0]!)).toBe(':0\r\n')
  expect(run(shas[501]!)).toBe(':501\r\n')
  expect(run(shas[1]!)).toMatch(/^-NOSCRIPT/)
  const { scripts, evicted } = room.engine.ctx.node.scripting.usage()
  expect(scripts).toBe(501)
  // Each text arrived together with another client's request for its digest.
  expect(evicted).toBe(2 * 502 - 500)
})

test('texts of scripts and libraries count as memory in use, until they are flushed', () => {
  const { server } = room
  room.raw(['SCRIPT', 'FLUSH'])
  const before = server.scripts.bytes()
  const text = `--${'x'.repeat(100_000)}`
  load(`return 1 ${text}`)
  const register = "redis.register_function('f', function() return 1 end)"
  expect(room.raw(['FUNCTION', 'LOAD', `#!lua name=long\n${register} ${text}`])).toBe('$4\r\nlong\r\n')
  const taken = server.scripts.bytes() - before
  expect(taken).toBeGreaterThan(200_000)
  expect(taken).toBeLessThan(210_000)
  room.raw(['SCRIPT', 'FLUSH'])
  room.raw(['FUNCTION', 'FLUSH'])
  expect(server.scripts.bytes()).toBe(before)
})

test('what a script used up is back with the system when it has replied, and scripts and functions go on', () => {
  const sha = load('return 7')
  const hold = "local t = {} for i = 1, 8 do t[i] = ('x'):rep(10000000) .. i end return #t"
  const library = `#!lua name=hungry\nredis.register_function('hold', function() ${hold} end)`
  expect(room.raw(['FUNCTION', 'LOAD', library])).toBe('$6\r\nhungry\r\n')
  for (const request of [
    ['EVAL', hold, '0'],
    ['FCALL', 'hold', '0'],
  ]) {
    const before = process.memoryUsage.rss()
    expect(room.raw(request)).toBe(':8\r\n')
    expect(process.memoryUsage.rss() - before).toBeLessThan(40_000_000)
  }
  expect(run(sha)).toBe(':7\r\n')
  expect(room.raw(['FUNCTION', 'DELETE', 'hungry'])).toBe('+OK\r\n')
})
