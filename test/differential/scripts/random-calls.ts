/* Random calls of the libraries, with usual, odd and damaged input, and damaged programs for the parser. */
import { type Choices, quote, SHOW } from './choices.ts'
import { randomProgram } from './random-programs.ts'

const NUMBERS =
  `0 1 2 3 -1 -2 7 10 16 36 37 255 256 0.5 -1.5 2.5 0.1 1/3 1e-5 123456.789 1e14 1e15 123456789012345 2^31
  -2^31 2^32+2 2^53 2^63 -2^63 2^64 1e300 5e-324 1/0 -1/0`.split(/\s+/)
const STRINGS = [
  '',
  'a',
  'abc',
  'Hello, World',
  '10',
  ' 0x1F ',
  '1e2',
  '1e',
  '-.5',
  '0x.8p1',
  'inf',
  'a\0b',
  '5\0',
  '\xe9\xff',
  'z z',
  '%',
  'x'.repeat(120),
]
const OTHERS = [
  'nil',
  'true',
  'false',
  '{}',
  '{1, 2, 3}',
  "{'b', 'a', 'c'}",
  '{1, nil, 3}',
  '{a = 1}',
  '{3, 1, "x"}',
  'type',
  'cjson.null',
]

/** Functions whose results are exact; the last digit of others, like `math.sin`, depends on the C library. */
const FUNCTIONS = Object.entries({
  '': 'assert error getmetatable ipairs next pairs pcall rawequal rawget rawset select setmetatable tonumber tostring type unpack xpcall loadstring',
  'string.': 'byte char find format gsub len lower match reverse sub upper',
  'table.': 'concat foreach foreachi getn maxn remove setn sort',
  'math.': 'abs ceil deg floor fmod frexp ldexp max min modf rad sqrt random',
  'bit.': 'tobit bnot band bor bxor lshift rshift arshift rol ror bswap tohex',
  'coroutine.': 'create resume status wrap running',
  'cjson.': 'encode decode',
  'cmsgpack.': 'pack unpack unpack_one unpack_limit',
  'struct.': 'pack unpack size',
  'redis.': 'sha1hex status_reply',
}).flatMap(([library, names]) => names.split(' ').map(name => library + name))

function argument(c: Choices): string {
  return c.pick([() => c.pick(NUMBERS), () => quote(c.pick(STRINGS)), () => c.pick(OTHERS)])()
}

function shown(expression: string): string {
  return `${SHOW} math.randomseed(1) return show(pcall(function() return ${expression} end))`
}

function joined(c: Choices, most: number, parts: readonly string[]): string {
  return c.some(0, most, () => c.pick(parts)).join('')
}

/** Removes, repeats or replaces a few parts of a text. */
function damaged(c: Choices, text: string, parts: readonly string[]): string {
  let result = text
  for (let left = c.below(3); left > 0; left--) {
    const at = c.below(result.length + 1)
    result = result.slice(0, at) + c.pick(['', c.pick(parts)]) + result.slice(at + c.pick([0, 1, 2, 1000]))
  }
  return result
}

function anyCall(c: Choices): string {
  return shown(`${c.pick(FUNCTIONS)}(${c.some(0, 4, () => argument(c))})`)
}

const PATTERN =
  `a b c . %a %d %s %w %A %p %z %% %. [ab] [^a] [a-c] [%d_] []] [^]] [a-] [%a-z] ( ) () ( ) * + - ? * + ^ $ %b()
  %bab %f[%w] %f[^a] %1 %2 %0 [ ] % %f %b`.split(/\s+/)

function patternCall(c: Choices): string {
  const text = quote(joined(c, 14, [...'aaabbc 1_()]-.^A\0\xe9']))
  const pattern = quote(joined(c, 6, PATTERN))
  const by = c.pick([
    "'x'",
    "'%0%1'",
    "'%2'",
    "'%%%'",
    '{a = 1, b = true, c = false}',
    'show',
    'function() end',
    '5',
  ])
  return shown(
    c.pick([
      `string.find(${text}, ${pattern}, ${c.below(9) - 3}, ${c.below(8) === 0})`,
      `(${text}):match(${pattern})`,
      `(${text}):gsub(${pattern}, ${by}${c.pick(['', ', 2'])})`,
      `(function() local r = {} for a, b in (${text}):gmatch(${pattern}) do r[#r + 1] = show(a, b) end return r end)()`,
    ]),
  )
}

function formatCall(c: Choices): string {
  const options =
    joined(c, 2, [...'-+ #0']) +
    c.pick(['', '', '5', '20', '100']) +
    c.pick(['', '', '.', '.0', '.2', '.14', '.30'])
  const letter = c.pick([...'dioxXueEfffgggGcsqy'])
  const number = c.pick([
    c.pick(NUMBERS),
    `${c.below(2000) - 1000} / ${c.pick([8, 10, 1000, 7])} * 10^${c.below(20)}`,
  ])
  const value = c.below(6) === 0 ? argument(c) : number
  // With `#`, the C library drops the zeros of `%g` when rounding adds a digit.
  return shown(
    `('<%${/g/i.test(letter) ? options.replaceAll('#', '') : options}${letter}>'):format(${value}), tostring(${number})`,
  )
}

function data(c: Choices, depth: number): string {
  if (depth === 0 || c.below(3) === 0) return argument(c)
  const key = () => c.pick(['', '', `k${c.below(30)} = `, `[${c.below(14)}] = `])
  const fixed = c.pick([null, '', 'named'])
  const entry = () => (fixed === null ? key() : fixed && `k${c.below(30)} = `) + data(c, depth - 1)
  return `{${c.some(0, c.pick([3, 20]), entry)}}`
}

const JSON_PARTS = [...'{}[]:,"\\ -+.e0x\0', 'null', 'nan', 'Inf', '\\u', '\\ud800', 'tru']

function json(c: Choices, depth: number): string {
  const string = () =>
    `"${joined(c, 4, ['a', 'b', 'key', '\\n', '\\/', '\\u00e9', '\\u0000', '\\uD83D\\ude00', '\xff', 'long'.repeat(9)])}"`
  if (depth === 0 || c.below(4) === 0)
    return c.pick([string(), 'true', 'null', '-0.5e2', '12', '1.25', '12345678901234567890'])
  if (c.below(2) === 0) return `[${c.some(0, 5, () => json(c, depth - 1))}]`
  return `{${c.some(0, 6, () => `${string()}: ${json(c, depth - 1)}`)}}`
}

function jsonCall(c: Choices): string {
  return shown(
    c.below(3) === 0
      ? `cjson.encode(${data(c, 2)})`
      : `cjson.decode(${quote(damaged(c, json(c, 3), JSON_PARTS))})`,
  )
}

function msgpackCall(c: Choices): string {
  if (c.below(2) === 0)
    return shown(`cmsgpack.pack(${data(c, 2)}), cmsgpack.unpack(cmsgpack.pack(${data(c, 2)}))`)
  // No map, whose keys could be tables; and small counts.
  const byte = () =>
    c.pick([0, 0, 1, 2, 0x7f, 0x90 + c.below(4), 0xa0 + c.below(4), 0xc0 + c.below(30), 0xff])
  const bytes = quote(c.pick(['', '\x81', '\xde\0\x01']) + String.fromCharCode(...c.some(0, 14, byte)))
  return shown(
    c.pick([`cmsgpack.unpack(${bytes})`, `cmsgpack.unpack_limit(${bytes}, ${c.below(3)}, ${c.below(4)})`]),
  )
}

function structCall(c: Choices): string {
  const format = quote(
    joined(c, 5, 'b B h H l L T i I i1 i3 I5 i7 i8 I9 i12 f d x c c0 c2 s < > ! !2 !4 z'.split(' ')),
  )
  const values = c.some(5, 5, () => (c.below(9) === 0 ? argument(c) : c.pick(NUMBERS)))
  const bytes = quote(joined(c, 40, [...'\0\x01\x02a\x7f\x80\xfe']))
  return shown(
    c.pick([
      `struct.pack(${format}, ${values})`,
      `struct.unpack(${format}, ${bytes}, ${1 + c.below(3)})`,
      `struct.size(${format})`,
    ]),
  )
}

function sortCall(c: Choices): string {
  const list = c.some(0, 40, i => `{${c.below(6)}, ${i}}`)
  const order = c.pick(['a[1] < b[1]', 'a[1] > b[1]', 'a[1] <= b[1]', 'a[2] % 3 == 0'])
  return shown(
    `(function(t) return pcall(table.sort, t, function(a, b) return ${order} end), t end)({${list}})`,
  )
}

const SOURCE_PARTS = [
  ...'()[]{}=,;.:\'"\\\n\r#~<-0\0\x01\xff',
  ...' end | do |[[|]]|[=[|--|--[[|...|1e|0x|\\300| break | return | function '.split('|'),
]

function parserCall(c: Choices): string {
  const program = randomProgram(c)
  const source = damaged(c, program.slice(program.indexOf('note( pcall')), SOURCE_PARTS)
  const name = c.pick(['', ", '=name'", `, '@${'path/'.repeat(20)}'`])
  return shown(`loadstring(${quote(source)}${name})`)
}

export const randomCalls = {
  'any function': anyCall,
  patterns: patternCall,
  formats: formatCall,
  cjson: jsonCall,
  cmsgpack: msgpackCall,
  struct: structCall,
  sorting: sortCall,
  'the parser': parserCall,
}
