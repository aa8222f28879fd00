/* FT.AGGREGATE and FT.CURSOR: steps, expressions, reducers, limits. */
import { describe, expect, test } from 'vitest'
import { floats, objectOf, parsed, SearchRoom } from './search-room.ts'

const filled = (): SearchRoom =>
  new SearchRoom().load(
    'FT.CREATE i PREFIX 1 d SCHEMA t TEXT g TAG n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2',
    ['HSET d1 t cat g a n 10 other x,y v', floats(1)],
    ['HSET d2 t dog g b n 3 other y v', floats(5)],
    ['HSET d3 t cat g a n 8 v', floats(3)],
    'HSET d4 g c',
  )
const room = filled()

/** The rows as `name=value`, with `|` between them; or the error. */
function shown(reply): string {
  if (typeof reply === 'string') return reply
  const rows = reply
    .slice(1)
    .map(row => Object.entries(objectOf(row)).map(pair => pair.map(String).join('=')))
  return `${reply[0]}: ${rows.map(row => row.join(' ')).join(' | ')}`
}

test.each([
  ['cat', '2:  | '],
  ['cat LOAD 5 @__key n AS price other', '2: __key=d1 price=10 other=x,y | __key=d3 price=8'],
  ['@g:{c} LOAD * APPLY upper(@g) AS g', '1: g=C'],
  ['* SORTBY 2 @n DESC', '4: n=10 | n=8 | n=3 | '],
  ['* SORTBY 4 @g DESC @n ASC MAX 3', '4: g=c | g=b n=3 | g=a n=8'],
  ['* SORTBY 1 @n LIMIT 1 1', '4: n=8'],
  ['* LIMIT 1 1 SORTBY 1 @n', '4: n=8'],
  ['* LIMIT 0 0', '4: '],
  ['* FILTER exists(@n)&&@n>$least PARAMS 2 least 3', '2: n=10 | n=8'],
  ['cat APPLY @n*2 AS n APPLY @n+1', '2: n=20 @n+1=21 | n=16 @n+1=17'],
  ['* GROUPBY 1 @t REDUCE COUNT 0 AS c', '3: t=cat c=2 | t=dog c=1 | t=null c=1'],
  ['* GROUPBY 2 @t @g LIMIT 0 1', '3: t=cat g=a'],
  ['* GROUPBY 1 @g REDUCE COUNT 0 AS c GROUPBY 1 @c REDUCE TOLIST 1 @g AS gs', '2: c=2 gs=a | c=1 gs=b,c'],
  [
    '* LOAD 1 other FILTER exists(@other) APPLY split(@other) AS o GROUPBY 1 @o REDUCE SUM 1 n AS s',
    '2: o=x s=10 | o=y s=13',
  ],
  ['none GROUPBY 0 REDUCE COUNT 0', '0: '],
  ['dog ADDSCORES SCORER DISMAX', '1: __score=1'],
  [
    `*=>[KNN\t2\t@v\t$q\tAS\td] LOAD 1 __key PARAMS 2 q ${floats(5.5)} DIALECT 2`,
    '2: d=0.25 __key=d2 | d=6.25 __key=d3',
  ],
  [
    '* APPLY @n AS m',
    '-Could not find the value for a parameter name, consider using EXISTS if applicable for n',
  ],
  ['* SORTBY 1 @other', '-Property `other` not loaded nor in schema'],
  ['* GROUPBY 1 @g FILTER @n', '-Property not loaded nor in pipeline: `n`'],
  ['* GROUPBY 1 @g REDUCE COUNT 0 AS g', '-Property `g` specified more than once'],
  ['* GROUPBY 1 @g LOAD 1 n', '-Bad arguments for LOAD: it cannot follow GROUPBY'],
  [
    '* GROUPBY 0 REDUCE QUANTILE 2 @n 2',
    '-Bad arguments for QUANTILE: it takes a property and a number from 0 to 1',
  ],
  ['* GROUPBY 0 REDUCE COLLECT 0', '-ERR The reducer `COLLECT` is not supported'],
  ['* WITHSCHEMA', '-ERR The option WITHSCHEMA of FT.AGGREGATE is not supported'],
  ['* NOCONTENT', '-Unknown argument `NOCONTENT`'],
])('%s', (words, expected) => {
  expect(shown(room.ask(`FT.AGGREGATE i ${words}`))).toBe(expected)
})

test.each([
  ['COUNT 0', '__generated_aliascount=4'],
  ['COUNT_DISTINCT 1 @t', '__generated_aliascount_distinctt=2'],
  ['COUNT_DISTINCTISH 1 @g AS x', 'x=3'],
  ['SUM 1 @n AS x', 'x=21'],
  ['MIN 1 @n AS x', 'x=3'],
  ['MAX 1 @n AS x', 'x=10'],
  ['AVG 1 @n AS x', 'x=7'],
  ['AVG 1 @t AS x', 'x=nan'],
  ['STDDEV 1 n AS x', 'x=3.60555127546'],
  ['QUANTILE 2 @n 0.5', '__generated_aliasquantilen,0.5=8'],
  ['TOLIST 1 @t AS x', 'x=cat,dog'],
  ['FIRST_VALUE 1 @g AS x', 'x=a'],
  ['FIRST_VALUE 3 @t BY @n AS x', 'x=dog'],
  ['FIRST_VALUE 4 @n BY @n DESC AS x', 'x=10'],
  ['RANDOM_SAMPLE 2 @n 2 AS x', /^x=(3|8|10),(?!\1)(3|8|10)$/],
])('REDUCE %s', (words, expected) => {
  const row = shown(room.ask(`FT.AGGREGATE i * GROUPBY 0 REDUCE ${words}`)).replace('1: ', '')
  expect(row).toEqual(typeof expected === 'string' ? expected : expect.stringMatching(expected))
})

test.each([
  ['1 + 2 * 3 ^ 2 ^ 0.5 - -1', '11.4576087757'],
  ['7 - 2 - 1 + 7 % 4 / 2', '5.5'],
  ['-2 ^ 2', '4'],
  ['2 ^ 62', '4611686018427387904'],
  ['1e30 / 3', '3.33333333333e+29'],
  ['1 / 0', 'inf'],
  ['"2" * ""', '0'],
  ['1 || 0 && 0', '1'],
  ['!@n > 20', '1'],
  ['"b" > \'ab\' && "10" > 9 && "a" != 1 && NULL == NULL', '1'],
  ['0 && 1 + "a"', '0'],
  ['case(@n > 5, "many", 1 + "a")', 'many'],
  ['"a\\"b\\n"', 'a"b\\n'],
  ['abs(-2) + ceil(0.2) + floor(0.9) + log(exp(1)) + log2(8) + sqrt(16)', '11'],
  ['lower(1)', 'null'],
  ['contains("banana", "ana") + startswith(@t, "ca") + strlen(@t)', '6'],
  ['format("%s|%s|%s%%", substr("hello", -3, -1), substr("hello", -9, 1), @n / 4)', 'll||2.5%'],
  ['split(" a; b ;;c", ";")', 'a,b,c'],
  ['to_str(to_number("1.50"))', '1.5'],
  ['timefmt(1709210096)', '2024-02-29T12:34:56Z'],
  ['timefmt(1609459200, "%a %b %e %I%p %j %G-%V %U %W")', 'Fri Jan  1 12AM 001 2020-53 00 00'],
  ['parsetime("29 feb 2024 1:34:56 PM +0100", "%d %B %Y %r %z")', '1709210096'],
  ['parsetime("2024-13-01", "%F")', 'null'],
  [
    'format("%s %s %s", day(1709210096), hour(1709210096), minute(1709210096))',
    '1709164800 1709208000 1709210040',
  ],
  ['format("%s %s %s", month(1709210096), monthofyear(1709210096), year(1709210096))', '1706745600 1 2024'],
  ['dayofweek(1709210096) + dayofmonth(1709210096) + dayofyear(1709210096)', '92'],
  ['geodistance("13.361389,38.115556", 15.087269, 37.502669)', '166274.26'],
  ['1 + "a"', '-Could not convert value to a number'],
  ['1 < "a"', '-Error converting string or array to a number for a comparison'],
  ['1 +', "-Syntax error at offset 3 near ''"],
  ['(1 2)', "-Syntax error at offset 3 near '2'"],
  ['"open', "-Syntax error at offset 0 near '\"'"],
  ['strlen(1)', "-Invalid type for argument 1 of function 'strlen': it needs a string"],
  ['substr("a")', "-Function 'substr' expects 3 arguments, but got 1"],
  ['concat("a")', "-Unknown function name 'concat'"],
  ['matched_terms()', 'null'],
  ['timefmt(0, "%E")', '-ERR The conversion %E in a format of times is not supported'],
  ['$none', '-No such parameter `none`'],
])('APPLY %s', (expression, expected) => {
  const reply = room.ask('FT.AGGREGATE i @n:[10\t10] APPLY', expression, 'AS', 'x')
  expect(typeof reply === 'string' ? reply : String(objectOf(reply[1]).x)).toBe(expected)
})

test('limits', () => {
  const apply = (expression: string) => room.ask('FT.AGGREGATE i * APPLY', expression)
  expect([
    apply('('.repeat(200)),
    apply(`${'1+'.repeat(2000)}1`),
    apply(' '.repeat(200_000)),
    room.ask(`FT.AGGREGATE i *${' FILTER 1'.repeat(300)}`),
    room.ask(`FT.AGGREGATE i * APPLY 'ab' AS x${" APPLY format('%s%s',@x,@x) AS x".repeat(30)}`),
    room.ask(`FT.AGGREGATE i * FILTER ${'strlen($x)+'.repeat(17)}0 PARAMS 2 x`, 'x'.repeat(2 ** 20)),
    room.ask(`FT.AGGREGATE i *${' APPLY $x'.repeat(200)} LIMIT 0 0 PARAMS 2 x`, 'x'.repeat(2 ** 21)),
  ]).toEqual([
    '-An expression may be nested 128 deep',
    '-An expression may have at most 2048 tokens',
    '-ERR The expressions may have at most 131072 bytes together',
    '-ERR An aggregation may have at most 256 steps',
    '-format() makes at most 1048576 bytes',
    '-The functions of an expression may read at most 16777216 bytes of a row',
    '-ERR The query needs more than 256 MiB: narrow it, or load fewer fields',
  ])
})

test('JSON paths are loaded, and RESP3 has maps', () => {
  const json = new SearchRoom().load(
    'FT.CREATE j ON JSON SCHEMA $.n AS n NUMERIC',
    'JSON.SET k $ {"n":2,"a":{"b":[1]}}',
  )
  json.ask('HELLO 3')
  expect(json.ask('FT.AGGREGATE j * LOAD 3 $.a.b AS b LOAD * APPLY @n*2 AS m')).toEqual({
    attributes: [],
    format: 'STRING',
    results: [{ extra_attributes: { b: '[1]', n: '2', m: '4', $: '{"n":2,"a":{"b":[1]}}' }, values: [] }],
    total_results: 1,
    warning: [],
  })
})

describe('cursors', () => {
  const open = (from: SearchRoom, options = ''): number =>
    from.ask(`FT.AGGREGATE i * LOAD 1 __key WITHCURSOR COUNT 1${options}`)[1]
  const opened = (from: SearchRoom): number => objectOf(from.info().cursor_stats).global_total

  test('give the rows in turn, without documents that are deleted meanwhile', () => {
    const room = filled()
    const id = open(room)
    room.ask('DEL d2')
    expect(room.ask(`FT.CURSOR READ i ${id}`)).toEqual([[1, ['__key', 'd3']], id])
    expect(room.ask(`FT.CURSOR READ i ${id} COUNT 5`)).toEqual([[1, ['__key', 'd4']], 0])
    expect([room.ask(`FT.CURSOR READ i ${id}`), opened(room)]).toEqual([`-Cursor not found, id: ${id}`, 0])
  })

  test('end with DEL, MAXIDLE, an error, or their index', () => {
    const room = filled()
    const [deleted, idle] = [open(room), open(room, ' MAXIDLE 500')]
    const failing = open(room, ' APPLY @n AS m')
    open(room)
    expect([1, 2].map(() => room.ask(`FT.CURSOR DEL i ${deleted}`))).toEqual(['OK', '-Cursor does not exist'])
    expect(room.ask(`FT.CURSOR READ i ${failing} COUNT 9`)).toMatch(/^-Could not find/)
    room.pass(500)
    expect(room.ask(`FT.CURSOR READ i ${idle}`)).toMatch(/^-Cursor not found/)
    room.node.search.cron()
    expect(opened(room)).toBe(1)
    room.load('FT.DROPINDEX i', 'FT.CREATE i SCHEMA g TAG').node.search.cron()
    expect(opened(room)).toBe(0)
  })

  test('belong to a user with its key patterns', () => {
    const room = filled().load('ACL SETUSER few on nopass +@all ~d[12]')
    const foreign = open(room)
    room.ask('AUTH few x')
    expect(shown(room.ask('FT.AGGREGATE i * GROUPBY 0 REDUCE SUM 1 n AS s'))).toBe('1: s=13')
    const own = open(room)
    room.ask('ACL SETUSER few resetkeys ~d1')
    for (const id of [foreign, own]) expect(room.ask(`FT.CURSOR READ i ${id}`)).toMatch(/^-Cursor not found/)
  })

  test('are limited in number', () => {
    const room = filled()
    for (let n = 0; n < 1024; n++) open(room)
    expect(room.ask('FT.AGGREGATE i * WITHCURSOR')).toBe('-ERR There may be at most 1024 cursors')
  })
})

test('memory is limited for one query and for all, and comes back however a query ends', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA n NUMERIC')
  for (let n = 0; n < 300; n++) room.ask(`HSET ${n} n ${n}`)
  // All rows share this text, so the test needs little of the memory that they count for.
  const large = (steps: string) => `FT.AGGREGATE i * APPLY $x AS x ${steps} PARAMS 2 x ${'x'.repeat(2 ** 20)}`
  const held = large('SORTBY 1 @n MAX 200 APPLY 1 AS y FILTER @n==0 WITHCURSOR COUNT 1')
  expect(room.ask(large('LIMIT 0 300'))).toMatch(/^-ERR The query needs more than 256 MiB/)
  room.usPerLook = 200
  expect(parsed(room.raw(['MULTI']))).toBe('OK')
  room.ask(large('SORTBY 1 @n MAX 200 TIMEOUT 1'))
  expect(room.ask('EXEC')).toEqual(['-Timeout limit was reached'])
  room.usPerLook = 0
  const [first] = [room.ask(held)[1], room.ask(held)[1]]
  expect(room.ask(held)).toMatch(/^-ERR Running queries and open cursors hold more than 512 MiB/)
  room.ask(`FT.CURSOR DEL i ${first}`)
  expect(room.ask(held)[1]).toBeGreaterThan(0)
})

test('others are served during a long aggregation', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA n NUMERIC')
  for (let n = 0; n < 200; n++) room.ask(`HSET ${n} n ${n}`)
  const client = room.connect()
  room.usPerLook = 600
  expect(room.raw('FT.AGGREGATE i * SORTBY 2 @n DESC MAX 1'.split(' '), client)).toBe('')
  let slices = 0
  for (; room.node.search.runner.slice(500); slices++) expect(room.ask('PING')).toBe('PONG')
  room.engine.endTurn()
  expect([parsed(room.heard(client)), slices > 5]).toEqual([[200, ['n', '199']], true])
})
