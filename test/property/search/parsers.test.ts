/* Any query, options or schema gets a reply or an error, and never an exception. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { floats, SearchRoom } from '../../unit/commands/search/search-room.ts'

const SCHEMA =
  't TEXT PHONETIC dm:en g TAG INDEXMISSING n NUMERIC p GEO v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC IP'
const room = new SearchRoom().load(`FT.CREATE i SCHEMA ${SCHEMA}`, [
  'HSET a t cats g x n 1 p 1,1 v',
  floats(1),
])

const MARKS = [
  ...' ()[]{}|-~*%"\'\\$@:;,=<>!.\0\xff',
  '=>',
  "w'",
  'cat',
  'the',
  '1',
  '-inf',
  '1e999',
  'km',
  '$q',
  '$s',
]
const QUERIES = [
  '(@t|t:(cat* | %cot% -"a b") ~*ats)=>{$weight: 2; $slop: 1; $inorder: true; $phonetic: true}',
  '@g:{ x | "y z" | *x* | $s | w\'?\' } ismissing(@g) @n>=$s @n:[(0 +inf] @p:[1 1 5 km]',
  '(@v:[VECTOR_RANGE 2 $q]=>{$YIELD_DISTANCE_AS: d})=>[KNN 2 @v $q EF_RUNTIME 3 AS e]',
]

/** A valid sequence, of which some parts are replaced. */
function mutated(valid: fc.Arbitrary<string[]>, parts: readonly string[]): fc.Arbitrary<string[]> {
  const edit = fc.tuple(fc.nat(), fc.nat(6), fc.array(fc.constantFrom(...parts), { maxLength: 3 }))
  return fc
    .tuple(valid, fc.array(edit, { maxLength: 3 }))
    .map(([sequence, edits]) =>
      edits.reduce((all, [at, count, put]) => all.toSpliced(at % (all.length + 1), count, ...put), sequence),
    )
}

function isReply(reply: unknown): boolean {
  return Array.isArray(reply) || reply === 'OK' || /^-[\w']/.test(reply as string)
}

test('queries', async () => {
  const queries = fc.oneof(
    mutated(fc.constantFrom(...QUERIES.map(query => [...query])), MARKS),
    fc.array(fc.constantFrom(...MARKS)),
  )
  const ask = (query: string, dialect: string) =>
    room.ask('FT.SEARCH i', query, 'DIALECT', dialect, 'PARAMS', '4', 'q', floats(1), 's', '1')
  expect(QUERIES.map(query => ask(query, '2')[0])).toEqual([1, 0, 1])
  await fc.assert(
    fc.property(queries, fc.constantFrom('1', '2'), (query, dialect) =>
      isReply(ask(query.join(''), dialect)),
    ),
    { numRuns: 3000 },
  )
})

test('options and schemas', async () => {
  const options =
    'LIMIT 0 5 RETURN 3 t AS u SORTBY n DESC FILTER n 0 5 GEOFILTER p 1 1 5 km INKEYS 1 a SLOP 1 INFIELDS 1 t'
  const definition = `ON HASH PREFIX 1 a STOPWORDS 1 x SCORE_FIELD n SCHEMA ${SCHEMA}`
  const words = (line: string) =>
    mutated(fc.constant(line.split(' ')), [...line.split(' '), '', '-1', '1e30', 'JSON', 'v', '$..'])
  await fc.assert(
    fc.property(words(options), given => isReply(room.ask('FT.SEARCH i cat', ...given))),
    { numRuns: 400 },
  )
  await fc.assert(
    fc.property(words(definition), given => {
      const replies = [room.ask('FT.CREATE k', ...given), room.ask('FT.SEARCH k cat'), room.ask('FT.INFO k')]
      room.ask('FT.DROPINDEX k')
      return replies.every(isReply)
    }),
    { numRuns: 400 },
  )
})
