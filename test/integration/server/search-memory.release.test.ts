/* The query engine's limits of memory that only large requests and documents reach. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { Parts } from '../../../server/search/cluster/parts.ts'
import { parsed, SearchRoom } from '../../unit/commands/search/search-room.ts'

const MIB = 2 ** 20

test('a hash is not read beyond the limit of a result', () => {
  const room = new SearchRoom().load('FT.CREATE i SCHEMA n NUMERIC')
  for (let n = 0; n < 257; n++) room.load([`HSET h ${n}`, 'x'.repeat(MIB)])
  for (const request of ['FT.SEARCH i *', 'FT.AGGREGATE i * LOAD *'])
    expect(room.ask(request)).toMatch(/^-ERR A result would have more than 268435456 bytes/)
})

test('a request of too many arguments is refused', () => {
  const request = ['FT.SEARCH', 'i', '*', 'INKEYS', String(MIB)].concat(new Array(MIB).fill('k'))
  expect(parsed(new SearchRoom().raw(request))).toBe('-ERR A request may have at most 1048576 arguments')
})

test('a result whose JSON is too long for a string is an error of the shard', () => {
  const room = new SearchRoom()
  const { search } = room.node
  const parts = new Parts(room.engine.server, search, null as never, null as never)
  // biome-ignore lint/correctness/useYield: the part is there at once.
  parts.find = function* (_ask, _question, { budget }) {
    budget.take(90 * MIB)
    return { claims: null, total: 1, keys: [], items: [['k', ['\0'.repeat(90 * MIB)]]] }
  }
  expect(() => parts.answer(room.connect(), null as never, {} as never).next()).toThrow(
    'ERR A result is too large to be sent to another node',
  )
  expect(search.indexes.held.bytes).toBe(0)
})

test('a part of a text does not keep the whole in memory', () => {
  setFlagsFromString('--expose-gc')
  const used = (): number => {
    runInNewContext('gc()')
    return process.memoryUsage().heapUsed
  }
  const room = new SearchRoom().load('FT.CREATE i SCHEMA n NUMERIC')
  for (let n = 0; n < 1000; n++) room.load([`HSET ${n} b`, String(n).padEnd(100_000, 'x')])
  const before = used()
  room.load('FT.AGGREGATE i * LOAD 1 b APPLY substr(@b,0,200) AS s GROUPBY 1 @s WITHCURSOR COUNT 1')
  expect(used() - before).toBeLessThan(30 * MIB)
})
