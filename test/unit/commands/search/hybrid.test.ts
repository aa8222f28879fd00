/* FT.HYBRID and FT.PROFILE. */
import { expect, test } from 'vitest'
import { floats, objectOf, parsed, SearchRoom } from './search-room.ts'

const vector = (metric: string) => `VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC ${metric}`
/** By `tea` the order is c, b, e; by their distance from 1 it is a, b, c, d. */
const filled = (): SearchRoom =>
  new SearchRoom().load(
    `FT.CREATE i SCHEMA t TEXT g TAG v ${vector('L2')} v AS ip ${vector('IP')} v AS cos ${vector('COSINE')}`,
    ['HSET a t milk g x v', floats(1)],
    ['HSET b t tea,tea g y v', floats(2)],
    ['HSET c t tea,tea,tea g x v', floats(3)],
    ['HSET d t salt g y v', floats(-2)],
    'HSET e t tea g x',
  )
const room = filled()
const PARAMS = `PARAMS 2 q ${floats(1)}`
const TEA = 'SEARCH tea SCORER DISMAX'
const KEYS = 'LOAD 1 @__key'

function hybrid(words: string, from = room): string {
  const reply = from.ask(`FT.HYBRID i ${words} ${PARAMS}`)
  if (typeof reply === 'string') return reply
  const { total_results, results } = objectOf(reply)
  return `${total_results}: ${results.map(row => Object.values(objectOf(row)).join('=')).join(' ')}`
}

test.each([
  [KEYS, '5: c b a e d'],
  ['COMBINE RRF 4 CONSTANT 0 WINDOW 2', '3: a=1 b=1 c=1'],
  ['KNN 2 K 1 COMBINE RRF 2 CONSTANT 1 LIMIT 2 5', '4: b=0.333333333333 e=0.25'],
  ['COMBINE LINEAR 4 ALPHA 1 BETA 10', '5: a=10 b=7 c=5 d=1 e=1'],
  ['RANGE 2 RADIUS 1 COMBINE LINEAR 4 ALPHA 1 BETA 10', '4: a=10 b=7 c=3 e=1'],
  [`RANGE 2 RADIUS 99 FILTER @g:{y} COMBINE RRF 2 WINDOW 1 ${KEYS}`, '2: b c'],
  [`FILTER 3 @g:{y} POLICY ADHOC ${KEYS}`, '4: b c d e'],
  [`${KEYS} FILTER @g=='y'`, '2: b=y d=y'],
  ['GROUPBY 1 @g REDUCE COUNT 0 AS n SORTBY 1 @n', '2: y=2 x=3'],
  ['LIMIT 0 0', '5: '],
  ['KNN 2 K 0', '-Invalid K value `0`'],
  ['KNN 4 K 1 K 2', '-Duplicate K argument'],
  ['RANGE 2 EPSILON 1', '-Missing required argument RADIUS'],
  ['COMBINE LINEAR 2 ALPHA 1', '-Missing value for BETA'],
  ['YIELD_SCORE_AS s COMBINE RRF 2 YIELD_SCORE_AS s', '-Property `s` specified more than once'],
  ['EXPLAINSCORE', '-ERR The option EXPLAINSCORE of FT.HYBRID is not supported'],
])('VSIM @v $q %s', (words, expected) => {
  expect(hybrid(`${TEA} VSIM @v $q ${words}`)).toBe(expected)
})

test.each([
  ['ip', '4: c=2 b=1.5 a=1 d=-0.5'],
  ['cos', '4: a=1 b=1 c=1 d=0'],
  ['g', '-Bad arguments for VSIM: `@g` is no VECTOR field'],
])('the score by @%s falls with the distance', (field, expected) => {
  expect(hybrid(`SEARCH none VSIM @${field} $q COMBINE LINEAR 4 ALPHA 0 BETA 1`)).toBe(expected)
})

test('a row has the score of each ranking that it is in', () => {
  const room = filled()
  room.ask('HELLO 3')
  const combine = 'COMBINE LINEAR 8 ALPHA 1 BETA 1 WINDOW 2 YIELD_SCORE_AS sum'
  expect(
    room.ask(`FT.HYBRID i ${TEA} YIELD_SCORE_AS words VSIM @v $q YIELD_SCORE_AS near ${combine} ${PARAMS}`),
  ).toEqual({
    total_results: 3,
    results: [
      { __key: 'c', words: '3', sum: '3' },
      { __key: 'b', words: '2', near: '0.5', sum: '2.5' },
      { __key: 'a', near: '1', sum: '1' },
    ],
    warnings: [],
    execution_time: 0,
  })
})

test('keys that the user may not read take no place in a ranking', () => {
  const room = filled().load('ACL SETUSER few on nopass +@all ~[de]', 'AUTH few x')
  expect(hybrid(`${TEA} VSIM @v $q COMBINE RRF 4 CONSTANT 0 WINDOW 1`, room)).toBe('2: d=1 e=1')
})

test.each(['SEARCH', 'AGGREGATE'])('a profile of %s counts no keys that the user may not read', kind => {
  const room = filled().load('ACL SETUSER few on nopass +@all ~none', 'ACL SETUSER all on nopass +@search ~*')
  const profile = (user: string) => String(room.load(`AUTH ${user} x`).ask(`FT.PROFILE i ${kind} QUERY tea`))
  expect(profile('all')).toMatch(/Estimated number of matches/)
  expect(profile('few')).toMatch(/Results processed/)
  expect(profile('few')).not.toMatch(/number of/i)
})

test.each(['FT.HYBRID i', 'FT.PROFILE i HYBRID QUERY'])(
  '%s runs in slices, and gives its memory back',
  start => {
    const room = filled()
    const { runner, indexes } = room.node.search
    for (let n = 0; n < 200; n++) room.ask(`HSET k${n} t tea v`, floats(n))
    const client = room.connect()
    room.usPerLook = 300
    const words = `${start} ${TEA} VSIM @v $q COMBINE RRF 2 WINDOW 999 ${PARAMS} TIMEOUT`
    expect([room.raw(`${words} 0`.split(' '), client), indexes.held.bytes > 0]).toEqual(['', true])
    while (runner.slice(500)) expect(room.ask('PING')).toBe('PONG')
    room.engine.endTurn()
    expect(parsed(room.heard(client))[1]).toBe(205)
    expect(room.load('MULTI', `${words} 3`).ask('EXEC')).toEqual(['-Timeout limit was reached'])
    expect(indexes.held.bytes).toBe(0)
  },
)

test('a profile has the results, the tests of each clause, and the rows of each stage', () => {
  const room = filled()
  const query = "tea\t-@g:{y} FILTER @__key!='e' SORTBY 1 @g DIALECT 2"
  const [results, [, [shard]]] = room.ask(`FT.PROFILE i AGGREGATE QUERY ${query}`)
  expect(results).toEqual(room.ask(`FT.AGGREGATE i ${query}`))
  expect(objectOf(shard)['Result processors profile'].map(each => `${each[1]} ${each[5]}`)).toEqual([
    'Index 2',
    'Loader 2',
    'Filter 1',
    'Sorter 1',
  ])
  expect(room.ask('FT.PROFILE i AGGREGATE QUERY * WITHCURSOR')).toBe('-FT.PROFILE does not support cursor')
  room.ask('HELLO 3')
  const { Results, Profile } = room.ask('FT.PROFILE i SEARCH LIMITED QUERY tea\t-@g:{y}')
  expect(Results).toEqual(room.ask('FT.SEARCH i tea\t-@g:{y}'))
  expect(Profile.Shards[0]['Iterators profile']).toMatchObject({
    Type: 'INTERSECT',
    'Number of reading operations': 3,
    'Child iterators': [
      { Type: 'TEXT', Term: 'tea', 'Estimated number of matches': 3 },
      { Type: 'NOT', 'Child iterator': { Type: 'TAG', Term: 'y', 'Number of reading operations': 3 } },
    ],
  })
  expect(room.ask(`FT.PROFILE i HYBRID QUERY ${TEA} VSIM @v $q ${PARAMS}`)).toMatchObject({
    total_results: 5,
    Profile: { Shards: [{ SEARCH: {}, VSIM: { 'Iterators profile': { Type: 'VECTOR' } } }] },
  })
})

test('WITHCURSOR gives a cursor for each ranking', () => {
  const own = filled()
  const request = `${TEA} VSIM @v $q KNN 2 K 3 WITHCURSOR COUNT 2 MAXIDLE 50 ${PARAMS}`
  const open = () => objectOf(own.ask(`FT.HYBRID i ${request}`))
  const read = (id: number): string => {
    const reply = own.ask(`FT.CURSOR READ i ${id}`)
    return typeof reply === 'string' ? reply : `${reply[0].slice(1).flat().join(' ')}, ${reply[1] === id}`
  }
  const { SEARCH, VSIM, warnings } = open()
  expect(warnings).toEqual([])
  expect([SEARCH, VSIM, SEARCH, VSIM].map(read)).toEqual([
    '__key c __score 3 __key b __score 2, true',
    '__key a __score 1 __key b __score 0.5, true',
    '__key e __score 1, false',
    '__key c __score 0.2, false',
  ])
  const unread = open()
  own.pass(51)
  expect(read(unread.VSIM)).toMatch(/^-Cursor not found/)
  expect(own.ask('FT.CURSOR GC i 0')).toBe(2)
  expect(own.ask(`FT.PROFILE i HYBRID QUERY ${request}`)).toBe('-FT.PROFILE does not support cursor')
})
