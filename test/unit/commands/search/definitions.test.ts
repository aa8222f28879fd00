/* The commands that define indexes and describe them, and who may see their documents. */
import { expect, test } from 'vitest'
import { objectOf, parsed, SearchRoom } from './search-room.ts'

const filled = (): SearchRoom =>
  new SearchRoom().load(
    'HSET a:1 t x n 1',
    'HSET a:2 t y n 2',
    'HSET b:1 t z',
    'SET a:3 text',
    'FT.CREATE i PREFIX 1 a: SCHEMA t TAG',
  )

test.each([
  ['i SCHEMA t TAG', 'Index already exists'],
  ['k PREFIX 1 a', 'No schema found'],
  ['k ON HASH SCHEMA', 'Fields arguments are missing'],
  ['k ON SET SCHEMA t TAG', 'Bad arguments for ON: `SET` is none of HASH, JSON'],
  ['k SCHEMA t WORD', 'Invalid field type for field `t`'],
  ['k SCHEMA t TAG u AS t TEXT', 'Duplicate field in schema - t'],
  ['k SCHEMA t TAG SEPARATOR ab', 'Bad arguments for SEPARATOR: a separator is a single byte'],
  ['k ON JSON SCHEMA $[ TAG', 'Invalid JSONPath `$[`'],
  ['k TEMPORARY -2 SCHEMA t TAG', 'Bad arguments for TEMPORARY: Value is outside acceptable bounds'],
  ['k SCHEMA s GEOSHAPE ROUND', 'Field `ROUND` does not have a type'],
  ['k SCHEMA v VECTOR SVS-VAMANA 2 M 8', 'Unknown argument `M`'],
  [
    'k SCHEMA v VECTOR FLAT 2 DIM 2',
    'Missing mandatory parameter: a vector field needs TYPE, DIM and DISTANCE_METRIC',
  ],
  [
    'k SCHEMA v VECTOR FLAT 2 DIM 40000',
    'Bad arguments for DIM: Value is outside acceptable bounds (1 to 32768)',
  ],
])('FT.CREATE %s is refused', (words, error) => {
  const room = filled()
  expect([room.ask(`FT.CREATE ${words}`), room.ask('FT._LIST')]).toEqual([`-${error}`, ['i']])
})

test('each command has the text for a missing index that clients compare', () => {
  const room = new SearchRoom()
  const requests = ['FT.SEARCH x *', 'FT.INFO x', 'FT.DROPINDEX x', 'FT.ALTER x SCHEMA ADD a TAG']
  const errors = ['-No such index x', '-Unknown index name', '-Unknown Index name', '-Unknown index name']
  expect(requests.map(request => room.ask(request))).toEqual(errors)
})

test('a definition is logged in its stored form, and FT.ALTER adds to it', () => {
  const room = filled()
  expect(room.logged().at(-1)).toBe(
    'PING holdfast-metadata 3:SET5:index1:i1:140:[["PREFIX","1","a:","SCHEMA","t","TAG"]]',
  )
  room.load(
    'FT.ALTER i SCHEMA ADD n NUMERIC weight TEXT',
    'FT.ALTER i SKIPINITIALSCAN SCHEMA ADD n AS m NUMERIC',
  )
  expect(room.server.metadata.get('index', 'i')).toMatch(/"TAG"\],\["n","NUMERIC","weight","TEXT"\],\["n",/)
  expect([room.found('@n:[2 2] @t:{y}'), room.found('@m:[2 2]')]).toEqual(['a:2', ''])
  expect(room.ask('FT.ALTER i SCHEMA ADD n TAG')).toBe('-Duplicate field in schema - n')
})

test('the first PHONETIC field gives the words that are known their sounds', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA a TEXT', 'HSET k a john b john')
  expect(room.load('FT.ALTER i SCHEMA ADD b TEXT PHONETIC dm:en').found('jon')).toBe('k')
})

test('SKIPINITIALSCAN takes only the keys that are written later', () => {
  const room = new SearchRoom().load('HSET a t x', 'FT.CREATE i SKIPINITIALSCAN SCHEMA t TAG', 'HSET b t x')
  expect(room.found('*')).toBe('b')
})

test('aliases', () => {
  const room = filled().load('FT.CREATE k PREFIX 1 b: SCHEMA t TAG', 'FT.ALIASADD now i')
  const lists = ['i', 'k', 'none'].map(name => room.ask(`FT.ALIASLIST ${name}`))
  expect(lists).toEqual([['now'], [], '-Unknown index name'])
  expect(room.ask('FT.TAGVALS now t')).toEqual(['x', 'y'])
  expect(
    ['FT.ALIASADD now k', 'FT.ALIASADD k i', 'FT.ALIASADD x now', 'FT.ALIASDEL x'].map(line =>
      room.ask(line),
    ),
  ).toEqual([
    '-Alias already exists',
    '-Alias conflicts with an existing index name',
    '-Unknown index name (or name is an alias itself)',
    '-Alias does not exist',
  ])
  expect(room.load('FT.ALIASUPDATE now k').info('now').index_name).toBe('k')
  room.load('FT.DROPINDEX now', 'FT.CREATE k SCHEMA t TAG')
  expect(room.ask('FT.INFO now')).toBe('-Unknown index name')
})

test.each([
  ['FT.DROPINDEX i', 4],
  ['FT.DROPINDEX i DD', 2],
  ['FT.DROP i', 2],
  ['FT.DROP i KEEPDOCS', 4],
  ['FT._DROPIFX i _FORCEKEEPDOCS', 4],
])('%s leaves %i keys', (request, keys) => {
  const room = filled()
  room.logged()
  const deleted = room
    .load(request)
    .logged()
    .filter(line => line.startsWith('DEL'))
  expect([room.ask('DBSIZE'), room.ask('FT._LIST'), deleted.length]).toEqual([keys, [], 4 - keys])
})

test('only database 0 has indexes, and flushing it drops them', () => {
  const room = filled().load('FT.ALIASADD now i', 'SELECT 1', 'HSET a:9 t x', 'FLUSHDB', 'HSET a:8 t x')
  expect(room.ask('FT.CREATE k SCHEMA t TAG')).toBe('-Cannot create index on db != 0')
  expect(room.found('*')).toBe('a:1 a:2')
  expect(room.load('MOVE a:8 0').found('*')).toBe('a:1 a:2 a:8')
  room.load('SELECT 0', 'FLUSHDB')
  expect([room.server.metadata.all(), room.server.keyspace.databases[0].changes]).toEqual([[], null])
})

test('FT.INFO', () => {
  const room = new SearchRoom().load(
    'FT.CREATE i NOHL PREFIX 2 a b STOPWORDS 0 SCHEMA t AS title TEXT NOSTEM SORTABLE g TAG n NUMERIC SORTABLE ' +
      'v VECTOR HNSW 6 TYPE FLOAT32 DIM 4 DISTANCE_METRIC COSINE',
    ['HSET a t', 'one two one'],
    'HSET b n many',
  )
  const info = room.info()
  expect(info).toMatchObject({
    index_options: ['NOHL'],
    num_docs: 1,
    num_terms: 2,
    indexing: 0,
    percent_indexed: '1',
    stopwords_list: [],
  })
  expect(info.index_definition.slice(0, 4)).toEqual(['key_type', 'HASH', 'prefixes', ['a', 'b']])
  expect(info.attributes.map(each => each.join(' '))).toEqual([
    'identifier t attribute title type TEXT WEIGHT 1 SORTABLE NOSTEM',
    'identifier g attribute g type TAG SEPARATOR ,',
    'identifier n attribute n type NUMERIC SORTABLE UNF',
    'identifier v attribute v type VECTOR algorithm HNSW data_type FLOAT32 dim 4 distance_metric COSINE M 16 ef_construction 200',
  ])
  expect(objectOf(info['Index Errors'])).toMatchObject({
    'indexing failures': 1,
    'last indexing error': "SEARCH_NUMERIC_VALUE_INVALID Invalid numeric value: 'many'",
    'last indexing error key': 'b',
  })
  room.ask('HELLO 3')
  expect(room.ask('FT.INFO i').attributes[0]).toEqual({
    identifier: 't',
    attribute: 'title',
    type: 'TEXT',
    WEIGHT: 1,
    flags: ['SORTABLE', 'NOSTEM'],
  })
})

test('what has expired and is still there is found again when the clock is set back', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA t TAG', 'HSET key t x', 'HSET field t x u y')
  room.load('EXPIRE key 10', 'HEXPIRE field 20 FIELDS 1 t')
  const after = (ms: number): string => {
    room.pass(ms)
    return room.found('@t:{x}')
  }
  expect([after(60_000), after(-45_000), after(-15_000)]).toEqual(['', 'field', 'field key'])
  // To the field's last millisecond.
  expect([after(60_000), after(-40_000)]).toEqual(['', 'field'])
})

test('a transaction finds what it has written', () => {
  const room = filled()
  expect(room.pipeline('MULTI', 'HSET a:5 t q', 'DEL a:1', 'FT.SEARCH i @t:{q|x} NOCONTENT', 'EXEC')).toMatch(
    /\[:1 "a:5"\]\]$/,
  )
})

test('a user learns only of the keys that its patterns let it read', () => {
  const room = filled().load(
    'FT.ALTER i SCHEMA ADD n NUMERIC',
    'HSET a:secret n bad',
    'ACL SETUSER u on nopass +@search %R~a:1 %W~a:2 (+get ~*)',
    'ACL SETUSER elsewhere on nopass +@all ~* db=1',
  )
  const client = room.connect()
  const ask = (line: string) => parsed(room.raw(line.split(' '), client))
  ask('AUTH u any')
  expect([ask('FT.SEARCH i * NOCONTENT'), ask('FT.SEARCH i * LIMIT 0 0')]).toEqual([[1, 'a:1'], [1]])
  expect(ask('FT.TAGVALS i t')).toEqual(['x'])
  expect(objectOf(ask('FT.INFO i')).num_docs).toBe(1)
  expect(String(ask('FT.INFO i'))).not.toMatch(/secret|bad/)
  expect([ask('FT.DROPINDEX i DD'), room.found('*')]).toEqual([
    '-NOPERM To change the index `i` takes the right to read and write all keys with its prefixes',
    'a:1 a:2',
  ])
  ask('AUTH elsewhere any')
  expect([ask('SELECT 1'), ask('FT.SEARCH i *')]).toEqual(['OK', expect.stringMatching(/^-NOPERM To query/)])
})

test('a temporary index, which deletes its documents, takes the right to write them', () => {
  const room = filled().load('ACL SETUSER u on nopass +@search %R~a:* ~b:*')
  const client = room.connect()
  const ask = (line: string) => parsed(room.raw(line.split(' '), client))
  ask('AUTH u any')
  for (const command of ['FT.CREATE', 'FT._CREATEIFNX'])
    expect(ask(`${command} t PREFIX 1 a: TEMPORARY 1 SCHEMA t TAG`)).toMatch(/^-NOPERM .* read and write all/)
  expect(ask('FT.CREATE lasting PREFIX 1 a: SCHEMA t TAG')).toBe('OK')
  expect(ask('FT.CREATE own PREFIX 1 b: TEMPORARY 1 SCHEMA t TAG')).toBe('OK')
})
