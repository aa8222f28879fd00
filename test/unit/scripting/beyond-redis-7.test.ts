// What scripts can do that the redis-server of the differential tests cannot, or only slowly.
import { expect, test } from 'vitest'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { ServerRoom } from '../commands/server-room.ts'

const room = new ServerRoom({}, scriptingCommands)
const run = (code: string): string => room.raw(['EVAL', code, '0'])

test('a pattern that begins with a repetition passes a long text once', () => {
  expect(run("return string.rep('a', 15000):find('.*b')")).toBe('$-1\r\n')
  expect(run("return #(('a'):rep(2e6) .. ' aab'):match('(a-)b')")).toBe(':2\r\n')
})

test('cjson.decode_array_with_array_mt keeps empty lists apart from empty objects', () => {
  const code = `local json = cjson.new() json.decode_array_with_array_mt(true)
    return json.encode(json.decode('[[],{}]')) .. cjson.encode(cjson.decode('[[],{}]'))`
  expect(run(code)).toBe('$14\r\n[[],{}][{},{}]\r\n')
})

test.each(['{code = 1}', '{err = true}', 'setmetatable({}, {})', '_G'])('error(%s) has no text', value => {
  expect(run(`error(${value})`)).toMatch(/^-ERR unknown error script: /)
})

test('a weak table loses its entries while a script allocates', () => {
  const code =
    "local t = setmetatable({}, {__mode = 'k'}) t[{}] = 1 while next(t) do local _ = {} end return 1"
  expect(run(code)).toBe(':1\r\n')
})

test('a function keeps its variables, however much memory it uses', () => {
  const library = `#!lua name=keeper
    local kept = {}
    redis.register_function('keep', function() kept[#kept + 1] = ('x'):rep(4e7) return #kept end)`
  room.raw(['FUNCTION', 'LOAD', library])
  expect([1, 2, 3].map(() => room.raw(['FCALL', 'keep', '0']))).toEqual([':1\r\n', ':2\r\n', ':3\r\n'])
  room.raw(['FUNCTION', 'FLUSH'])
})

test('a script that asks for the version of Valkey gets the one with which Valkey began', () => {
  const code =
    "return table.concat({server.SERVER_NAME, server.VALKEY_VERSION, server.VALKEY_VERSION_NUM}, ' ')"
  expect(run(code)).toBe('$21\r\nholdfast 7.2.4 459268\r\n')
})

test('a bad name of a function gets the error of Valkey', () => {
  const library = "#!lua name=named\nredis.register_function('a-b', function() end)"
  expect(room.raw(['FUNCTION', 'LOAD', library])).toMatch(/^-ERR Function names can only contain letters, /)
})

test('no text of a script is in the JavaScript that runs it', () => {
  const texts: string[] = []
  const original = Function
  globalThis.Function = new Proxy(original, {
    construct(_, args) {
      texts.push(args.join())
      return new original(...args)
    },
  })
  try {
    const code = `local secret1 = {secret2 = 'secret3', 987654} function secret1:secret4(secret5) return secret5 end
      return coroutine.wrap(function() coroutine.yield(secret1:secret4(secret1[1])) end)()`
    expect(run(code)).toBe(':987654\r\n')
  } finally {
    globalThis.Function = original
  }
  expect(texts.length).toBeGreaterThan(2)
  expect(texts.join()).not.toMatch(/secret|987654/)
})
