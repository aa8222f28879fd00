/* The query language and the options of FT.SEARCH. */
import { describe, expect, test } from 'vitest'
import { floats, SearchRoom, utf8 } from './search-room.ts'

const room = new SearchRoom().load(
  'FT.CREATE i PREFIX 1 d SCHEMA t TEXT WEIGHT 2 SORTABLE b TEXT NOSTEM INDEXEMPTY who TEXT PHONETIC dm:en ' +
    'tags TAG INDEXMISSING code TAG SEPARATOR | CASESENSITIVE INDEXEMPTY n NUMERIC g GEO ' +
    'v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
  [
    'HSET d1 n 1 g 13.4,52.5 code Ab|c,d who Jon t',
    'The quick brown fox',
    'tags',
    'Red, a-b ,x y',
    'v',
    floats(0, 0),
  ],
  [
    'HSET d2 n 2.5 g 13.5,52.5 who John t',
    'running foxes run',
    'b',
    'brown, quick!',
    'tags',
    'red',
    'v',
    floats(3, 4),
  ],
  ['HSET d3 n -7 g 2.35,48.85 t', utf8('ÉCOLE a\\-b'), 'b', 'running', 'code', '', 'v', floats(1, 1)],
  ['HSET d4 tags blue b', ''],
  'HSET other t fox',
)

test.each([
  ['*', 'd1 d2 d3 d4'],
  ['', ''],
  ['FOX', 'd1 d2'],
  ['runs', 'd2'],
  ['running', 'd2 d3'],
  ['"foxes"', 'd2'],
  ['the', ''],
  ['the fox | -a', 'd1 d2'],
  ['@t:quick', 'd1'],
  ['@t|b:quick', 'd1 d2'],
  ['@t:(quick | run) -@b:brown', 'd1'],
  ['"quick brown"', 'd1'],
  ['\\+fox', 'd2'],
  ['f* | *x | @tags:{*e*}', 'd1 d2 d4'],
  ["'brown quick'", 'd2'],
  ['(quick fox)=>{$slop: 1; $inorder: true}', 'd1'],
  ['(fox quick)=>{$slop: 1; $inorder: true}', ''],
  ['(brown quick)=>{$slop: 0}', 'd1 d2'],
  ['"quick fox"=>{$slop: 1}', ''],
  ['"quick brown"=>{$inorder: false}', 'd1'],
  ['"fox fox"', ''],
  ['@t | b : % quack %', 'd1 d2'],
  ['@t:fox qu*', 'd1'],
  ['@t:fox %quack%', 'd1'],
  ["@t:fox w'qu?ck'", 'd1'],
  ['@t:(fox) qu*', 'd1 d2'],
  ['@t:fox=>{$weight: 2} qu*', 'd1 d2'],
  ['-run qu*', 'd1'],
  ['@tags:{x \t y}', 'd1'],
  ['@code:{""} | @tags:{""}', 'd3'],
  ['qu* *own', 'd1 d2'],
  ['*oxe*', 'd2'],
  ["w'f?x*s'", 'd2'],
  ['%quack%', 'd1 d2'],
  ['%qiuck%', ''],
  ['%%qiuck%%', 'd1 d2'],
  [utf8('école %ecole%'), 'd3'],
  ['a\\-b', 'd3'],
  ['@who:jon', 'd1 d2'],
  ['@who:jon=>{$phonetic: false}', 'd1'],
  ['@b:""', 'd4'],
  ['fox ~run', 'd1 d2'],
  ['@tags:{RED}', 'd1 d2'],
  ['@tags:{ blue | a\\-b }', 'd1 d4'],
  ['@tags:{x y} @tags:{x\\ y} @tags:{"a-b"} @tags:{a-b}', 'd1'],
  ['@tags:{bl* | *\\-b}', 'd1 d4'],
  ['@tags:{*ed* | *lu*}', 'd1 d2 d4'],
  ['@code:{ab}', ''],
  ['@code:{Ab} @code:{c\\,d}', 'd1'],
  ['@code:{""}', 'd3'],
  ['ismissing(@tags)', 'd3'],
  ['@n:[1 2.5]', 'd1 d2'],
  ['@n:[(1 +inf]', 'd2'],
  ['@n:[-inf, (1]', 'd3'],
  ['@n:[2.5]', 'd2'],
  ['@n:[3 1]', ''],
  ['@n>=1 @n<2.5', 'd1'],
  ['@n!=1', 'd2 d3 d4'],
  ['@n==-7', 'd3'],
  ['@g:[13.4 52.5 5 km]', 'd1'],
  ['@g:[13.4 52.5 5 mi]', 'd1 d2'],
  ['@g:[-170 -50 +inf km]', 'd1 d2 d3'],
  ['@g:[0 0 30000 km]', 'd1 d2 d3'],
])('%s finds "%s"', (query, keys) => {
  expect(room.found(query)).toBe(keys)
})

test.each([
  ['"quick brown the fox"', 'd1', ''],
  ['"$quick brown"', 'd1', ''],
  ['-quick run', 'd1 d3 d4', ''],
  ['@t:fox quick', 'd1', 'd1 d2'],
  ['(fox) (run) | (running)', 'd2', 'd2 d3'],
  ['fox run | running', 'd2 d3', 'd2 d3'],
  ["@t:'fox quick'", 'd1', ''],
  ['( ( (@t:fox) (-@tags:{a\\-b}) ) | (@n:[-inf (0]) )', 'd2 d3', 'd2 d3'],
  ['@none:{a}', '', '-Unknown field at offset 0 near none'],
  ['@n:{a}', '', '-Expected a TAG field at offset 0 near n'],
  ['$word', '-Syntax error at offset 0 near $', '-Parameter not found `word`'],
])('%s in dialects 1 and 2', (query, first, second) => {
  expect([room.found(query, 'DIALECT', '1'), room.found(query)]).toEqual([first, second])
})

test.each(['*=>[KNN 2 @v $q]', '(fox)=>[knn 2 @v $q]', '@v:[VECTOR_RANGE 1 $q]'])(
  '%s in dialect 1 names the dialect that it needs',
  query => {
    expect(room.found(query, 'DIALECT', '1')).toMatch(/^-Syntax error at .*; vectors need DIALECT 2$/)
  },
)

test.each([
  ['(fox', 'Syntax error at offset 4 near the end'],
  ['fox |', 'Syntax error at offset 5 near the end'],
  ['@tags:{}', 'Syntax error at offset 7 near }'],
  ['@n:[a b]', 'Syntax error at offset 4 near a'],
  ['@g:[0 99 1 km]', 'Invalid GeoFilter lat/lon'],
  ['@g:[0 0 1 au]', 'Invalid GeoFilter unit `au`'],
  ['@tags:{""}', 'Use `INDEXEMPTY` in field creation in order to index and query for empty strings'],
  ['ismissing(@n)', "'ismissing' requires defining the field with 'INDEXMISSING': `n`"],
  ['fox=>{$colour: 1}', 'Invalid attribute colour at this place'],
  [`${'('.repeat(200)}a`, 'ERR A query may be 128 levels deep'],
  [`"${'b '.repeat(300)}"`, 'ERR A phrase, or a group with a slop or an order, may have at most 256 parts'],
  ['b '.repeat(20_000), 'ERR A query may have at most 10000 clauses'],
  ['b'.repeat(2 ** 20 + 1), 'ERR A query may have at most 1048576 bytes'],
])('a query that is refused, %#', (query, error) => {
  expect(room.find(query)).toBe(`-${error}`)
})

test.each([
  ['HIGHLIGHT FIELDS 1 x', 'No such property `x`'],
  ['SCORER BEST', 'No such scorer BEST'],
  ['LANGUAGE chinese', 'ERR The language `chinese` is not supported'],
  ['SORTBY none', 'Property `none` not loaded nor in schema'],
  ['LIMIT 0 1000001', 'LIMIT exceeds maximum of 1000000'],
  ['LIMIT 0', 'Bad arguments for LIMIT: Expected an argument, but none provided'],
  ['RETURN 2 a', 'Bad arguments for RETURN: Expected an argument, but none provided'],
  ['PARAMS 4 a 1 a 2', 'Duplicate parameter `a`'],
  ['OTHER', 'Unknown argument `OTHER`'],
])('%s is refused', (options, error) => {
  expect(room.ask(`FT.SEARCH i * ${options}`)).toBe(`-${error}`)
})

test.each([
  ['$w $p* @tags:{$t} @n:[-$a $b]', 'PARAMS 10 w FOX p qu t a-b a 3 b (2', 'd1'],
  ['@t:fox $w', 'PARAMS 2 w quick', 'd1'],
  ['fox $w', 'PARAMS 2 w the', ''],
  ['@tags:{x $t}', 'PARAMS 2 t y', 'd1'],
  ['@tags:{$t}', 'PARAMS 2 t a\\-b', 'd1'],
  ['@tags:{$t*}', 'PARAMS 2 t a\\-', 'd1'],
  ['@tags:{$t}', 'PARAMS 2 t a\\\\-b', ''],
  ['(quick fox)=>{$slop: -1}', 'SLOP 0', ''],
  ['(brown quick)=>{$inorder: false}', 'INORDER', 'd2'],
  ['fox', 'VERBATIM', 'd1'],
  ['the fox', 'NOSTOPWORDS', ''],
  ['quick', 'INFIELDS 1 b', 'd2'],
  ['*', 'INKEYS 3 d2 d4 other', 'd2 d4'],
  ['*', 'FILTER n 0 +inf GEOFILTER g 13.5 52.5 10 m', 'd2'],
  ['brown quick', 'SLOP 0 INORDER', 'd2'],
])('%s with %s', (query, options, keys) => {
  expect(room.found(query, ...options.split(' '))).toBe(keys)
})

test.each([
  ['size 1.5', 'a'],
  ['1.5 size | shoe', 'a b c'],
  ['*1.5', 'a'],
  ['%1.6%', 'a'],
  ['2e-3', 'c'],
  ['@t:size 5', 'b'],
])('a number is one word in %s', (query, keys) => {
  const sizes = new SearchRoom().load(
    'FT.CREATE i SCHEMA t TEXT u TEXT',
    'HSET a t size,1\\.5 u 5',
    'HSET b t shoe,size,1,5',
    'HSET c t shoe,2e\\-3',
  )
  expect([sizes.found(query, 'DIALECT', '1'), sizes.found(query)]).toEqual([keys, keys])
})

test('results are ordered by score and then by age, or by a field, where documents without it are last', () => {
  expect(room.find('quick')).toBe('d1 d2')
  expect(room.find('(@t:quick) | (@b:quick)=>{$weight: 9}')).toBe('d2 d1')
  expect(room.find('~run')).toBe('d2 d1 d3 d4')
  expect(room.find('*', 'SORTBY', 'n')).toBe('d3 d1 d2 d4')
  expect(room.find('*', 'SORTBY', 'n', 'DESC')).toBe('d2 d1 d3 d4')
  expect(room.find('*', 'SORTBY', 't')).toBe('d2 d1 d3 d4')
  expect(room.ask('FT.SEARCH i * NOCONTENT SORTBY n LIMIT 1 2')).toEqual([4, 'd1', 'd2'])
  expect(room.ask('FT.SEARCH i * LIMIT 0 0')).toEqual([4])
  expect(room.ask('FT.SEARCH i fox LIMIT 5 5')).toEqual([2])
})

test('the scorers follow their formulas', () => {
  const scored = new SearchRoom().load(
    'FT.CREATE i SCORE_FIELD s SCHEMA t TEXT',
    ['HSET a s 0.5 t', 'x x y y y z'],
    ['HSET b t', 'y z'],
  )
  const score = (scorer: string) => Number(scored.ask(`FT.SEARCH i x WITHSCORES SCORER ${scorer}`)[2])
  expect(score('BM25STD')).toBeCloseTo((0.5 * Math.log(2) * 2 * 2.2) / (2 + 1.2 * (0.25 + (0.75 * 6) / 4)), 6)
  expect(score('BM25')).toBeCloseTo((0.5 * 2 * 2) / (2 + 1.2 * (0.5 + 0.5 * 4)), 6)
  expect(['TFIDF', 'TFIDF.DOCNORM', 'DISMAX', 'DOCSCORE'].map(score)).toEqual([2 / 3, 1 / 3, 2, 0.5])
})

test('the reply in RESP2 and RESP3', () => {
  const request = 'FT.SEARCH i @n:[1] WITHSCORES WITHSORTKEYS SORTBY n RETURN 5 who AS name n none'
  expect(room.ask(request)).toEqual([1, 'd1', '0', '#1', ['n', '1', 'name', 'Jon']])
  expect(room.ask('FT.SEARCH i @tags:{blue}')).toEqual([1, 'd4', ['tags', 'blue', 'b', '']])
  expect(room.ask('FT.SEARCH i @tags:{blue} RETURN 0')).toEqual([1, 'd4'])
  room.ask('HELLO 3')
  expect(room.ask(request)).toEqual({
    attributes: [],
    format: 'STRING',
    results: [{ id: 'd1', score: 0, sortkey: '#1', extra_attributes: { n: '1', name: 'Jon' }, values: [] }],
    total_results: 1,
    warning: [],
  })
  room.ask('HELLO 2')
})

describe('vectors', () => {
  const search = (query: string, options: string, vector = floats(3, 3)) =>
    room.ask('FT.SEARCH i', query, ...`DIALECT 2 ${options} PARAMS 4 k 2 q`.split(' '), vector)

  test('KNN gives the nearest of the documents that match', () => {
    const nearest = [2, 'd2', ['__v_score', '1'], 'd3', ['__v_score', '8']]
    expect(search('*=>[KNN $k @v $q]', 'RETURN 1 __v_score')).toEqual(nearest)
    expect(search('(the)=>[KNN $k @v $q]', 'RETURN 1 __v_score')).toEqual(nearest)
    const filtered = search('@tags:{red} => [KNN 5 @v $q AS d]', 'RETURN 2 n d SORTBY d DESC')
    expect(filtered).toEqual([2, 'd1', ['d', '18', 'n', '1'], 'd2', ['d', '1', 'n', '2.5']])
    expect(search('(~fox)=>[KNN 1 @v $q]=>{$YIELD_DISTANCE_AS: d}', 'RETURN 1 d')).toEqual([
      1,
      'd2',
      ['d', '1'],
    ])
  })

  test('a range is a clause like any other', () => {
    const within = '@v:[VECTOR_RANGE 8 $q]=>{$YIELD_DISTANCE_AS: d}'
    expect(search(`(${within} @n:[-inf 0])`, 'RETURN 1 d')).toEqual([1, 'd3', ['d', '8']])
    expect(search(`${within} | @tags:{blue}`, 'RETURN 1 d SORTBY d')).toEqual([
      3,
      'd2',
      ['d', '1'],
      'd3',
      ['d', '8'],
      'd4',
      [],
    ])
    expect(search(`-${within}=>[KNN 3 @v $q]`, 'NOCONTENT')).toEqual([1, 'd1'])
  })

  test('unfit requests are refused', () => {
    expect(search('*=>[KNN 1 @v $q]', 'NOCONTENT', 'abc')).toBe(
      '-Error parsing vector similarity query: query vector blob size (3) does not match ' +
        "index's expected size (8).",
    )
    expect(search('*=>[KNN 1 @v $q]', 'NOCONTENT', floats(1, Number.NaN))).toMatch(/not finite/)
    expect(search('*=>[KNN 1 @v $q AS n]', 'NOCONTENT')).toBe('-Property `n` already exists in schema')
    expect(search('*=>[KNN 1 @n $q]', 'NOCONTENT')).toBe('-Expected a VECTOR field at offset 10 near n')
    expect(search('*=>[KNN 1 @v $q EF_RUNTIME 5]', 'NOCONTENT')).toMatch(/ef_runtime at this place/)
  })

  test.each(['FLOAT32', 'FLOAT64', 'FLOAT16', 'BFLOAT16', 'INT8', 'UINT8'])('a JSON array as %s', type => {
    const json = new SearchRoom().load(
      `FT.CREATE i ON JSON SCHEMA $.v AS v VECTOR HNSW 6 TYPE ${type} DIM 2 DISTANCE_METRIC L2`,
      'JSON.SET a $ {"v":[3,4]}',
      type === 'FLOAT64' ? 'JSON.SET b $ {"v":[1,"2"]}' : 'JSON.SET b $ {"v":[1,1e300]}',
      'JSON.SET c $ {"v":[1]}',
      'JSON.SET d $ {"v":null}',
    )
    const zero = '\0'.repeat(Number(/\d+/.exec(type)![0]) / 4)
    const reply = json.ask(
      'FT.SEARCH i',
      '*=>[KNN 9 @v $q AS d]',
      ...'DIALECT 2 RETURN 1 d PARAMS 2 q'.split(' '),
      zero,
    )
    expect([reply, json.found('*')]).toEqual([[1, 'a', ['d', '25']], 'a d'])
  })

  test('finite elements may be so large that a distance overflows', () => {
    const large = new SearchRoom().load(
      'FT.CREATE i SCHEMA v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2',
      ...['zzzzzzzz', 'aaaaaaaa', 'aaaabaaa'].map((bytes, n) => `HSET ${n} v ${bytes}`),
    )
    for (let n = 0; n < 40; n++) large.load([`HSET far${n} v`, floats(-1e30 * n, 1e30)])
    const near = ['PARAMS', '2', 'q', 'aaaaaaaa']
    expect(large.find('*=>[KNN 2 @v $q EF_RUNTIME 50]', ...near)).toBe('1 2')
    expect(large.ask('FT.SEARCH i', '*=>[KNN 5 @v $q]', 'DIALECT', '2', ...near)[0]).toBe(5)
  })

  test('a graph is searched with a broad filter, and follows changes', () => {
    const graph = new SearchRoom().load(
      'FT.CREATE i SCHEMA odd TAG v VECTOR HNSW 10 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2 M 4 EF_CONSTRUCTION 16',
    )
    for (let n = 0; n < 300; n++) graph.load([`HSET ${n} odd ${n % 2} v`, floats(n)])
    graph.load('DEL 101', 'HDEL 99 v', ['HSET 7 v', floats(100)])
    const near = ['PARAMS', '2', 'q', floats(100.5)]
    expect(graph.find('-@odd:{0}=>[KNN 3 @v $q EF_RUNTIME 20]', ...near)).toBe('97 103 7')
    expect(graph.found('@v:[VECTOR_RANGE 2.25 $q]=>{$EPSILON: 0.1}', ...near)).toBe('100 102 7')
  })
})

describe('JSON', () => {
  const first = '{"t":["one two","three"],"tags":["a,b",null],"ok":true,"n":[5,1.0],"o":{"x":"y"}}'
  const json = new SearchRoom().load(
    'FT.CREATE i ON JSON SCHEMA $.t AS t TEXT $.tags[*] AS tags TAG $.ok AS ok TAG $.n AS n NUMERIC ' +
      '$.kids[?(@.name=~"^a")].age AS age NUMERIC',
    ['JSON.SET a $', first],
    'JSON.SET b $ {"t":"two\\nthree","ok":false,"n":3,"kids":[{"name":"al","age":4},{"name":"bo","age":9}]}',
    'JSON.SET c $ {"n":"3"}',
    'HSET d n 3',
  )

  test.each([
    ['*', 'a b'],
    ['"two three"', 'b'],
    ['@tags:{a\\,b} @ok:{true}', 'a'],
    ['@n:[0 9]', 'a b'],
    ['@n:[1 1]', 'a'],
    ['@age:[4 4] -@age:[9 9]', 'b'],
  ])('%s finds "%s"', (query, keys) => {
    expect(json.found(query)).toBe(keys)
  })

  test.each([
    ['0', '0', 'a b'],
    ['5', '3', 'b'],
    ['5', '4', 'a b'],
    ['100', '98', 'b'],
  ])('texts of an array that are %s apart, with a slop of %s', (apart, slop, keys) => {
    expect(json.load(`FT.CONFIG SET MULTI_TEXT_SLOP ${apart}`).found('two three', 'SLOP', slop)).toBe(keys)
  })

  test('results have the document, or values by name or path', () => {
    expect(json.ask('FT.SEARCH i one')).toEqual([1, 'a', ['$', first]])
    const fields = ['tags', 'a,b', 'ok', '1', '$.o', '{"x":"y"}', 'x', 'y']
    expect(json.ask('FT.SEARCH i one RETURN 8 tags ok $.o $.o.x AS x $[ age')).toEqual([1, 'a', fields])
    expect(json.ask('FT.SEARCH i one DIALECT 3')).toEqual([1, 'a', ['$', `[${first}]`]])
    expect(json.ask('FT.SEARCH i one DIALECT 4 RETURN 2 tags age')).toEqual([
      1,
      'a',
      ['tags', '["a,b",null]'],
    ])
  })
})

test('an index has its own language and stop words', () => {
  const german = new SearchRoom().load('FT.CREATE i LANGUAGE german STOPWORDS 1 DIE SCHEMA t TEXT', [
    'HSET a t',
    utf8('Die Häuser the'),
  ])
  expect(['haus', 'die', 'the'].map(query => german.found(query))).toEqual(['a', '', 'a'])
})
