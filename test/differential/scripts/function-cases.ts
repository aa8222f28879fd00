/* Valid and invalid requests about functions. The order of a real server's lists is undefined. */

function library(name: string, ...code: string[]): string {
  return `#!lua name=${name}\n${code.join('\n')}`
}

function registered(name: string, body = 'return 1'): string {
  return `redis.register_function('${name}', function(keys, args) ${body} end)`
}

const load = (...code: string[]) => ['FUNCTION', 'LOAD', ...code]
const wrong = (code: string) => load(library('wrong', code))

const echo = registered('echo', 'return {keys, args}')
const store = registered('store', 'return redis.call("set", keys[1], args[1])')

/** Functions that fail, or that read their environment. */
const bodies = [
  'error("boom")',
  'return redis.call("nope")',
  'local x = nil; return x.y',
  'foo = 1',
  'return foo',
  'return redis.error_reply("MY err")',
  'error({err="MINE x"})',
  'return redis.call("lpush", "k", 1)',
  'return redis.register_function("x", function() end)',
  'return KEYS',
  'redis.call = 1',
  'return {type(redis.setresp), type(redis.set_repl), type(redis.acl_check_cmd)}',
  'return redis.breakpoint',
  'local seen = {} for k, v in pairs(_G) do seen[k] = type(v) end return {seen.redis, seen.pairs, seen._G}',
  'return {rawget(_G, "redis") == redis, _G._G == _G, type(getmetatable(_G).__index)}',
  '_G.foo = 1',
  'return _G.foo',
]

export const functionCases: (string | number)[][] = [
  load(library('lib', echo, store)),
  load(library('lib', echo)),
  load(library('other', registered('echo'))),
  load('REPLACE', library('lib', echo, store)),
  load('replace', 'replace', library('lib', store, echo)),
  load('x', library('lib', echo)),
  load(),
  ...['', '#!lua', '#!lua\n', '#!lua name=\n', '#!lua name=a-b\n', '#! name=a\n', '#!js name=a\n'].map(code =>
    load(code),
  ),
  load('#!lua name=a b=1\n'),
  load('#!lua name=a name=b\n'),
  load('#!lua name="a\n'),
  load(`#!LUA NAME="quoted"\n${registered('quoted')}`),
  ['FCALL', 'QUOTED', 0],
  ['FUNCTION', 'DELETE', 'QUOTED'],
  ['FUNCTION', 'DELETE', 'quoted'],
  ...[
    '',
    'x x',
    'error("x")',
    'error({err="boo"})',
    'return redis.call("ping")',
    'local x = math.random()',
    'foo = 1',
    'local t = foo',
    'redis.foo = 1',
    'redis.setresp(3)',
    'redis.register_function()',
    'redis.register_function("x")',
    'redis.register_function("x", 5)',
    'redis.register_function({}, 5)',
    'redis.register_function(1, 2, 3)',
    'redis.register_function{function_name="x"}',
    'redis.register_function{callback=function() end}',
    'redis.register_function{function_name={}, callback=function() end}',
    'redis.register_function{function_name="x", callback=5}',
    'redis.register_function{function_name="x", callback=function() end, foo=5}',
    'redis.register_function{function_name="x", callback=function() end, flags=5}',
    'redis.register_function{function_name="x", callback=function() end, flags={5}}',
    'redis.register_function{function_name="x", callback=function() end, flags={"foo"}}',
    'redis.register_function{function_name="x", callback=function() end, description={}}',
    'redis.register_function{"x", callback=function() end}',
    `${registered('twice')} ${registered('twice')}`,
  ].map(wrong),
  load(
    library(
      'reads',
      'redis.register_function{function_name="read", description="reads a key", flags={"no-writes"},',
      '  callback=function(keys) return redis.call("get", keys[1]) end}',
    ),
  ),
  load(library('counts', 'local n = 0', registered('count', 'n = n + 1 return n'))),
  ['FCALL', 'count', 0],
  ['FCALL_RO', 'count', 0],
  ['FCALL', 'count', 0],
  ['FCALL', 'echo', 2, 'a', 'b', 'c'],
  ['FCALL', 'ECHO', 1, 'a', 'b', 'c'],
  ['FCALL', 'store', 1, 'k', 'v'],
  ['FCALL_RO', 'store', 1, 'k', 'v'],
  ['FCALL_RO', 'read', 1, 'k'],
  ['FCALL', 'nope', 0],
  ['FCALL', 'nope', 'x'],
  ['FCALL', 'echo', 'x'],
  ['FCALL', 'echo', -1],
  ['FCALL', 'echo', 5],
  ['FCALL', 'echo'],
  ['FUNCTION', 'LIST', 'LIBRARYNAME', 'rea?s', 'WITHCODE'],
  ['FUNCTION', 'LIST', 'LIBRARYNAME'],
  ['FUNCTION', 'LIST', 'LIBRARYNAME', 'x', 'LIBRARYNAME', 'y'],
  ['FUNCTION', 'LIST', 'foo'],
  ['FUNCTION', 'STATS'],
  ['FUNCTION', 'KILL'],
  ['FUNCTION', 'FOO'],
  ['FUNCTION', 'DELETE'],
  ['FUNCTION', 'DELETE', 'nope'],
  ['FUNCTION', 'RESTORE'],
  ['FUNCTION', 'RESTORE', 'x'],
  ['FUNCTION', 'RESTORE', 'x', 'FOO'],
  ['FUNCTION', 'RESTORE', 'x', 'FLUSH', 'y'],
  ['FUNCTION', 'FLUSH', 'x'],
  ['FUNCTION', 'FLUSH', 'SYNC', 'x'],
  load(library('bodies', ...bodies.map((body, i) => registered(`body${i}`, body)))),
  ...bodies.map((_, i) => ['FCALL', `body${i}`, 0]),
  ['FUNCTION', 'FLUSH', 'ASYNC'],
  ['FUNCTION', 'LIST'],
  ['FUNCTION', 'STATS'],
]
