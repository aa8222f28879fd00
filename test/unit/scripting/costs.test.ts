// The memory that a script's strings hold, and the work between two chances to stop it.
import { expect, test, vi } from 'vitest'
import { luaWorld } from '../../../server/io/lua-module.ts'
import { Lua } from '../../../server/scripting/lua/lua.ts'
import { allocated } from '../../../server/scripting/lua/runtime/memory.ts'
import { ScriptRandom } from '../../../server/scripting/random.ts'
import { Args } from '../../../shared/resp/args.ts'

const { heap } = luaWorld.loadLua()
/** A script that calls `os.clock()` reports to this function. */
let onClock = () => {}
const seconds = () => {
  onClock()
  return 0
}
let looks = 0
const world = {
  look() {
    looks++
    return false
  },
}
const lua = new Lua({ world, heap, seconds, random: new ScriptRandom(), args: new Args() }, false)

/** What `measure` answers at each `os.clock()` of a script. */
function readings(script: string, measure: () => number): number[] {
  const seen = []
  onClock = () => seen.push(measure())
  const code = lua.compile(Buffer.from(script, 'latin1'))
  expect(lua.run(code, Args.of('', '', ''), 0, false)).toBe(true)
  expect(lua.raised()).toBeNull()
  lua.rest()
  lua.forget(code)
  return seen
}

function bytesKept(count: number, expression: string): number {
  const script = `local long, id, kept = ('x'):rep(2e5), ('i'):rep(36), {}
    os.clock() for i = 1, ${count} do kept[i] = ${expression} end os.clock() return #kept`
  const [before, after] = readings(script, () => {
    heap.collect(false)
    return heap.used()
  })
  return after - before
}

test.each([
  '(id .. long):sub(1, 36)',
  "(id .. long):match('^i+')",
  "(id .. long):gmatch('(i+)')()",
  `cjson.decode('["' .. id .. '","' .. long .. '"]')[1]`,
  'cmsgpack.unpack(cmsgpack.pack({id, long}))[1]',
  "struct.unpack('c36', id .. long)",
])('a short part does not hold its long string: %s', expression => {
  expect(bytesKept(100, expression)).toBeLessThan(4e6)
})

test('a string that was built byte by byte takes little more than its bytes', () => {
  const built = "(function() local s = '' for _ = 1, 1930 do s = s .. 'x' end return s end)()"
  expect(bytesKept(300, built)).toBeLessThan(4e6)
})

test.each([200, 20_000])('keys of %i bytes are hashed once, however often they are used', length => {
  const script = `local a, b, t = ('a'):rep(${length}), ('b'):rep(${length}), {}
    os.clock() for i = 1, 10 do t[a], t[b] = i, i end os.clock()`
  const reads = vi.spyOn(String.prototype, 'charCodeAt')
  try {
    const [before, after] = readings(script, () => reads.mock.calls.length)
    expect(Math.round((after - before) / length)).toBe(2)
  } finally {
    reads.mockRestore()
  }
})

test.each([
  'rawequal(long, twin)',
  'redis.error_reply(long)',
  'pcall(assert, false, long)',
  'pcall(collectgarbage, long)',
  "loadstring('', long)",
])('a script can be stopped after each pass over a long string: %s', call => {
  const script = `local long, twin = ('x'):rep(1e6), ('x'):rep(1e6)
    os.clock() for _ = 1, 20 do ${call} end os.clock()`
  const [before, after] = readings(script, () => looks)
  expect(after - before).toBeGreaterThanOrEqual(19)
})

test.each([
  ['%a', "('a'):rep(#s):match(s)"],
  ['%a', "('a'):match('[' .. s .. ']')"],
  ['ab', 's:upper()'],
  ['ab', 's:reverse()'],
  ['ab', "('%q'):format(s)"],
  ['%%', 's:format()'],
  ['%1', "('a'):gsub('(b?)', s, 1)"],
  ['ab', 'redis.sha1hex(s)'],
  ['  ', 'struct.pack(s)'],
  ['  ', "struct.unpack(s, '')"],
  ['xx', 'struct.size(s)'],
  ['""', 'cjson.encode(s)'],
  ['\\n', `cjson.decode('"' .. s .. '"')`],
])('a script can be stopped within one call, for a long string of "%s": %s', (unit, call) => {
  const script = `local s = ([[${unit}]]):rep(1e5) os.clock() local _ = ${call} os.clock()`
  const [before, after] = readings(script, () => looks)
  expect(after - before).toBeGreaterThan(20)
})

test('a pattern is compiled only as far as matching comes', () => {
  const script = "local p = ('%a'):rep(1e7) os.clock() local _ = ('1'):match(p) os.clock()"
  const [before, after] = readings(script, allocated)
  expect(after - before).toBeLessThan(1e5)
})

test('a chunk is refused as soon as it has passed the limit', () => {
  const refusal = lua.compile(Buffer.alloc(17e6, '\n'))
  expect(refusal).toBe('user_script:15999998: chunk is too long (limit is 4000000 tokens)')
})
