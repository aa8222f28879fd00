// The advisories about Lua; docs/security.md lists them.
import { beforeAll, expect, test } from 'vitest'
import type { Arg, RawClient } from '../../support/raw-client.ts'
import { show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { dumpOf, string } from '../../support/stream-payload.ts'

let server: ServerProcess
let client: RawClient
beforeAll(async () => {
  server = await startHoldfast({ args: ['--repl-diskless-sync-delay', '1000'] })
  client = await server.connect({ patienceMs: 60_000 })
})

/** The reply, after which the connection is in step and scripts still run. */
async function ask(...request: Arg[]): Promise<string> {
  const [reply, next] = await client.pipeline([request, ['EVAL', "return redis.call('echo', 'next')", 0]])
  expect(show(next!)).toBe('$next')
  return show(reply!)
}

const READ_ONLY = /Attempt to modify a readonly table/
const ABSENT = /nonexistent global variable/

test.each<[id: string, code: string, reply: RegExp]>([
  ['CVE-2022-0543', 'return package', ABSENT],
  [
    'CVE-2022-0543',
    'local n = 0 for _ in pairs(os) do n = n + 1 end return {n, type(os.clock)}',
    /^\*2\n:1\n\$function$/,
  ],
  ['CVE-2022-24735', 'redis.call = function() end', READ_ONLY],
  ['CVE-2022-24735', "rawset(_G, 'tostring', 1)", READ_ONLY],
  ['CVE-2022-24736', 'setmetatable(_G, nil)', READ_ONLY],
  ['CVE-2022-24736', 'return type(loadstring(string.dump(function() end)))', /^\$nil$/],
  ['CVE-2022-24834', "return cmsgpack.unpack('\\219\\255\\255\\255\\251abc')", /Missing bytes/],
  ['CVE-2022-24834', "cjson.decode_max_depth(2^31 - 1) cjson.decode(('['):rep(1e6))", /too many nested/],
  ['CVE-2024-31228', "return ('a'):rep(3e5):find(('.?'):rep(3e5))", /^:1$/],
  ['CVE-2024-31449', 'return bit.tohex(65535, -2^31)', /^\$0000FFFF$/],
  ['CVE-2024-31449', "return struct.unpack('c8', 'abcd', 2^32 - 3)", /data string too short/],
  ['CVE-2025-46817', 'return unpack({1, 2, 3}, -2^31, 2^31 - 1)', /too many results/],
  ['CVE-2025-46817', 'return unpack({1, 2, 3}, 0, 2^31 - 1)', /too many results/],
  ['CVE-2025-46817', 'return type(unpack({1, 2, 3}, -2^31, -2^31))', /^\$nil$/],
  ['CVE-2025-46818', "getmetatable('').__index = {}", READ_ONLY],
  ['CVE-2025-46818', 'return getfenv', ABSENT],
  ['CVE-2025-46818', 'return setfenv', ABSENT],
  ['CVE-2025-46818', 'return newproxy', ABSENT],
  ['CVE-2025-46819', "local s = ('='):rep(1e6) return loadstring('return ['..s..'[a]'..s..']')()", /^\$a$/],
  ['CVE-2025-46819', "return select(2, loadstring('return [' .. ('='):rep(1e6)))", /invalid long string/],
  ['CVE-2025-67733', "error(redis.error_reply('a\\0\\r\\n+b'))", /^-ERR a script/],
  ['CVE-2025-67733', "error('a\\r\\n+b', 0)", /^-ERR a {2}\+b script/],
  ['CVE-2025-67733', "return {{err = 'a\\r\\n+b'}, {ok = 'c\\r\\n+d'}}", /^\*2\n-a {2}\+b\n\+c {2}\+d$/],
  ['CVE-2025-67733', "return redis.pcall('expire', 'k', 1, 'a\\0b').err", /Unsupported option a/],
])('%s: %s', async (_, code, reply) => {
  expect(await ask('EVAL', code, 0)).toMatch(reply)
})

test('CVE-2025-49844: the name of a chunk survives collections while it is parsed', async () => {
  const code = `
    local pieces, junk = {'local a = 1 ', 'error("here")'}, {}
    local f = load(function()
      collectgarbage()
      for i = 1, 100 do junk[i] = ('%07d'):format(i) end
      return table.remove(pieces, 1)
    end)
    return select(2, pcall(f))`
  expect(await ask('EVAL', code, 0)).toBe('$(load):1: here')
})

test.each(['SYNC', 'ASYNC'])(
  'CVE-2024-46981: SCRIPT FLUSH %s after a script has set the collector',
  async how => {
    const code = "collectgarbage('setstepmul', 1) collectgarbage('step') collectgarbage('stop') return 1"
    expect(await ask('EVAL', code, 0)).toBe(':1')
    expect(await ask('SCRIPT', 'FLUSH', how)).toBe('+OK')
    expect(await ask('EVAL', "return collectgarbage('setstepmul', 200)", 0)).toBe(':200')
  },
)

const WRITABLE = `
  local seen, writable, count = {}, {}, 0
  local function visit(value, path)
    if value == nil or seen[value] then return end
    seen[value] = true
    visit(getmetatable(value), path .. ' meta')
    if type(value) ~= 'table' or path == '_G.KEYS' or path == '_G.ARGV' then return end
    count = count + 1
    if pcall(rawset, value, 'mark', 1) then writable[#writable + 1] = path end
    for name, inner in pairs(value) do visit(inner, path .. '.' .. tostring(name)) end
  end
  visit(_G, '_G')
  for _, value in ipairs({'', 1, true, visit, coroutine.create(visit)}) do visit(value, type(value)) end
  return {count > 10, writable}`

test('CVE-2025-46818: a script can leave nothing in a table that another one sees', async () => {
  expect(await ask('EVAL', WRITABLE, 0)).toBe('*2\n:1\n*0')
  await ask(
    'FUNCTION',
    'LOAD',
    `#!lua name=walk\nredis.register_function('walk', function() ${WRITABLE} end)`,
  )
  expect(await ask('FCALL', 'walk', 0)).toBe('*2\n:1\n*0')
  await ask('EVAL', 'setmetatable(KEYS, {__index = {7}}) ARGV.x = 7', 0)
  expect(await ask('EVAL', 'return {type(KEYS[1]), type(ARGV.x)}', 0)).toBe('*2\n$nil\n$nil')
})

test('CVE-2026-125939, CVE-2026-125943, CVE-2026-136155: the debugger obeys ACL and shows any value', async () => {
  await ask('ACL', 'SETUSER', 'debugs', 'on', 'nopass', '+@all', '~mine')
  const debugging = await server.connect()
  const replies = await debugging.pipeline([
    ['AUTH', 'debugs', 'any'],
    ['SCRIPT', 'DEBUG', 'YES'],
    ['EVAL', 'return 1', 0],
    ['redis', 'get', 'other'],
    ['redis', 'script', 'flush'],
    ['maxlen', 0],
    ['eval', 'local t = {} for i = 1, 99 do t[i] = t end return t'],
    ['redis', ...new Array(5000).fill('echo')],
  ])
  expect(replies.slice(3).map(reply => show(reply).slice(0, 300))).toEqual([
    expect.stringContaining('ACL failure in script'),
    expect.stringContaining('not allowed from script'),
    expect.stringContaining('unlimited'),
    expect.stringContaining('max recursion level'),
    expect.stringContaining('Wrong number of args'),
  ])
  debugging.close()
})

test('CVE-2026-125941: a first line of more than 1 MiB is not split into words', async () => {
  const code = `#!lua name=long${' '.repeat(2 ** 20)}\nredis.register_function('long', function() end)`
  expect(await ask('FUNCTION', 'LOAD', code)).toBe('-ERR Invalid library metadata')
  expect(await ask('FUNCTION', 'RESTORE', dumpOf(245, string(code)))).toBe('-ERR Invalid library metadata')
  expect(await ask('EVAL', `#!lua flags=${','.repeat(2 ** 20)}\n`, 0)).toBe('-ERR Invalid script shebang')
})

test.each(['FUNCTION FLUSH', 'FUNCTION DELETE run', 'SCRIPT FLUSH', 'DEBUG RELOAD', 'REPLICAOF NO ONE'])(
  'CVE-2026-125947: a function cannot call %s, which may replace it',
  async line => {
    const code =
      "#!lua name=run\nredis.register_function('run', function(_, a) return redis.call(unpack(a)) end)"
    await ask('FUNCTION', 'LOAD', 'REPLACE', code)
    expect(await ask('FCALL', 'run', 0, ...line.split(' '))).toMatch(/not allowed from script/)
  },
)

test('an error names only the beginning of a long chunk name', async () => {
  const reply = await ask('EVAL', "loadstring('error({err = 1})', ('n'):rep(1e6))()", 0)
  expect(reply).toMatch(/, on n{512}:1\.$/)
})

test('CVE-2026-23631: a replica loads a full sync after the function that it runs', async () => {
  const replica = await startHoldfast({ args: ['--busy-reply-threshold', '5', '--replica-read-only', 'no'] })
  const [caller, other] = [await replica.connect({ patienceMs: 60_000 }), await replica.connect()]
  const body = "while redis.call('exists', 'synced') == 0 do end"
  await ask('SET', 'synced', 1)
  await caller.pipeline([
    ['FUNCTION', 'LOAD', `#!lua name=wait\nredis.register_function('wait', function() ${body} end)`],
    ['REPLICAOF', '127.0.0.1', server.port],
  ])
  await expect.poll(() => ask('INFO', 'replication')).toContain('connected_slaves:1')
  const ended = caller.send('FCALL', 'wait', 0).then(show)
  await expect.poll(async () => show(await other.send('DBSIZE'))).toMatch(/^-BUSY/)
  await ask('CONFIG', 'SET', 'repl-diskless-sync-delay', 0)
  await expect.poll(() => server.output).toContain('RDB transfer terminated with success')
  const killed = show(await other.send('FUNCTION', 'KILL'))
  expect([killed, await ended]).toEqual(['+OK', expect.stringMatching(/Script killed/)])
  await expect.poll(async () => show(await other.send('GET', 'synced'))).toBe('$1')
})
