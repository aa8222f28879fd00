/* What a confined user may still do with its own indexes and libraries; confinement.test.ts has the opposite. */
import { expect, test } from 'vitest'
import { ServerRoom } from '../commands/server-room.ts'

function roomWith(rules: string, ...lines: string[]) {
  const room = new ServerRoom({}, null)
  for (const line of [`ACL SETUSER shop on nopass +@all ${rules}`, ...lines])
    expect(room.say(line)).not.toMatch(/^-/)
  const shop = room.connect()
  room.say('AUTH shop any', shop)
  return { room, shop, say: (line: string) => room.say(line, shop) }
}

test.each([
  ['~shop:*', 'shop:', 'query create change'],
  ['~shop:*', 'shop:item:', 'query create change'],
  ['~s[gh]op:*', 'shop:', 'query create change'],
  ['(%R~shop:* +@all) %W~shop:*', 'shop:', 'query create change'],
  ['%R~shop:*', 'shop:', 'query create'],
  ['~shop:*', 'shop', 'query'],
  ['~shop:*', "''", 'query'],
  ['~shop:1', 'shop:', 'query'],
  ['~shop:*:x', 'shop:', 'query'],
  ['~shop:\\*', 'shop:*', 'query'],
  ['~shop:*', 'billing:', ''],
  ['~shop', 'shop:', ''],
  ['%W~shop:*', 'shop:', ''],
])('a user with %s and an index of the prefix %s: %s', (rules, prefix, rights) => {
  const { say } = roomWith(rules, `FT.CREATE i PREFIX 1 ${prefix} SCHEMA t TAG`)
  const requests = {
    query: 'FT.SEARCH i *',
    create: `FT.CREATE k PREFIX 1 ${prefix} SCHEMA t TAG`,
    change: 'FT.ALIASADD alias i',
  }
  const allowed = Object.entries(requests).filter(([, line]) => !say(line).startsWith('-NOPERM'))
  expect(allowed.map(([right]) => right).join(' ')).toBe(rights)
})

test('a library belongs to the confined user that has loaded it, until an administrator does', () => {
  const { room, shop, say } = roomWith('~shop:*')
  const code = (result: number) =>
    `#!lua name=lib\nredis.register_function('f', function() return ${result} end)`
  const load = (result: number, client = shop) =>
    room.raw(['FUNCTION', 'LOAD', 'REPLACE', code(result)], client)
  const loaded = '$3\r\nlib\r\n'
  expect([load(1), load(2), say('FUNCTION DELETE lib'), load(3)]).toEqual([loaded, loaded, '+OK', loaded])
  const dump = (): string => room.raw(['FUNCTION', 'DUMP']).replace(/^\$\d+\r\n|\r\n$/g, '')
  expect([room.raw(['FUNCTION', 'RESTORE', dump(), 'FLUSH']), load(2), load(3)]).toEqual([
    '+OK\r\n',
    loaded,
    loaded,
  ])
  expect([load(3, room.connect()), load(3)]).toEqual([loaded, loaded])
  const payload = dump()
  expect([load(4), say('FUNCTION FLUSH')]).toEqual(
    Array(2).fill(expect.stringMatching(/^-NOPERM .* rule ~lib\s*$/)),
  )
  load(5, room.connect())
  expect(room.raw(['FUNCTION', 'RESTORE', payload, 'REPLACE'], shop)).toMatch(/^-NOPERM/)
  room.say('ACL SETUSER shop ~lib')
  expect([load(6), say('FCALL f 0')]).toEqual([loaded, ':6'])
})

test.each([
  ['~shop:*', false],
  ['~lib', false],
  ['~lib ~f', false],
  ['~f ~g', false],
  ['~lib ~f ~g', true],
])('others can call the functions that a user with %s has loaded: %s', (rules, isShared) => {
  const { room, shop, say } = roomWith(rules)
  const functions = ['f', 'g'].map(name => `redis.register_function('${name}', function() return 1 end)`)
  room.raw(['FUNCTION', 'LOAD', ['#!lua name=lib', ...functions].join('\n')], shop)
  expect(say('FCALL f 0')).toBe(':1')
  expect(room.say('FCALL f 0')).toMatch(isShared ? ':1' : /^-NOPERM .* belongs to another user/)
})

const CODE = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"
const lastBulk = (reply: string): string => /.*\$\d+\r\n(.*)\r\n$/s.exec(reply)![1]!

test.each([
  [['DUMP'], 'RESTORE'],
  [['LIST', 'WITHCODE'], 'LOAD'],
])('a library keeps its owner when an administrator copies it by %s and %s', (reading, writing) => {
  const [from, to] = [roomWith('~shop:*'), roomWith('~shop:*')]
  from.room.raw(['FUNCTION', 'LOAD', CODE], from.shop)
  to.room.raw(['FUNCTION', writing, lastBulk(from.room.raw(['FUNCTION', ...reading]))])
  expect([to.say('FCALL f 0'), to.room.say('FCALL f 0')]).toEqual([':1', expect.stringMatching(/^-NOPERM/)])
  expect(lastBulk(to.room.raw(['FUNCTION', 'LIST', 'WITHCODE'], to.shop))).toBe(CODE)
})

test("a confined user does not see another's library", () => {
  const { room, shop } = roomWith('~shop:*', 'ACL SETUSER other on nopass +@all ~other:*')
  const other = room.connect()
  room.say('AUTH other any', other)
  room.raw(['FUNCTION', 'LOAD', CODE], shop)
  for (const line of ['FUNCTION DUMP', 'FUNCTION LIST WITHCODE'])
    expect([shop, other].map(each => room.raw(line.split(' '), each).includes('lua'))).toEqual([true, false])
})

test('a confined user cannot give its library to another', () => {
  const { room, shop } = roomWith('~shop:* ~lib')
  room.raw(['FUNCTION', 'LOAD', `${CODE}\n-- Holdfast runs this library only for the user default`], shop)
  expect(room.say('FCALL f 0')).toMatch(/^-NOPERM/)
})

test("lists have the user's own keys and channels", () => {
  const { room, say } = roomWith('~shop:* %W~drop:* &shop:*', 'MSET shop:1 v drop:1 v billing:1 v')
  room.say('SUBSCRIBE shop:news billing:news', room.connect())
  expect(say('KEYS *').slice(1, -1).split(' ').sort()).toEqual(['"drop:1"', '"shop:1"'])
  expect([say('SCAN 0 MATCH [sb]*'), say('PUBSUB CHANNELS')]).toEqual(['["0" ["shop:1"]]', '["shop:news"]'])
  room.say('DEL drop:1')
  expect([say('RANDOMKEY'), say('DEL shop:1'), say('RANDOMKEY')]).toEqual(['"shop:1"', ':1', '(nil)'])
  room.raw(['MSET', ...Array.from({ length: 10_001 }, (_, n) => [`billing:${n}`, 'v']).flat()])
  expect(say('RANDOMKEY')).toMatch(/^-NOPERM/)
})

test('PFMERGE without a source has its key', () => {
  const { say } = roomWith('~shop:*')
  expect(['COMMAND GETKEYS PFMERGE k', 'PFMERGE shop:k', 'PFMERGE billing:k'].map(say)).toEqual([
    '["k"]',
    '+OK',
    '-NOPERM No permissions to access a key',
  ])
})

test("tracking sends nothing to another user's connection", () => {
  const { room, say } = roomWith('~shop:*')
  const [foreign, own] = [room.connect(), room.connect()]
  room.say('AUTH shop any', own)
  expect([foreign, own].map(({ id }) => say(`CLIENT TRACKING ON REDIRECT ${id}`))).toEqual([
    expect.stringMatching(/^-NOPERM/),
    '+OK',
  ])
})

test("FUNCTION STATS does not show the arguments of another user's call", () => {
  const { room, say } = roomWith('~shop:*', 'CONFIG SET busy-reply-threshold 1')
  room.usPerLook = 1000
  room.raw([
    'FUNCTION',
    'LOAD',
    "#!lua name=lib\nredis.register_function('f', function() while true do end end)",
  ])
  room.say('FCALL f 1 billing:1 secret')
  expect(say('FUNCTION STATS')).toContain('"command" ["FCALL" "f"]')
  expect(room.say('FUNCTION STATS', room.connect())).toContain('"secret"')
})
