/* The values that steps and replies have of a field, and the totals of replies. */
import { expect, test } from 'vitest'
import { SearchRoom, utf8 } from './search-room.ts'

const filled = (options = {}): SearchRoom =>
  new SearchRoom(options).load(
    'FT.CREATE i PAYLOAD_FIELD __payload SCHEMA ' +
      'c TAG SORTABLE c AS unf TAG SORTABLE UNF c AS exact TAG CASESENSITIVE SORTABLE n NUMERIC t TEXT',
    'HSET 1 c Oslo n 1.50 t walks,far __payload p',
    'HSET 2 c OSLO n 9007199254740993 t walk',
    'HSET 3 c oslo n 0.1234567890123456',
    `HSET 4 c ${utf8('gie\u00dfen')}`,
    'FT.CREATE j ON JSON SCHEMA $.c AS c TAG SORTABLE $.all[*] AS all NUMERIC',
    'JSON.SET a $ {"c":"bern","size":10,"all":[3,1],"o":{"k":[true,null,0.5]}}',
    'JSON.SET b $ {"c":"Oslo","size":9,"all":[2,7]}',
  )
const room = filled()

test.each([
  ['AGGREGATE i * GROUPBY 1 @c REDUCE COUNT 0 AS k', '2 c,oslo,k,3 c,giessen,k,1'],
  ['AGGREGATE i * GROUPBY 1 @unf LIMIT 0 0', '4'],
  ['AGGREGATE i * GROUPBY 1 @exact LIMIT 0 0', '4'],
  ['AGGREGATE i * LOAD 1 @c GROUPBY 1 @c LIMIT 0 0', '4'],
  ['AGGREGATE i * LOAD * GROUPBY 1 @c LIMIT 0 0', '4'],
  ["AGGREGATE i * FILTER @c=='oslo' LOAD 1 @c", '3 c,Oslo c,OSLO c,oslo'],
  ['AGGREGATE i * SORTBY 2 @c DESC MAX 3 LOAD 1 @c', '4 c,oslo c,OSLO c,Oslo'],
  ['SEARCH i * SORTBY c NOCONTENT', '4 4 1 2 3'],
  ['SEARCH i * SORTBY exact NOCONTENT', '4 2 1 4 3'],
  ['SEARCH j * SORTBY c NOCONTENT', '2 b a'],

  ['AGGREGATE i * WITHCOUNT LOAD 1 __key LIMIT 1 1', '4 __key,2'],
  ['AGGREGATE i * WITHCOUNT FILTER exists(@n) SORTBY 0 MAX 1', '3 n,1.5'],
  ["AGGREGATE i * SORTBY 1 @c FILTER @c!='oslo'", '1 c,giessen'],
  ['AGGREGATE j * LIMIT 0 1 SORTBY 1 @c MAX 0', '2 c,Oslo c,bern'],
  ['AGGREGATE j * LIMIT 0 0 SORTBY 1 @c MAX 1', '2'],
  ['AGGREGATE i @n:[0,inf] LOAD 1 __key', '3 __key,1 __key,2 __key,3'],
  ['AGGREGATE i far GROUPBY 0 REDUCE SUM 1 @c AS s', '1 s,nan'],
  ['AGGREGATE i far|near APPLY matched_terms() AS m', '1 m,far'],
  ['AGGREGATE i far ADDSCORES SCORER BM25STD.NORM', '1 __score,1'],

  ['SEARCH i @n:[0,inf] RETURN 1 n', '3 1 n,1.5 2 n,9007199254740993 3 n,0.1234567890123456'],
  ['SEARCH i far WITHPAYLOADS RETURN 3 __key AS k', '1 1 p k,1'],
  ['SEARCH i far NOCONTENT WITHSCORES EXPLAINSCORE SCORER DOCSCORE', "1 1 1,Document's score is 1.00"],
  ['AGGREGATE j * LOAD 3 $.size AS s SORTBY 1 @s', '2 s,9 s,10'],
  ['AGGREGATE j * SORTBY 1 @all APPLY @all*2 AS x DIALECT 3', '2 all,[2,7],x,4 all,[3,1],x,6'],
  ['SEARCH j * FORMAT EXPAND', '-EXPAND format is only supported with RESP3'],
])('FT.%s', (words, expected) => {
  expect([room.ask(`FT.${words}`)].flat().join(' ')).toBe(expected)
})

test.each(['SEARCH j @c:{bern} RETURN', 'AGGREGATE j @c:{bern} LOAD'])('FT.%s expands JSON', words => {
  const room = filled()
  room.ask('HELLO 3')
  expect(room.ask(`FT.${words} 3 all $.o __key FORMAT EXPAND`)).toMatchObject({
    format: 'EXPAND',
    results: [{ extra_attributes: { all: [3, 1], '$.o': [{ k: [1, null, 0.5] }], __key: 'a' } }],
  })
})

test('the first reply of a sorted cursor counts all rows', () => {
  const [[total], id] = room.ask('FT.AGGREGATE i * SORTBY 1 @c WITHCURSOR COUNT 3')
  expect([total, room.ask(`FT.CURSOR READ i ${id}`)]).toEqual([4, [[0, ['c', 'oslo']], 0]])
})

test('directives bound LIMIT', () => {
  const room = filled({ 'search-max-search-results': '2', 'search-max-aggregate-results': '3' })
  expect([
    room.ask('FT.SEARCH i * SORTBY c NOCONTENT'),
    room.ask('FT.SEARCH i * LIMIT 0 3'),
    room.ask('FT.AGGREGATE i * LIMIT 0 4'),
  ]).toEqual([[4, '4', '1'], '-LIMIT exceeds maximum of 2', '-LIMIT exceeds maximum of 3'])
  expect(room.ask('FT.AGGREGATE i * WITHCOUNT')).toEqual([4, [], [], []])
})

test.each([
  ['$[*] NUMERIC', '[[1,2]]', '[[1],[2]]'],
  ['$ TAG', 'true', '[true]'],
  ['$[*] TAG', '[true]', '["x",true]'],
  ['$ VECTOR FLAT 6 TYPE INT8 DIM 1 DISTANCE_METRIC L2', '[1]', '[[1]]'],
])('%s takes %s, but not %s', (field, fit, unfit) => {
  const room = new SearchRoom().load(`FT.CREATE i ON JSON SCHEMA ${field}`)
  room.load(`JSON.SET a $ ${fit}`, `JSON.SET b $ ${unfit}`)
  expect([room.find('*'), room.info().hash_indexing_failures]).toEqual(['a', 1])
})

test('an array is sorted by its text, unless it is sortable or the dialect is 3', () => {
  const room = new SearchRoom().load('FT.CREATE i ON JSON SCHEMA $ AS n NUMERIC $ AS s NUMERIC SORTABLE')
  room.load('JSON.SET a $ [9]', 'JSON.SET b $ [10,1]', 'JSON.SET c $ 11')
  const orders = ['n', 's', 'n DIALECT 3'].map(words => room.find('*', 'SORTBY', ...words.split(' ')))
  expect(orders).toEqual(['c b a', 'a b c', 'a b c'])
})

test.each(['SEARCH', 'AGGREGATE'])('FT.%s warns of a pattern that was cut short', command => {
  const room = filled({ 'search-max-prefix-expansions': '1' })
  room.ask('HELLO 3')
  expect(['fa*', 'wa*'].map(query => room.ask(`FT.${command} i ${query}`).warning.length)).toEqual([0, 1])
})

test('the default scorer may be relative', () => {
  const room = filled({ 'search-default-scorer': 'BM25STD.NORM' })
  expect(room.ask('FT.SEARCH i far WITHSCORES NOCONTENT')).toEqual([1, '1', '1'])
})
