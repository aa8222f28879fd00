/* Documents that are indexed in slices, and those with many vectors. */
import { expect, test } from 'vitest'
import { SeededRandom } from '../../../simulation/world/random.ts'
import { floats, SearchRoom } from './search-room.ts'

function words(prefix: string): string {
  return Array.from({ length: 4000 }, (_, n) => `${prefix}\\,${n}`)
    .join(', ')
    .padEnd(40_000)
}

function started() {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA t TEXT NOSTEM', ['HSET large t', words('w')])
  const index = room.node.search.indexes.get('i')
  expect(index.isBehind).toBe(true)
  return { room, index }
}

test('a write returns before its document is indexed, and the next query finds all of it', () => {
  const { room } = started()
  expect(room.found('w\\,0 "w\\,3998 w\\,3999"')).toBe('large')
  expect(room.info()).toMatchObject({ num_docs: 1, num_terms: 4000 })
})

test('background work indexes it without a query', () => {
  const { room, index } = started()
  while (room.node.search.indexes.slice(500));
  expect(index.store.terms.words).toBe(4000)
})

test.each([
  ['DEL large', '', 0],
  ['HSET large t small', 'large', 1],
  ['RENAME large other', 'other', 4000],
  ['PEXPIRE large 5', '', 0],
  ['SWAPDB 0 1', '', 0],
])('%s while it is indexed', (request, keys, terms) => {
  const { room } = started()
  room.load(request).pass(10)
  expect([room.found('*'), room.info().num_terms]).toEqual([keys, terms])
})

/** `large` is half indexed, and `old` half removed. */
function removing() {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA t TEXT NOSTEM', ['HSET old t', words('o').repeat(5)])
  expect(room.found('*')).toBe('old')
  room.load(['HSET large t', words('w')], 'DEL old')
  const { indexes } = room.node.search
  const index = indexes.get('i')
  expect(index.backlog.has('old')).toBe(true)
  return { room, index, keyspace: indexes.keyspace }
}

test('eviction can reclaim a removed document, without indexing those that came before', () => {
  const { index, keyspace } = removing()
  while (keyspace.reclaim());
  expect([index.store.documents.find('old'), index.backlog.has('large')]).toEqual([-1, true])
})

test.each([
  [['HSET old t new'], 'large old', 4001],
  [['HSET old t new', 'DEL old large'], '', 0],
  [['SWAPDB 0 1'], '', 0],
])('%s while it is removed', (requests, keys, terms) => {
  const { room, keyspace } = removing()
  expect([room.load(...requests).found('*'), room.info().num_terms]).toEqual([keys, terms])
  while (keyspace.reclaim());
  expect(room.found('*')).toBe(keys)
})

test('DD deletes the documents that wait for their turn', () => {
  const { room } = started()
  expect(room.load(['HSET second t', words('v')], 'FT.DROPINDEX i DD').ask('DBSIZE')).toBe(0)
})

test('other documents take and leave its words between any two steps', () => {
  const { room, index } = started()
  room.load(['HSET large t', words('v')])
  for (let n = 0; index.isBehind; n++) {
    room.load(['HSET small t', `w\\,${(n * 13) % 4000} v\\,${(n * 13) % 4000}`])
    index.build()
  }
  expect(room.load('DEL small').found('w\\,*')).toBe('')
  expect(room.info()).toMatchObject({ num_docs: 1, num_terms: 4000, num_records: 4000 })
})

test.each(['FLAT 6', 'HNSW 8 EF_CONSTRUCTION 16'])(
  'in %s a document is as near as its nearest vector',
  kind => {
    const room = new SearchRoom().load(
      `FT.CREATE i ON JSON SCHEMA $.parts[*].e AS e VECTOR ${kind} TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2`,
    )
    const random = SeededRandom.fromState(1)
    const documents = new Map<string, number[]>()
    let drawn = 0
    for (let round = 0; round < 80; round++) {
      const key = `k${random.below(20)}`
      const points = Array.from({ length: random.pick([0, 1, 2, 5, 40]) }, () => (++drawn * 617) % 4001)
      documents.set(key, points)
      room.load([
        `JSON.SET ${key} $`,
        JSON.stringify({ parts: [{ e: null }, ...points.map(x => ({ e: [x] }))] }),
      ])
      const at = random.below(4001) + 0.25
      const away = (name: string) => Math.min(...documents.get(name)!.map(x => Math.abs(x - at)))
      const order = [...documents.keys()].filter(name => away(name) < 5000).sort((a, b) => away(a) - away(b))
      const find = (query: string) => room.find(query, 'SORTBY', 'd', 'PARAMS', '2', 'q', floats(at))
      expect(find('*=>[KNN 5 @e $q AS d]')).toBe(order.slice(0, 5).join(' '))
      expect(find('@e:[VECTOR_RANGE 10000 $q]=>{$YIELD_DISTANCE_AS: d}')).toBe(
        order.filter(name => away(name) <= 100).join(' '),
      )
    }
    expect(room.load(['DEL', ...documents.keys()]).found('*')).toBe('')
    const { store, definition } = room.node.search.indexes.get('i')
    expect(store.vectorsOf(definition.fields[0]).size).toBe(0)
  },
)

test('an unfit value at the end of a long array takes the document out of the index', () => {
  const room = new SearchRoom().load('FT.CREATE i ON JSON SCHEMA $[*] AS n NUMERIC', 'JSON.SET a $ [1,2,3]')
  expect(room.found('@n==1 @n==2 @n==3')).toBe('a')
  room.load(`JSON.SET a $ [${'1,'.repeat(80_000)}"x"]`)
  expect(room.node.search.indexes.get('i').isBehind).toBe(true)
  expect([room.found('@n==1'), room.info()]).toMatchObject(['', { num_docs: 0, hash_indexing_failures: 1 }])
})

test('a query fails with the cause while a document is beyond the limits of its index', () => {
  const schema = '$.t AS t TAG $.v[*] AS v VECTOR FLAT 6 TYPE INT8 DIM 1 DISTANCE_METRIC L2'
  const room = new SearchRoom().load(`FT.CREATE i ON JSON SCHEMA ${schema}`, 'JSON.SET small $ {"t":"x"}')
  room.load(`JSON.SET long $ {"t":"${'x'.repeat(2 ** 24)}"}`)
  expect(room.find('*')).toMatch(/^-ERR .*`long`.* more than 16777216 bytes/)
  expect(room.info()).toMatchObject({ num_docs: 1, hash_indexing_failures: 1 })
  room.load('DEL long', `JSON.SET many $ {"v":[${'[1],'.repeat(65_536)}[1]]}`)
  expect(room.find('*')).toMatch(/^-ERR .*`many`.* at most 65536 vectors/)
  expect(room.load('JSON.SET many $.v [[1]]').found('*')).toBe('many small')
})
