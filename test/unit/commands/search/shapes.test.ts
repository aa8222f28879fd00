/* Fields of the type GEOSHAPE. */
import { describe, expect, test } from 'vitest'
import { wordsOfIndex } from '../../../../cli/jobs/import/described-index.ts'
import { objectOf, SearchRoom } from './search-room.ts'

const ring = (west: number, south: number, east: number, north: number): string =>
  `(${west} ${south}, ${east} ${south}, ${east} ${north}, ${west} ${north}, ${west} ${south})`
const box = (...sides: Parameters<typeof ring>): string => `POLYGON(${ring(...sides)})`

function filled(system: string, shapes: Record<string, string>): SearchRoom {
  const writes = Object.entries(shapes).map(([key, shape]) => [`HSET ${key} g`, shape])
  const type = `GEOSHAPE ${system}`.trim()
  return new SearchRoom().load(`FT.CREATE i SCHEMA g ${type} INDEXMISSING t TAG`, ...writes)
}

const related = (room: SearchRoom, relation: string, shape: string): string =>
  room.found(`@g:[${relation} $s]`, 'PARAMS', '2', 's', shape)

describe.each(['FLAT', 'SPHERICAL'])('%s', system => {
  const room = filled(system, {
    dot: 'POINT(5 5)',
    small: box(4, 4, 6, 6),
    frame: `POLYGON(${ring(0, 0, 10, 10)}, ${ring(4, 4, 6, 6)})`,
    cup: 'POLYGON((20 0, 20 9, 23 9, 23 3, 26 3, 26 9, 29 9, 29 0))',
  }).load('HSET none t x')

  test.each([
    ['WITHIN', box(0, 0, 10, 10), 'dot frame small'],
    ['WITHIN', box(4, 4, 6, 6), 'dot small'],
    ['within', box(5, 0, 30, 20), 'cup'],
    ['WITHIN', `POLYGON(${ring(-1, -1, 11, 11)}, ${ring(4, 4, 6, 6)})`, 'frame'],
    ['WITHIN', 'POINT(5 5)', ''],
    ['CONTAINS', 'POINT(5 5)', 'small'],
    ['CONTAINS', 'POINT(4 5)', ''],
    ['CONTAINS', box(4, 4, 6, 6), 'small'],
    ['CONTAINS', box(3, 3, 7, 7), ''],
    ['CONTAINS', box(0, 0, 4, 8), 'frame'],
    ['CONTAINS', box(21, 1, 28, 2), 'cup'],
    ['CONTAINS', 'POLYGON((23 3, 26 3, 26 9, 23 9))', ''],
    ['INTERSECTS', 'POINT(5 5)', 'dot small'],
    ['INTERSECTS', 'POINT(4 5)', 'frame small'],
    ['INTERSECTS', box(10, 2, 20, 3), 'cup frame'],
    ['INTERSECTS', box(24, 4, 25, 20), ''],
    ['INTERSECTS', box(-5, 1, 35, 2), 'cup frame'],
    ['DISJOINT', box(4.5, 4.5, 5.5, 5.5), 'cup frame'],
    ['DISJOINT', 'POINT(-175 -5)', 'cup dot frame small'],
  ])('%s %s', (relation, shape, keys) => expect(related(room, relation, shape)).toBe(keys))

  test('it is described, and combines with other clauses', () => {
    expect(objectOf(room.info().attributes[0].slice(0, 8)).coord_system).toBe(system)
    expect(wordsOfIndex(room.ask('FT.INFO i')).join(' ')).toContain(`GEOSHAPE ${system} INDEXMISSING`)
    expect(room.found('-@g:[INTERSECTS $s] -ismissing(@g)', 'PARAMS', '2', 's', box(1, 1, 9, 9))).toBe('cup')
    expect(room.ask('FT.EXPLAIN i', '@g:[WITHIN $s]', 'DIALECT', '2', 'PARAMS', '2', 's', 'POINT(1 2)')).toBe(
      'GEOSHAPE{2 POINT(1 2)}\n',
    )
  })
})

test('on the sphere, edges are great circles, and may cross the date line or go round a pole', () => {
  const room = filled('', {
    pole: 'POINT(0 90)',
    fiji: 'POINT(-180 -17)',
    top: 'POINT(0 60)',
    zero: 'POINT(0 0)',
  })
  const within = (shape: string): string => related(room, 'WITHIN', shape)
  expect(within('POLYGON((0 80, 120 80, -120 80))')).toBe('pole')
  expect(within(box(170, -20, -170, -10))).toBe('fiji')
  expect(within(box(-60, 10, 60, 50))).toBe('top')
  expect(within(box(-1, -1, 1, 1))).toBe('zero')
  expect(within('POLYGON((-85 -1, 85 -1, 85 0, 85 1, 85 2, 84 2, 83 2, -85 1))')).toBe('zero')
  expect(within('POLYGON((0 0, 120 0, -120 0))')).toMatch(/must lie inside one hemisphere/)
  expect(within('POINT(0 91)')).toMatch(/no longitude and latitude/)
})

test('on the sphere, the inside of a polygon bulges beyond its edges', () => {
  const circle = (radius: number): string =>
    `(${Array.from({ length: 60 }, (_, n) => `${radius * Math.cos(n / 10)} ${radius * Math.sin(n / 10)}`)})`
  const room = filled('', { small: `POLYGON(${circle(2)})`, large: `POLYGON(${circle(30)})` })
  expect(related(room, 'WITHIN', `POLYGON(${circle(40)})`)).toBe('large small')
  expect(related(room, 'WITHIN', `POLYGON(${circle(40)}, ${circle(1)})`)).toBe('')
})

test('a point lies on the edge on which its decimals put it', () => {
  const room = filled('FLAT', { p: 'POINT(0.3 0.9)' })
  const shape = 'POLYGON((0.1 0.3, 0.7 2.1, 0 5))'
  expect([related(room, 'INTERSECTS', shape), related(room, 'WITHIN', shape)]).toEqual(['p', ''])
})

test.each([
  ['LINESTRING(0 0, 1 1)', "Should start with 'POLYGON' or 'POINT'"],
  ['POLYGON(0 0, 1 1, 1 0)', "Expected '(' at `0`"],
  ['POINT(1 2) x', 'Expected the end at `x`'],
  ['POINT(1 nan)', 'Expected a number'],
  ['POLYGON((0 0, 1 1, 1 0,))', 'Expected a number'],
  ['POLYGON((0 0, 1 1, 0 0))', 'too few points'],
  ['POLYGON((0 0, 0 9, 0 5, 5 0))', 'spikes'],
  ['POLYGON((0 0, 4 4, 4 0, 0 3))', 'self-intersections'],
  [`POLYGON(${ring(0, 0, 9, 9)}, ${ring(0, 1, 2, 2)})`, 'self-intersections'],
  [`POLYGON(${ring(0, 0, 9, 9)}, ${ring(10, 1, 12, 2)})`, 'outside the outer boundary'],
  [`POLYGON(${ring(0, 0, 9, 9)}${ring(1, 1, 8, 8)}${ring(2, 2, 3, 3)})`, 'nested interior rings'],
  [`POLYGON((${'1 1,'.repeat(40_000)}))`, 'at most 32768 points'],
])('bad shape %#', (shape, cause) => {
  const room = filled('FLAT', { k: 'POINT(1 1)' }).load(['HSET k g', shape])
  expect(room.found('*')).toBe('')
  expect(objectOf(room.info()['Index Errors'])['last indexing error']).toContain(cause)
  expect(related(room, 'WITHIN', shape)).toContain(cause)
})

test('bad queries', () => {
  const room = filled('FLAT', {})
  expect(room.found('@g:[WITHIN POINT(1 1)]')).toMatch(/^-Syntax error/)
  expect(related(room, 'TOUCHES', 'POINT(1 1)')).toMatch(/^-Syntax error/)
  expect(room.found('@g:[WITHIN $s]')).toMatch(/^-Parameter not found/)
  expect(room.found('@t:[WITHIN $s]', 'PARAMS', '2', 's', 'POINT(1 1)')).toMatch(
    /^-Expected a GEOSHAPE field/,
  )
})

test('the work on one document is limited for all clauses together', () => {
  const teeth = Array.from({ length: 1000 }, (_, x) => `${x} ${2 + (x % 2)}`)
  const comb = `POLYGON((${teeth}, 999 0, 0 0))`
  const room = filled('FLAT', { a: comb, b: comb })
  const found = (clauses: number): string =>
    room.found('@g:[CONTAINS $s] '.repeat(clauses), 'PARAMS', '2', 's', 'POINT(1 1)', 'TIMEOUT', '0')
  expect(found(200)).toBe('a b')
  expect(found(400)).toMatch(/^-ERR .* too many shapes/)
})

test('a JSON document has one shape, or null', () => {
  const values = { one: '"POINT(1 1)"', nothing: 'null', list: '["POINT(1 1)"]', number: '1' }
  const room = new SearchRoom().load(
    'FT.CREATE i ON JSON SCHEMA $.g AS g GEOSHAPE FLAT',
    ...Object.entries(values).map(([key, value]) => [`JSON.SET ${key} $`, `{"g":${value}}`]),
  )
  expect([room.found('*'), related(room, 'DISJOINT', 'POINT(0 0)')]).toEqual(['nothing one', 'one'])
})
