// The cases of search. The parts `search` and `full-text` measure queries on more realistic data.
import { cases, filled, noise, type Suite, steps } from '../case.ts'

/** Two floats of ordinary size. */
const vector = (k: number) => `${noise(3, k)}A${noise(3, ~k)}A`
const schema =
  'body TEXT kind TAG price NUMERIC SORTABLE v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2'
const fields = (k: number) => [
  'body',
  `all word${k % 100} rare${k}`,
  'kind',
  k % 10,
  'price',
  k,
  'v',
  vector(k),
]
const other = 'other PREFIX 1 none: SKIPINITIALSCAN SCHEMA a TAG'
const cursor = 'FT.AGGREGATE index * LOAD 1 price WITHCURSOR COUNT 1'

export const searchSuite: Suite = {
  group: 'search',
  divisor: 20,
  fixtures: {
    index: steps(
      `FT.CREATE $key PREFIX 1 doc: SCHEMA ${schema}`,
      filled('HSET', k => [`doc:${k}`, ...fields(k)], 1),
    ),
    dictionary: filled('FT.DICTADD $key', k => [`word${k}`]),
    suggestions: filled('FT.SUGADD $key', k => [`word${k}`, k + 1], 1),
  },
  cases: cases(
    `FT.SEARCH index all
    FT.SEARCH index rare$any
    FT.SEARCH index '@kind:{1} @price:[0 $half]' SORTBY price
    FT.SEARCH index '*=>[KNN 10 @v $q]' PARAMS 2 q AAAAAAAA DIALECT 2
    FT.AGGREGATE index * GROUPBY 1 @kind REDUCE SUM 1 @price
    FT.HYBRID index SEARCH word1 VSIM @v $q PARAMS 2 q AAAAAAAA
    FT.PROFILE index SEARCH QUERY word1
    FT.EXPLAIN|FT.EXPLAINCLI index 'all -word1'
    FT.SPELLCHECK index wort1
    FT.INFO|FT.SYNDUMP|FT.ALIASLIST index
    FT.TAGVALS index kind
    FT.GET|FT.MGET index doc:$any
    FT.ADD index doc:new 1 FIELDS body all ; FT.DEL index doc:new DD
    FT._LIST
    FT.CONFIG|FT.CURSOR HELP
    FT.CONFIG GET TIMEOUT
    FT.CONFIG SET MINPREFIX 2
    FT.CURSOR GC index
    FT.ALIASADD|FT.ALIASUPDATE|_FT.ALIASUPDATE a index ; FT.ALIASDEL a
    FT._ALIASADDIFNX a index ; FT._ALIASDELIFX a
    _FT._ALIASADDIFNX a index ; _FT._ALIASDELIFX a
    FT.SYNUPDATE|_FT.SYNUPDATE index g SKIPINITIALSCAN big large
    FT.CREATE|FT._CREATEIFNX|_FT._CREATEIFNX ${other} ; FT.DROPINDEX other
    FT.CREATE ${other} ; FT.DROP|FT._DROPIFX|_FT._DROPIFX|FT._DROPINDEXIFX|_FT._DROPINDEXIFX other
    FT.DICTDUMP dictionary
    FT.DICTADD dictionary new ; FT.DICTDEL dictionary new
    _FT.DICTADD dictionary new ; _FT.DICTDEL dictionary new
    FT.SUGLEN suggestions
    FT.SUGGET suggestions word1
    FT.SUGGET suggestions wort1 FUZZY
    FT.SUGADD suggestions new 1 ; FT.SUGDEL suggestions new`,
    {
      line: 'FT.ALTER|FT._ALTERIFNX|_FT._ALTERIFNX other SKIPINITIALSCAN SCHEMA ADD b TAG',
      before: `FT._DROPINDEXIFX other ; FT.CREATE ${other}`,
      after: 'FT.DROPINDEX other',
      batch: 1,
    },
    { line: 'FT.CURSOR READ index $reply COUNT $n', once: cursor, usesUp: true },
    { line: 'FT.CURSOR DEL index $reply', once: cursor, usesUp: true },
  ),
}
