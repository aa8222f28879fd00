/* The search indexes that Redis has saved: their layouts, a load, and a full sync. */

import { expect, test } from 'vitest'
import type { RedisIndex } from '../../../server/rdb/search/index-definitions.ts'
import { request, requests } from '../../simulation/world/client.ts'
import { Life } from '../../simulation/world/life.ts'
import { parsed } from '../commands/search/search-room.ts'
import { read } from '../rdb/recorder.ts'
import {
  HINDI_INDEX,
  productsIndex,
  rdbWithIndexes,
  rdbWithModule,
  SHAPES_INDEX,
} from '../rdb/redis-indexes.ts'
import { NodeGroup } from './group.ts'

function contentsOf(bytes: Buffer) {
  const [indexes, ignored]: [RedisIndex[], string[]] = [[], []]
  read(bytes, [7], { onIndex: index => indexes.push(index), onIgnored: what => ignored.push(what) })
  return { indexes: indexes.map(index => ({ ...index, words: index.words.join(' ') })), ignored }
}

test.each([19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29])('version %i', version => {
  const vector = 'TYPE FLOAT32 DIM 2 DISTANCE_METRIC COSINE'
  const graph = `${vector} M 12 EF_CONSTRUCTION 100 EF_RUNTIME 20`
  const words =
    'ON HASH PREFIX 1 p: SCORE 0.5 LANGUAGE german STOPWORDS 1 und SCHEMA ' +
    'name AS title TEXT WEIGHT 2 NOSTEM SORTABLE UNF kind TAG SEPARATOR ; CASESENSITIVE INDEXMISSING ' +
    `price NUMERIC shop GEO NOINDEX flat VECTOR FLAT 6 ${vector} ` +
    `graph VECTOR HNSW ${version < 25 ? `12 ${graph}` : `14 ${graph} EPSILON 0.01`}`
  expect(contentsOf(rdbWithIndexes(version, productsIndex(version)))).toEqual({
    indexes: [{ name: 'products', words, aliases: ['shop'], synonyms: [['drinks', 'tee']] }],
    ignored: [],
  })
})

test('a version or layout that is not known is skipped with a warning', () => {
  const whole = productsIndex(26)
  const cases = [
    rdbWithIndexes(30, productsIndex(30)),
    rdbWithIndexes(26, [...whole, 0]),
    rdbWithIndexes(26, whole.with(2, 2 ** 40)),
    ...whole.map((_, end) => rdbWithIndexes(26, whole.slice(0, end))),
  ]
  for (const bytes of cases) {
    expect(contentsOf(bytes)).toEqual({
      indexes: [],
      ignored: [expect.stringMatching(/form \(ft_index0 \d\d\)/)],
    })
  }
})

const payload = rdbWithIndexes(26, productsIndex(26), SHAPES_INDEX, HINDI_INDEX).latin1Slice()
const FOUND = '*2\r\n:1\r\n$3\r\np:1'

test('a load defines them, names what cannot be built, and the next save keeps them', () => {
  const group = new NodeGroup()
  const { a } = group
  a.disk.install('/dump.rdb', payload)
  group.restart(a)
  expect(a.log.join()).toMatch(/The index 'hindi' is kept, but cannot be used: .*hindi/)
  group.ask(a, 'HSET', 'p:1', 'area', 'POINT(179.5 0)')
  group.ask(a, 'HSET', 'p:1', 'name', 'Tee')
  group.ask(a, 'SAVE')
  group.restart(a)
  const within = ['@area:[WITHIN $p]', 'PARAMS', '2', 'p', 'POLYGON((179 -1, -179 0, 179 1))', 'DIALECT', '2']
  for (const server of [a, group.replica('b')]) {
    expect(group.ask(server, 'FT.SEARCH', 'shop', '@title:tee', 'NOCONTENT')).toBe(FOUND)
    expect(group.ask(server, 'FT.SEARCH', 'shapes', ...within, 'NOCONTENT')).toBe(FOUND)
  }
})

test('so does a full sync from Redis, whose stream goes on with its commands', () => {
  const group = new NodeGroup()
  const { world } = group
  const stream = requests([
    'SELECT 0',
    '_FT._ALTERIFNX products SCHEMA ADD new TAG',
    'HSET p:1 new x',
  ]).latin1Slice()
  world.network.listen(new Life(world.time, 'redis'), 6379, connection => {
    let heard = ''
    const send = (text: string) => connection.send(Buffer.from(text, 'latin1'), 0, text.length)
    const data = (chunk: Uint8Array, n: number): void => {
      heard += Buffer.from(chunk).latin1Slice(0, n)
      heard = heard.replace(
        /\*\d+\r\n\$\d+\r\n(pING|REPLCONF(?!\r\n\$3\r\nACK)|PSYNC)\r\n/g,
        (whole, name) => {
          if (name === 'PSYNC')
            send(`+FULLRESYNC ${'a'.repeat(40)} 0\r\n$${payload.length}\r\n${payload}${stream}`)
          else send(whole === request(['pING']) ? '+PONG\r\n' : '+OK\r\n')
          return ''
        },
      )
    }
    connection.open({ data, closed() {} })
  })
  const replica = group.replica('b', 'redis')
  world.run(200)
  expect(group.ask(replica, 'FT.SEARCH', 'shop', '@new:{x}', 'NOCONTENT')).toBe(FOUND)
})

function answersAfterLoading(file: Buffer, ...lines: string[]) {
  const group = new NodeGroup()
  group.a.disk.install('/dump.rdb', file.latin1Slice())
  group.restart(group.a)
  return lines.map(line => parsed(`${group.ask(group.a, ...line.split(' '))}\r\n`))
}

test('synonyms and dictionaries are loaded', () => {
  const dictionary = rdbWithModule('scdtype00', 1, [
    2,
    1,
    'd\0',
    2,
    'x\0',
    { double: 1 },
    'y\0',
    { double: 2 },
  ])
  expect(answersAfterLoading(dictionary, 'FT.DICTDUMP d')).toEqual([['x', 'y']])
  expect(answersAfterLoading(rdbWithIndexes(26, productsIndex(26)), 'FT.SYNDUMP shop')).toEqual([
    ['tee', ['drinks']],
  ])
})

test.each([
  [0, 3, ['Tea2', null]],
  [1, 0, []],
  [1, 3, ['Tea2', 'p2']],
  [2, 60_000, ['Tea59999', 'p59999']],
])('suggestions of version %i are loaded: %i', (version, count, best) => {
  const entries = Array.from({ length: count }, (_, n) =>
    [`Tea${n}\0`, { double: n + 1 }, `p${n}\0`, 0].slice(0, 2 + version),
  )
  const file = rdbWithModule('trietype0', version, [count, ...entries.flat()], 's')
  expect(answersAfterLoading(file, 'FT.SUGLEN s', 'FT.SUGGET s t MAX 1 WITHPAYLOADS')).toEqual([count, best])
})
