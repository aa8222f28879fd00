/* Queries and scans that take long: the clock advances whenever they look at it. */

import { describe, expect, test } from 'vitest'
import { parseAggregate } from '../../../../server/search/aggregate/request.ts'
import type { Answer } from '../../../../server/search/steps.ts'
import { Args } from '../../../../shared/resp/args.ts'
import { parsed, SearchRoom } from './search-room.ts'

const DOCUMENTS = 1500

class SlowRoom extends SearchRoom {
  readonly client = this.connect()

  constructor() {
    super()
    for (let n = 0; n < DOCUMENTS; n++) this.ask(`HSET ${n} n ${n} t old${n}`)
  }

  slow(): this {
    this.usPerLook = 600
    return this
  }

  /** Undefined if the client waits. */
  begin(line: string) {
    return parsed(this.raw(line.split(' '), this.client))
  }

  /** Gives slices until the client has its reply. */
  finish(between: () => void = () => {}) {
    for (between(); this.node.search.runner.slice(500);) between()
    this.engine.endTurn()
    return this.heard(this.client)
  }
}

const indexed = (): SlowRoom => new SlowRoom().load('FT.CREATE i SCHEMA n NUMERIC t TAG').slow()

test('others are served during a query, and the next request of its client follows it', () => {
  const room = indexed()
  expect([room.begin('FT.SEARCH i -@t:{old0} LIMIT 0 0'), room.begin('PING')]).toEqual([undefined, undefined])
  expect(room.ask('PING')).toBe('PONG')
  expect(room.finish()).toBe(`*1\r\n:${DOCUMENTS - 1}\r\n+PONG\r\n`)
})

test('a query waits for the scan, but no longer than its own TIMEOUT', () => {
  const room = new SlowRoom().slow().load('FT.CREATE i SCHEMA n NUMERIC')
  expect(room.info()).toMatchObject({ indexing: 1 })
  for (const command of ['FT.SEARCH', 'FT.AGGREGATE']) {
    expect(room.begin(`${command} i * TIMEOUT 5`)).toBeUndefined()
    expect(parsed(room.finish())).toBe('-Timeout limit was reached: the index is being built')
  }
  expect(room.begin('FT.SEARCH i * LIMIT 0 0')).toBeUndefined()
  expect(room.pipeline('MULTI', 'FT.SEARCH i * TIMEOUT 5', 'EXEC')).toMatch(
    /\[-Timeout limit was reached: .*\]$/,
  )
  expect(parsed(room.finish())).toEqual([DOCUMENTS])
})

test('after FT.ALTER only the queries of new fields wait', () => {
  const room = indexed().load('FT.ALTER i SCHEMA ADD n AS m NUMERIC')
  expect(room.begin('FT.SEARCH i @n:[7] LIMIT 0 0')).toEqual([1])
  expect(room.begin('FT.SEARCH i @m:[7] LIMIT 0 0')).toBeUndefined()
  expect(parsed(room.finish())).toEqual([1])
})

test('a timeout is an error, not a part of the results', () => {
  const room = indexed()
  room.begin('FT.SEARCH i -@t:{x} TIMEOUT 2')
  expect([parsed(room.finish()), room.node.search.runner.timeouts]).toEqual(['-Timeout limit was reached', 1])
})

test('with search-on-timeout return, a query gives what it has found and a warning, but a cursor fails', () => {
  const room = indexed()
  room.server.store.set([['search-on-timeout', 'return']])
  const answer = (request: string) => {
    room.begin(request)
    return parsed(room.finish())
  }
  const [found] = answer('FT.SEARCH i -@t:{x} LIMIT 0 0 TIMEOUT 2')
  expect(found).toBeGreaterThan(0)
  expect(found).toBeLessThan(DOCUMENTS)
  const grouped = 'FT.AGGREGATE i -@t:{x} GROUPBY 0 REDUCE COUNT 0 AS n TIMEOUT 2'
  expect(Number(answer(grouped)[1][1])).toBeLessThan(DOCUMENTS)
  expect(answer(`${grouped} WITHCURSOR`)).toBe('-Timeout limit was reached')
  room.client.resp3 = true
  room.begin('FT.SEARCH i -@t:{x} LIMIT 0 0 TIMEOUT 2')
  expect(room.finish()).toMatch(/warning.*Timeout limit was reached/s)
})

test.each(['FT.DROPINDEX i', 'SWAPDB 0 1', 'FLUSHALL'])('%s ends a query', request => {
  const room = indexed()
  room.begin('FT.SEARCH i -@t:{x}')
  room.ask(request)
  expect(parsed(room.finish())).toMatch(/^-ERR The index was dropped or its data replaced/)
})

test('the query of a client that has left gets no more time', () => {
  const room = indexed()
  room.begin('FT.SEARCH i -@t:{x}')
  room.engine.disconnected(room.client)
  expect([room.node.search.runner.slice(500), room.finish()]).toEqual([false, ''])
})

test.each(['@t:{old*}', `@n:[0,${DOCUMENTS}]`])(
  'while keys change, %s finds the others once, and only matches',
  query => {
    const room = indexed()
    const changed = new Set<string>()
    room.begin(`FT.SEARCH i ${query} LIMIT 0 9999 TIMEOUT 0`)
    const [, ...results] = parsed(
      room.finish(() => {
        // Terms and documents end, and others get their numbers.
        for (let n = 0; n < 5; n++) {
          const key = String((changed.size * 211) % DOCUMENTS)
          changed.add(key)
          room.load(n === 0 ? `HSET ${key} n -1 t other` : `DEL ${key}`, `HSET new${key} n -1 t new${key}`)
        }
      }),
    )
    const keys = results.filter((_, n) => n % 2 === 0)
    expect(changed.size).toBeGreaterThan(50)
    expect(new Set(keys).size).toBe(keys.length)
    expect(keys.filter(key => !changed.has(key))).toHaveLength(DOCUMENTS - changed.size)
    expect(results.filter((fields, n) => n % 2 === 1 && !fields[3].startsWith('old'))).toEqual([])
  },
)

const REWRITES = {
  'in place': (key: string, fields: string) => [`HSET ${key} ${fields}`],
  'as a new key': (key: string, fields: string) => [`DEL ${key}`, `HSET ${key} ${fields}`],
  'as a large document': (key: string, fields: string) => [`DEL ${key}`, `HSET ${key} ${fields} w ${LARGE}`],
}
const LARGE = Array.from({ length: 6000 }, (_, n) => `word${n % 900}`).join()

describe.each(Object.entries(REWRITES))('documents that are rewritten %s meanwhile', (how, rewrite) => {
  const isLarge = how.includes('large')

  test.each(['@t:{o*}', `@n:[-${DOCUMENTS},${DOCUMENTS}]`, '-@t:{x}', '*'])('are found once by %s', query => {
    const room = new SlowRoom().load('FT.CREATE i SCHEMA n NUMERIC t TAG w TEXT').slow()
    room.begin('FT.SEARCH i * LIMIT 0 0 TIMEOUT 0')
    room.finish()
    let count = 0
    expect(room.begin(`FT.SEARCH i ${query} LIMIT 0 9999 RETURN 1 n TIMEOUT 0`)).toBeUndefined()
    const reply = room.finish(() => {
      for (let n = 0; n < 3 && count < (isLarge ? 6 : 200); n++) {
        const key = String(DOCUMENTS - 1 - ((++count * 211) % 300))
        room.load('MULTI', ...rewrite(key, `n -${count} t oa${count}`), 'EXEC')
      }
    })
    const [total, ...results] = parsed(reply)
    expect([total, new Set(results.filter((_, n) => n % 2 === 0)).size]).toEqual([DOCUMENTS, DOCUMENTS])
  })
})

test('the nearest documents are found while they are replaced', () => {
  const room = new SlowRoom()
  const vector = (n: number) => Buffer.from(Float32Array.of(n + 0.1).buffer).toString('latin1')
  const put = (n: number) => room.raw(['HSET', `${n}`, 'v', vector(n)])
  for (let n = 0; n < DOCUMENTS; n++) put(n)
  room.load('FT.CREATE i SCHEMA n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2').slow()
  room.begin('FT.SEARCH i * LIMIT 0 0 TIMEOUT 0')
  room.finish()
  const query = ['FT.SEARCH', 'i', '-@n:[-2,-1]=>[KNN 3 @v $q AS d]', 'PARAMS', '2', 'q', vector(0)]
  const options = 'SORTBY d NOCONTENT DIALECT 2 TIMEOUT 0'.split(' ')
  expect(parsed(room.raw([...query, ...options], room.client))).toBeUndefined()
  const reply = room.finish(() => {
    room.load('MULTI', 'DEL 1')
    put(1)
    room.load('EXEC')
  })
  expect(parsed(reply)).toEqual([3, '0', '1', '2'])
})

test.each(['-@t:{new}', '-@t:{ne*}', '-@w:new', '-(-(-newed))'])(
  '%s excludes what gets that term meanwhile',
  query => {
    const room = new SlowRoom().load('FT.CREATE i SCHEMA n NUMERIC t TAG t AS w TEXT').slow()
    room.begin('FT.SEARCH i * LIMIT 0 0 TIMEOUT 0')
    room.finish()
    expect(room.begin(`FT.SEARCH i ${query} LIMIT 0 9999 NOCONTENT TIMEOUT 0`)).toBeUndefined()
    room.load('HSET 7 t new', 'HSET 8 n -1')
    const [total, ...keys] = parsed(room.finish())
    expect([total, keys.includes('7'), keys.includes('8')]).toEqual([DOCUMENTS - 1, false, true])
  },
)

test('a selective query does not pause, however broad its other clauses are', () => {
  const room = indexed()
  room.usPerLook = 2000
  const query = '@n:[-inf,inf](-@t:{x})@t:{old7|old8}'
  expect(room.begin(`FT.SEARCH i ${query} NOCONTENT SORTBY n`)).toEqual([2, '7', '8'])
})

test('a key that comes back under another number is not found twice', () => {
  const room = new SlowRoom().load('FT.CREATE i SCHEMA n NUMERIC')
  const [[, [, key]], cursor] = room.ask('FT.AGGREGATE i * LOAD 1 __key WITHCURSOR COUNT 1')
  room.load(`DEL ${key}`)
  for (let n = 0; n < DOCUMENTS; n += 100) room.load(`DEL ${n}`)
  room.load(`HSET ${key} n 1`)
  const [[, ...rows]] = room.ask(`FT.CURSOR READ i ${cursor} COUNT 9999`)
  expect(rows.length).toBeGreaterThan(DOCUMENTS - 20)
  expect(rows).not.toContainEqual(['__key', key])
})

test('a scan that has passed only empty buckets begins again when the database is swapped', () => {
  const room = new SlowRoom().load('SWAPDB 0 1')
  const keys = Array.from({ length: DOCUMENTS }, (_, n) => `k${n}`)
  room.load(['MSET', ...keys.flatMap(key => [key, ''])])
  room.load(['DEL', ...room.ask('SCAN 0 COUNT 100')[1]])
  room.load('FT.CREATE i SCHEMA n NUMERIC', 'SWAPDB 0 1', 'SWAPDB 0 1').slow()
  room.node.search.indexes.slice(500)
  room.load('SWAPDB 0 1').begin('FT.SEARCH i * LIMIT 0 0')
  expect(parsed(room.finish())).toEqual([DOCUMENTS])
})

test('a cursor ends if the key patterns change while the rows of other shards are gathered', () => {
  const room = indexed().load('ACL SETUSER u ~* +@all')
  const { aggregations, indexes } = room.node.search
  const index = indexes.get('i')
  const words = Args.ofList('FT.AGGREGATE i * WITHCURSOR COUNT 1'.split(' '))
  const steps = aggregations.answer(index, parseAggregate(words, index.definition, 2), 'u', function* () {
    yield
    return [[], []].values() as never
  })
  steps.next()
  room.load('ACL SETUSER u resetkeys')
  const numbers: number[] = []
  const reply = { array() {}, map() {}, integer: (n: number) => numbers.push(n) }
  ;(steps.next().value as Answer)(reply as never)
  expect(numbers.at(-1)).toBeGreaterThan(0)
  expect(() => aggregations.read(index, numbers.at(-1)!, 'u', 0)).toThrow('Cursor not found')
})
