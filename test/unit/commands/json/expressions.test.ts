// The paths of Redis 8.10: their results, their limits, and what a write with one logs.
import { beforeEach, expect, it, vi } from 'vitest'
import { jsonCommands } from '../../../../server/commands/json/index.ts'
import { AofLoader } from '../../../../server/persistence/aof/aof-loader.ts'
import { openRdb } from '../../../../server/persistence/rdb-start.ts'
import { latin1 } from '../../../../shared/bytes/text.ts'
import { clientState } from '../../../../shared/client/client.ts'
import { encodeRequest } from '../../../../shared/resp/request.ts'
import { ServerRoom } from '../server-room.ts'

const PARCELS = [
  '{"id":1,"kg":4,"to":"Oslo","tags":["cold","glass"]}',
  '{"id":2,"kg":6.0,"to":"Troms\\u00f8","tags":[]}',
  '{"id":3,"kg":-2.5,"tags":["cold"],"paid":false}',
]
const room = new ServerRoom({}, jsonCommands)
beforeEach(() => {
  room.say(`JSON.SET d $ {"p":[${PARCELS}],"rates":[6,10],"van":{"x":7,"y":2}}`)
  room.logged()
})

/** The text of the reply, or the error. */
const get = (...words: string[]): string =>
  room
    .raw(['JSON.GET', 'd', ...words])
    .split('\r\n')
    .at(-2)!

it.each([
  ['@.kg in [4.0, 6, "x"]', '[1,2]'],
  ['@.kg in $.rates', '[2]'],
  ["@.to nin ['Oslo']", '[2,3]'],
  ['@.tags in [["cold"], {}]', '[3]'],
  ['@.tags subsetof ["cold"]', '[2,3]'],
  ['@.tags anyof ["glass", 1]', '[1]'],
  ['@~ noneof ["paid"]', '[1,2]'],
  ['@.to size 6', '[2]'],
  ['@.tags empty false', '[1,3]'],
  ['$.van == {"y":2,"x":7} && $.rates != [6.0,10]', '[1,2,3]'],
  ['@.to != "Oslo"', '[2,3]'],
  ['@.paid < true', '[3]'],
  ['false', '[]'],
  ['@.tags[-3] == "cold"', '[1,3]'],
  ['!!@.paid', '[3]'],
  ['!(@.id % 2 == 0 || @.kg < 0)', '[1]'],
  ['((@.id + 1) * 2 == @.kg)', '[1,2]'],
  ['match(@.to, "s") || search(@.to, "ms")', '[2]'],
  ['@.to.length() != 4', '[2,3]'],
  ['@.tags[?count($.paid) == 1]', '[3]'],
  ['@.kg / 0 || constructor(@) || abs(@.kg, 1)', '[]'],
])('the filter %s finds %s', (filter, ids) => {
  expect(get(`$.p[?${filter}].id`)).toBe(ids)
})

it.each([
  ['$.van.x - $.van.y * 3 - 4', '[-3]'],
  ['van.y / 2', '[1.0]'],
  ['-$.van.x', '[-7]'],
  ['(9007199254740993 + 2)', '[9007199254740995]'],
  ['(9223372036854775807 + 1)', '[9.223372036854776e18]'],
  ['$..kg.sum().append($..kg.min()).append($..kg.max())', '[7.5,-2.5,6.0]'],
  ['avg($.rates) + stddev($.rates)', '[10.0]'],
  ['$..kg.last().floor().abs() * ceiling(1.5)', '[6]'],
  ['$.rates.index(0 - 2)', '[6]'],
  ['concat(first($..to), "\\"", value($.p[2].tags[0]))', '["Oslo\\"cold"]'],
  ['$.van~', '["x","y"]'],
  ['$.rates.append($..id)', '[6,10,[1,2,3]]'],
  ['$.p.sum()', '[]'],
])('the projection %s gives %s', (path, results) => {
  expect(get(path)).toBe(results)
})

it('only GET, MGET and RESP take a projection', () => {
  expect(get('van.x', 'p.length()')).toBe('{"van.x":7,"p.length()":[3]}')
  expect(room.pipeline('JSON.MGET d p.length()', 'JSON.RESP d van~')).toBe('["[3]"] ["x" "y"]')
  for (const request of ['JSON.DEL d van~', 'JSON.SET d $.p.first() 1', 'JSON.TYPE d p.length()'])
    expect(room.say(request)).toMatch(/^-ERR a projection/)
  expect(room.logged()).toEqual([])
})

it('the names of earlier releases mean what they meant', () => {
  room.say('JSON.SET d $ {"a":1,"a+1":5,"-$":{"a":6},"size":7}')
  expect([get('$.a+1'), get('-$.a'), get('size')]).toEqual(['[5]', '6', '7'])
})

it.each([
  ['JSON.NUMINCRBY d $.p[?@.id*2==4].kg 1', 'JSON.SET d $["p"][1]["kg"] 7.0'],
  ['JSON.SET d $.van[?abs(@)>1] 100', 'JSON.SET d $["van"] {"x":100,"y":100}'],
  ['JSON.DEL d $.p[?!@.to].tags[0]', 'JSON.SET d $["p"][2]["tags"] []'],
  ['JSON.DEL d $[?length(@)]', 'JSON.DEL d'],
  ['JSON.ARRINSERT d $[?sum(@)] 0 1', 'JSON.SET d $["rates"] [1,6,10]'],
  ['JSON.CLEAR d $[?@~]', 'JSON.SET d $["van"] {}'],
  ['JSON.MERGE d $[?@~] {"x":null}', 'JSON.SET d $["van"] {"y":2}'],
  ['JSON.MSET e $ 1 d $[?@~].x 0', 'MULTI; JSON.MSET e $ 1; JSON.SET d $["van"]["x"] 0; EXEC'],
  ['JSON.DEL d $[?sum(@)<0]', ''],
  ['JSON.DEL d $.p[?@.id==1]', 'JSON.DEL d $.p[?@.id==1]'],
  ['JSON.DEL d $.p[?@.id!=1]', 'JSON.DEL d $.p[?@.id!=1]'],
  ['JSON.DEL d $.rates[-2]', 'JSON.DEL d $.rates[-2]'],
  ['JSON.DEL d $.rates[-3]', 'JSON.SET d $["rates"] [10]'],
  ['JSON.TOGGLE d $.p[?@.to!=1].paid', 'JSON.SET d $["p"][2]["paid"] true'],
  ['JSON.MERGE d $.p[-4].x 1', `JSON.SET d $["p"][0] ${PARCELS[0]!.slice(0, -1)},"x":1}`],
  ['JSON.MSET d rates [1] d rates[-2] 0', 'MULTI; JSON.MSET d rates [1]; JSON.SET d $["rates"][0] 0; EXEC'],
])('%s is logged so that older replicas can apply it', (request, logged) => {
  room.say(request)
  expect(room.logged().join('; ')).toBe(logged)
})

/** The rules of 0.3.0 leave the third parcel out of the first write, and the first out of the second. */
const DISPUTED = ['JSON.NUMINCRBY d $.p[?@.to!="Oslo"].id 10', 'JSON.NUMINCRBY d $.p[-4,1].id 10']
const [BY_REDIS, BY_OLD_RULES] = ['[11,22,13]', '[1,22,3]']

it("a primary's stream has the rules of Redis", () => {
  const primary = room.connect()
  primary.set(clientState.master)
  for (const request of DISPUTED) room.say(request, primary)
  expect(get('$..id')).toBe(BY_REDIS)
})

/** An empty image with these auxiliary fields, and without a checksum. */
function image(...fields: string[]): string {
  const strings = fields.map(
    (text, at) => `${at % 2 ? '' : '\xfa'}${String.fromCharCode(text.length)}${text}`,
  )
  return `REDIS0011${strings.join('')}\xff${'\0'.repeat(8)}`
}

function ownImage(): string {
  let text = ''
  openRdb(room.server, (chunk, length) => void (text += latin1(chunk, 0, length)), null).eof()
  return text
}

it.each([
  ['an image of Redis', () => image('redis-ver', '8.8.0'), BY_REDIS],
  ['an image of Valkey', () => image('valkey-ver', '9.1.0'), BY_REDIS],
  ['an image of ours', ownImage, BY_REDIS],
  ['commands of ours', () => '#PATHS:redis\r\n', BY_REDIS],
  ['an image of 0.3.0', () => image('redis-ver', '7.2.4'), BY_OLD_RULES],
  ['commands of 0.3.0', () => '', BY_OLD_RULES],
])('a log whose base is %s has the rules of its writer', (_, base, ids) => {
  const loaded = new ServerRoom({}, jsonCommands)
  const warning = vi.spyOn(loaded.server.logger, 'warning')
  const requests = [`JSON.SET d $ {"p":[${PARCELS}]}`, ...DISPUTED].map(each =>
    encodeRequest(each.split(' ')),
  )
  for (const part of [Buffer.from(base(), 'latin1'), Buffer.concat(requests)]) {
    const loader = new AofLoader(loaded.engine)
    loader.push(part, 0, part.length)
    loader.finish()
  }
  expect(loaded.raw(['JSON.GET', 'd', '$..id'])).toContain(ids)
  const warnings = ids === BY_REDIS ? [] : [[expect.stringContaining('path rules of Holdfast 0.3.0')]]
  expect(warning.mock.calls).toEqual(warnings)
})

it('bounds depth and work, and takes long chains and lists', () => {
  for (const opener of ['(', '!(', '-(', '[', '{"a":', 'abs(', '@.index(', '@[?'])
    expect(get(`$[?${opener.repeat(5000)}]`)).toMatch(/at most 128 filters/)
  expect(get(`(0${'+1'.repeat(20_000)})`)).toBe('[20000]')
  expect(get(`$.van.x${'.abs()'.repeat(10_000)}`)).toBe('[7]')
  expect(get(`$.van[?${'!'.repeat(50_001)}@==7]`)).toBe('[2]')
  const numbers = Array.from({ length: 4000 }, (_, n) => n)
  room.say(`JSON.SET d $ [${numbers}]`)
  expect(get(`count($[?@ in [${numbers}]])`)).toBe('[4000]')
  room.say(`JSON.SET d $ "${'x'.repeat(50_000)}"`)
  expect(get(`$${'.append($)'.repeat(999)}`)).toMatch(/^-ERR the path takes too much work/)
})
