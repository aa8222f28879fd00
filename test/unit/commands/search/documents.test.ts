/* Which keys are documents, what they say about themselves, and the old commands that write them. */
import { expect, test } from 'vitest'
import { objectOf, SearchRoom } from './search-room.ts'

test('a key enters and leaves an index with its FILTER', () => {
  const room = new SearchRoom().load(
    'HSET a stock 5',
    'HSET b stock 0',
    'HSET c stock none',
    'HSET old stock 1',
    'FT.CREATE i FILTER @stock>0&&@__key!="old" SCHEMA t TEXT',
  )
  expect(room.found('*')).toBe('a')
  expect(room.load('HINCRBY a stock -5', 'HSET b stock 2').found('*')).toBe('b')
  expect(room.load('FT.DROPINDEX i DD').ask('KEYS *').sort()).toEqual(['a', 'c', 'old'])
  expect(room.ask('FT.CREATE i FILTER @a> SCHEMA t TEXT')).toMatch(/^-Syntax error/)
})

test('a FILTER of JSON compares the numbers of its schema as numbers', () => {
  const room = new SearchRoom().load(
    'FT.CREATE i ON JSON FILTER @x<@y SCHEMA $.x AS x NUMERIC $.y AS y NUMERIC',
    'JSON.SET a $ {"x":9,"y":10}',
    'JSON.SET b $ {"x":10,"y":9}',
    'JSON.SET c $ {"y":1}',
  )
  expect(room.found('*')).toBe('a')
})

test('FT.ADD writes a hash, and replaces one only if it is told to', () => {
  const room = new SearchRoom().load(
    'FT.CREATE i SCHEMA t TEXT n NUMERIC',
    'FT.ADD i a 0.5 FIELDS t x n 1',
    'FT.ADD i b 1 FIELDS t x',
  )
  expect(room.find('x')).toBe('b a')
  expect(room.ask('FT.ADD i a 1 FIELDS t y')).toBe('-Document already exists')
  expect(room.ask('FT.ADD i a 1 REPLACE FIELDS t')).toMatch(/pairs/)
  expect(room.ask('FT.ADD i a 1 REPLACE IF @n>1 FIELDS t y')).toBe('NOADD')
  room.load('FT.ADD i a 1 REPLACE PARTIAL IF @n==1 FIELDS t y', 'FT.ADD i b 1 REPLACE FIELDS n 2')
  expect(room.ask('FT.MGET i a b c')).toEqual([['t', 'y', 'n', '1'], ['n', '2'], null])
  expect([room.ask('FT.DEL i a'), room.ask('FT.DEL i a'), room.ask('FT.GET i a')]).toEqual([1, 0, null])
})

test('`__score` is an ordinary field until FT.ADD has written one', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA t TEXT', 'HSET a t x __score 0.5')
  const search = (word: string) => room.ask(`FT.SEARCH i ${word} WITHSCORES SCORER DOCSCORE`)
  expect(search('x')).toEqual([1, 'a', '1', ['t', 'x', '__score', '0.5']])
  room.load('FT.ADD i b 0.25 FIELDS t y')
  expect(search('y')).toEqual([1, 'b', '0.25', ['t', 'y']])
})

test('in a FILTER, a missing field fails only its comparison', () => {
  const room = new SearchRoom().load(
    'FT.CREATE i FILTER @x!=1||@y==1 SCHEMA t TEXT',
    'HSET a y 1',
    'HSET b y 2',
  )
  expect(room.found('*')).toBe('a')
})

test('FT.INFO names the field that has kept a key out', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA m NUMERIC n NUMERIC', 'HSET a m 1 n x')
  const errors = room.info()['field statistics'].map(field => objectOf(objectOf(field)['Index Errors']))
  expect(errors.map(each => [each['indexing failures'], each['last indexing error key']])).toEqual([
    [0, 'N/A'],
    [1, 'a'],
  ])
})
