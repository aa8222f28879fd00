/* Scores, and the order that they give. */
import { expect, test } from 'vitest'
import { floats, SearchRoom, utf8 } from './search-room.ts'

function roomOf(schema: string, ...documents: Record<string, string>[]): SearchRoom {
  const writes = documents.map((fields, n) => [`HSET ${n}`, ...Object.entries(fields).flat()])
  return new SearchRoom().load(`FT.CREATE i ${schema}`, ...writes)
}

function texts(...all: string[]): SearchRoom {
  return roomOf('SCHEMA t TEXT', ...all.map(t => ({ t })))
}

/** The best first. */
function scores(room: SearchRoom, query: string, scorer = 'BM25STD'): number[] {
  const reply = room.ask('FT.SEARCH i', query, 'NOCONTENT', 'WITHSCORES', 'DIALECT', '2', 'SCORER', scorer)
  return reply.filter((_, n) => n > 0 && n % 2 === 0).map(Number)
}

test('a word counts for itself and for its stem, each by its own rarity', () => {
  const room = texts('organ', 'organs', 'organic', 'pipe')
  const [ofOne, ofTwo] = [Math.log(1 + 3.5 / 1.5), Math.log(1 + 2.5 / 2.5)]
  expect(room.find('organic')).toBe('2 0 1')
  expect(scores(room, 'organic')).toEqual([ofOne + ofTwo, ofOne, ofTwo].map(n => expect.closeTo(n, 6)))
})

test('scores do not depend on what the index has held before', () => {
  const changed = texts('walks walked', 'walking', 'walks', 'talks').load(
    'DEL 3',
    'HSET 1 t run',
    'HSET 0 t walked',
  )
  for (const scorer of ['BM25STD', 'TFIDF'])
    expect(scores(changed, 'walks', scorer)).toEqual(scores(texts('walked', 'run', 'walks'), 'walks', scorer))
})

test('optional tags lift documents by their weights', () => {
  const room = roomOf(
    'SCHEMA t TEXT plan TAG',
    ...['free', 'trial', 'paid'].map(plan => ({ t: 'kettle', plan })),
  )
  expect(room.find('kettle ~(@plan:{paid}=>{$weight:9}) ~@plan:{trial}')).toBe('2 1 0')
  expect(room.find('kettle (~@plan:{paid})=>{$weight:0} ~@plan:{none}')).toBe('0 1 2')
})

test('of equal documents, the one that was written last is last', () => {
  expect(texts('x', 'x', 'x').load('HSET 0 other 1').find('x')).toBe('1 2 0')
})

test.each([
  ['cup', 11],
  ['@b:cup', 11],
  ['pot', 2],
  ['cup pots', 21],
  ['cup | pots', 11],
  ['(cup=>{$weight: 2})=>{$weight: 3}', 33],
  ['cu*', 11],
  ['cup @n:[1..inf] @g:{x}', 13],
  ['cup -@g:{y} ~lid', 11],
])('the frequencies of %s make %i', (query, score) => {
  const room = roomOf('SCHEMA a TEXT WEIGHT 10 b TEXT WEIGHT 0.5 n NUMERIC g TAG', {
    a: 'cup pots',
    b: 'cup cut',
    n: '1',
    g: 'x,x',
  })
  expect(scores(room, query, 'DISMAX')).toEqual([score])
})

test('TFIDF falls with the distance between the words', () => {
  expect(scores(texts('x b c d y', 'x y', 'y b x'), 'x y', 'TFIDF')).toEqual([2, 1, 0.5])
})

test('an index without words ranks all matches alike', () => {
  const room = roomOf('SCHEMA g TAG n NUMERIC', { n: '1' }, { g: 'x' }, { g: 'x,y' })
  expect(room.find('@g:{x|y} | @n:[1 1]')).toBe('0 1 2')
})

test('EXPLAINSCORE has the clauses that have matched', () => {
  const [, , [, explanation]] = texts('x x y', 'z').ask(
    'FT.SEARCH i x|z NOCONTENT WITHSCORES EXPLAINSCORE SCORER DISMAX',
  )
  expect(explanation).toEqual([
    '2.00 = Weight 1.00 * children DISMAX 2.00',
    ['DISMAX 2.00 = Weight 1.00 * Frequency 2'],
  ])
})

test('an intersection of common terms has all that its parts share', () => {
  const numbers = Array.from({ length: 600 }, (_, n) => n)
  const room = roomOf(
    'SCHEMA t TEXT g TAG n NUMERIC',
    ...numbers.map(n => ({ t: `a${n % 2} b${n % 3}`, g: `g${n % 5}`, n: `${n}` })),
  )
  const wanted = numbers.filter(n => (n % 6 === 0 || (n % 3 === 1 && n % 5 === 2)) && n >= 100)
  expect(room.find('("a0 b0" | (b1 @g:{g2})) @n>=100', 'SORTBY', 'n')).toBe(wanted.join(' '))
})

test.each([
  [utf8("w'gr?n'"), '0 1'],
  [utf8("w'?rü?'"), '0'],
  ['"gri"*', '1'],
  ['%grni%', '1'],
  ['--grin', '1'],
  ['grin\\gri*', '1'],
  ['-20*', ''],
  ['(grin grin)=>{$slop: 0}', ''],
])('%s finds "%s"', (query, keys) => {
  expect(texts(utf8('grün'), 'grin', 'green').found(query)).toBe(keys)
})

test('long texts are sorted by all their bytes', () => {
  const room = roomOf('SCHEMA t TEXT SORTABLE', ...[...'cab'].map(last => ({ t: 'x'.repeat(300) + last })))
  expect(room.find('*', 'SORTBY', 't')).toBe('1 2 0')
})

test('each document is stemmed in its own language', () => {
  const room = roomOf(
    'LANGUAGE_FIELD l SCHEMA t TEXT',
    { t: 'kinder cats', l: 'German' },
    { t: 'kinder cats' },
  )
  expect([room.found('kind'), room.found('kindern', 'LANGUAGE', 'german'), room.found('kinder')]).toEqual([
    '0',
    '0',
    '0 1',
  ])
  expect(room.load('HDEL 0 l').found('kind')).toBe('')
  expect(room.load('DEL 0 1').info()).toMatchObject({ num_terms: 0, num_records: 0 })
})

test.each([
  ['search-default-scorer', 'dismax', 'xa WITHSCORES', [1, '0', '2']],
  ['search-max-prefix-expansions', '2', '%x%', [2, '0', '1']],
  ['search-min-prefix', '2', 'y*', [0]],
])('%s %s', (name, value, query, reply) => {
  const room = new SearchRoom({ [name]: value })
  room.load('FT.CREATE i SCHEMA t TEXT', 'HSET 0 t xa,xa', 'HSET 1 t xb,y', 'HSET 2 t xc')
  expect(room.ask(`FT.SEARCH i ${query} NOCONTENT`)).toEqual(reply)
})

test('synonyms count as one term, and EXPANDER chooses the forms of a word', () => {
  const room = texts('mug', 'cups', 'cup', 'pot').load('FT.SYNUPDATE i g cup mug')
  expect(scores(room, 'mug')[1]).toBeCloseTo(Math.log(2), 6)
  const found = ['DEFAULT', 'SYNONYM', 'SBSTEM'].map(name => room.found('cup', 'EXPANDER', name))
  expect(found).toEqual(['0 1 2', '0 2', '1 2'])
})

test('a pattern stands for all its words', () => {
  const room = texts(...Array.from({ length: 201 }, (_, n) => `ab${100 + n}`))
  expect(room.find('-ab*')).toBe('')
})

test('synonyms that skip the scan hold for later writes, until the next scan', () => {
  const room = texts('mug', 'pot').load('FT.SYNUPDATE i g pot')
  room.load('FT.SYNUPDATE i g SKIPINITIALSCAN cup mug pot', 'HSET 2 t mug')
  expect([room.found('cup'), room.found('mug')]).toEqual(['1 2', '0 1 2'])
  expect(room.load('FT.SYNUPDATE i other pan').found('cup')).toBe('0 1 2')
})

test.each([
  ['NOFIELDS', '@u:x', '', '1 0'],
  ['NOFREQS', 'x', '1 0', '0 1'],
  ['NOOFFSETS', '"z x"', '', '0'],
])('%s changes the results of %s', (option, query, ...keys) => {
  const rooms = ['', `${option} `].map(each =>
    roomOf(`${each}SCHEMA t TEXT u TEXT`, { t: 'x z' }, { t: 'x x' }),
  )
  expect(rooms.map(room => room.find(query))).toEqual(keys)
})

test('letters have the cases of Unicode 9', () => {
  const room = texts(utf8('\u1c90\u00c9'), utf8('\u10d0\u00c9'))
  expect(room.find(utf8('\u10d0\u00e9'))).toBe('1')
})

test('a hundred positions lie between two values of an array', () => {
  const room = new SearchRoom().load('FT.CREATE i ON JSON SCHEMA $.t TEXT', 'JSON.SET a $ {"t":["x","y"]}')
  expect(['98', '99'].map(slop => room.find('x y', 'SLOP', slop))).toEqual(['', 'a'])
})

test('a vector whose squares overflow has its cosines', () => {
  const schema = 'SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE'
  const room = roomOf(schema, ...[floats(1e30, 0), floats(3e38, 3e38), floats(1, Infinity)].map(v => ({ v })))
  expect(room.find('*=>[KNN 3 @v $q AS d]', 'SORTBY', 'd', 'PARAMS', '2', 'q', floats(1, 1))).toBe('1 0')
})
