/* Small requests and documents that would otherwise take much of the JavaScript heap, or much time. */

import { expect, test, vi } from 'vitest'
import { EVERY_DOCUMENT } from '../../../../server/search/query/candidates.ts'
import { Filter } from '../../../../server/search/query/clause.ts'
import { And } from '../../../../server/search/query/operators.ts'
import { SearchRoom } from './search-room.ts'

const MIB = 2 ** 20
const FULL = '-ERR Running queries and open cursors hold more than 512 MiB'

function many(count: number, text: (n: number) => string): string[] {
  return Array.from({ length: count }, (_, n) => text(n))
}

function tagged(): SearchRoom {
  const room = new SearchRoom({ 'search-min-prefix': '1', 'search-max-prefix-expansions': '200000' })
  room.load('FT.CREATE i SCHEMA t TAG n NUMERIC')
  return room.load(...many(2000, n => `HSET ${n} t a${n} n ${n}`))
}

test.each([
  'FT.SEARCH i @t:{a*} LIMIT 0 0',
  'FT.SEARCH i * NOCONTENT LIMIT 0 2000',
  'FT.SEARCH i * LIMIT 0 400',
  'FT.AGGREGATE i @t:{a*} LIMIT 0 0',
  'FT.TAGVALS i t',
])('%s counts towards the memory of all queries, and gives it back', request => {
  const room = tagged().load(request)
  const { held } = room.node.search.indexes
  expect(held.bytes).toBe(0)
  held.bytes = 512 * MIB
  expect([room.ask(request), held.bytes]).toEqual([FULL, 512 * MIB])
  expect(room.find('@t:{a7}')).toBe('7')
})

test.each([
  ['terms', ['@t:{a*}']],
  ['parameters', ['*', 'PARAMS', '2', 'p', 'x'.repeat(MIB)]],
  ['expressions', ['*', 'FILTER', many(500, () => '@n+1').join('+'), 'FILTER', `1${' '.repeat(4000)}`]],
])('a cursor counts its %s', (_, words) => {
  const room = tagged()
  const { held } = room.node.search.indexes
  const [, cursor] = room.ask('FT.AGGREGATE i', ...words, 'WITHCURSOR', 'COUNT', '1')
  expect(held.bytes).toBeGreaterThan(MIB / 2)
  room.load(`FT.CURSOR DEL i ${cursor}`)
  expect(held.bytes).toBe(0)
})

test('the names of properties count for each row of a reply', () => {
  const room = tagged()
  for (const more of [[], ['WITHCURSOR']])
    expect(room.ask('FT.AGGREGATE i * APPLY 1 AS', 'x'.repeat(MIB), ...more)).toMatch(
      /needs more than 256 MiB/,
    )
  expect(room.node.search.indexes.held.bytes).toBe(0)
})

test('each use of a parameter counts', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA t TAG')
  const find = (uses: number) =>
    room.find(`@t:{${many(uses, () => '$p').join('|')}}`, 'PARAMS', '2', 'p', 'A'.repeat(MIB))
  expect([find(16), find(17)]).toEqual(['', '-ERR Parameters may put at most 16777216 bytes into a query'])
})

test('a request of too many bytes is refused', () => {
  const room = new SearchRoom()
  expect(room.ask('FT.CREATE i STOPWORDS 1', 'x'.repeat(32 * MIB))).toBe(
    '-ERR A request may have at most 33554432 bytes',
  )
})

test('a long number that ends in a letter is a syntax error', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA n NUMERIC')
  expect(room.find(`@n:[${'1'.repeat(MIB - 8)}x]`)).toMatch(/^-Syntax error at offset 4/)
})

test('vectors count towards the indexed bytes of a document', () => {
  const fields = many(17, n => `v AS v${n} VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2`)
  const room = new SearchRoom().load(`FT.CREATE i SCHEMA ${fields.join(' ')}`, ['HSET a v', 'x'.repeat(MIB)])
  expect(room.info()['Index Errors']).toContain('The indexed values have more than 16777216 bytes')
})

test('all long tags are found, although a step reads only some', () => {
  const tags = many(5, n => String(n).repeat(40_000))
  const room = new SearchRoom().load(
    'FT.CREATE i SCHEMA t TAG',
    ...tags.map((tag, n) => [`HSET ${n} t`, tag]),
  )
  expect([room.ask('FT.TAGVALS i t'), room.find('@t:{*44}')]).toEqual([tags, '4'])
})

test('nested groups with a slop ask a word for its positions once', () => {
  const word = new Filter(EVERY_DOCUMENT, () => true)
  const positions = vi.spyOn(word, 'positions').mockReturnValue([1])
  const group = (part: Filter | And) => new And([part], { is: 'and', parts: [], slop: 1, isInOrder: false })
  expect(group(group(group(word))).test(null as never)).toBe(true)
  expect(positions).toHaveBeenCalledTimes(1)
})

test('a condition of too many bytes is refused', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA t TAG', 'HSET a t x')
  const condition = `@t=="${'x'.repeat(20 * MIB)}"`
  const refusal = '-ERR A condition may have at most 131072 bytes'
  expect(room.ask('FT.CREATE j FILTER', condition, 'SCHEMA', 't', 'TAG')).toBe(refusal)
  expect(room.ask('FT.ADD i a 1 REPLACE IF', condition, 'FIELDS')).toBe(refusal)
})

test('a condition counts a value under each of its names', () => {
  const fields = many(300, n => `t AS t${n} TAG NOINDEX`).join(' ')
  const room = new SearchRoom().load(`FT.CREATE i SCHEMA ${fields}`, ['HSET a t', 'x'.repeat(MIB)])
  const condition = many(300, n => `@t${n}`).join('&&')
  expect(room.ask(`FT.ADD i a 1 REPLACE IF ${condition} FIELDS`)).toMatch(/more than 268435456 bytes/)
})
