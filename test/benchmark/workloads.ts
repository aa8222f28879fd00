/*
 * The rows of the comparison: the requests, the data that they need, and the bars that they are held to.
 * Keys and elements are named as redis-benchmark names them. Neighbours with the same `data` share one fill.
 */
import { channel } from './closed-load.ts'
import { ask, info } from './contestants.ts'
import { geoadd } from './positions.ts'
import { digits, pour, pourStream, send, type Type } from './pour.ts'
import { any, type Details, encode, level, random, rows, type Workload } from './row.ts'
import { prepareScripts, scripts } from './scripts.ts'
import { arrayRows } from './types/arrays.ts'
import { jsonRows } from './types/json.ts'
import { sketchRows } from './types/sketches.ts'
import { timeSeriesRows } from './types/time-series.ts'

const standard = rows('standard', [16, 1])
const traffic = rows('traffic', [16])
const weak = rows('weak', [16])
const threads = rows('threads', [1])
const more = rows('more', [16, 1])

const key = (n: number, keys: number) => `key:${any(n, keys)}`
const element = (n: number, keys: number) => `element:${any(n, keys)}`
const tenKeys = (n: number, keys: number) => Array.from({ length: 10 }, (_, i) => key(10 * n + i, keys))
const value = 'x'.repeat(64)

/** SET and GET of existing keys with values of this size. */
function strings(bytes: number, count: (keys: number) => number) {
  const text = 'x'.repeat(bytes)
  const perRequest = Math.ceil(5000 / bytes)
  const pair = (at: number, keys: number) => [`key:${digits(at % count(keys))}`, text]
  const data: Workload['data'] = (server, { keys }) =>
    send(server.port, Math.ceil(count(keys) / perRequest), at => {
      const pairs = Array.from({ length: perRequest }, (_, i) => pair(at * perRequest + i, keys))
      return encode(['MSET', ...pairs.flat()])
    })
  return {
    data,
    set: (n: number, keys: number) => ['SET', key(n, count(keys)), text],
    get: (n: number, keys: number) => ['GET', key(n, count(keys))],
  }
}

const { data, set, get } = strings(64, keys => keys)
const tenth = strings(64, keys => Math.ceil(keys / 10))
const kilobyte = strings(1000, keys => Math.ceil(keys / 20))
const large = strings(100_000, keys => Math.ceil(keys / 2000))

const filled = (type: Type, name: string, elements?: number): Details => ({
  data: (server, { keys }) => pour(server.port, type, name, elements ?? keys),
})

const drained = (type: Type, name: string): Details => ({
  data: (server, { requests }) => pour(server.port, type, name, requests),
  drains: true,
})

const list = filled('list', 'mylist', 1000)
const sorted = filled('zset', 'z')
const tls: Details = { data, tls: true, weight: 2, bars: { rate: { atLeast: 1 }, cpu: level } }
const threaded: Details = { data, ioThreads: 2, bars: { mainThread: { atMost: 0.5 } } }
const alone: Details = { clients: 1, bars: { p50: level, cpu: level } }

const cacheBytes = 48 * 1024 * 1024
const page = 'x'.repeat(512)
const store = (rank: number) => ['SET', `key:${digits(rank)}`, page, 'EX', String(600 + (rank % 600))]

/** Rank r of a million is asked for in proportion to 1/r. */
function cacheRequest(n: number): string[] {
  const rank = Math.floor(1_000_000 ** random(n))
  return n % 10 === 0 ? store(rank) : ['GET', `key:${digits(rank)}`]
}

const cache: Details = {
  readShare: 0.9,
  bars: { cpu: level, hitRate: { atLeast: 1 } },
  data: async server => {
    await ask(server, 'CONFIG', 'SET', 'maxmemory', cacheBytes, 'maxmemory-policy', 'allkeys-lru')
    const client = await server.connect()
    // The replies are ignored: Redis 8.8 refuses a write now and then while it fills up.
    for (let rank = 120_000; rank > 0; rank -= 500) {
      client.write(Array.from({ length: 500 }, (_, i) => encode(store(rank - i))).join(''))
      for (let i = 0; i < 500; i++) await client.next()
    }
    client.close()
    if (!((await info(server, 'evicted_keys')) > 0)) throw new Error('the cache does not evict')
  },
}

function transaction(n: number, keys: number): string[] {
  const watched = key(n >> 2, keys)
  return [['WATCH', watched], ['MULTI'], ['SET', watched, value], ['EXEC']][n % 4]!
}

/** Three dense HyperLogLogs. */
const counted: Details = {
  data: server =>
    send(server.port, 600, at => {
      const elements = Array.from({ length: 100 }, (_, i) => `element:${digits(100 * at + i)}`)
      return encode(['PFADD', `hll:${at % 3}`, ...elements])
    }),
}

const places = 100_000
const placed: Details = {
  data: server => send(server.port, places, at => encode(geoadd('places', at))),
  weight: 40,
}
const circle = ['GEOSEARCH', 'places', 'FROMLONLAT', '10', '49', 'BYRADIUS', '16.9', 'km']
const bits: Details = {
  data: async server => void (await ask(server, 'SETBIT', 'bits', 2 ** 23 - 1, 1)),
  requests: 300,
}

/** In the form that pourStream() writes. */
const entryId = (at: number) => String(1_700_000_000_000 + at)

/** An entry is acknowledged 1,000 entries later, when it has been read on whichever connection. */
function consume(n: number): string[] {
  if (n % 2 === 1) return ['XACK', 's', 'g', `${entryId((n >> 1) - 1000)}-0`]
  return ['XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', '1', 'STREAMS', 's', '>']
}

const consumed: Details = {
  weight: 3,
  drains: true,
  data: async (server, { requests }) => {
    await pourStream(server.port, 's', Math.ceil(requests / 2))
    await ask(server, 'XGROUP', 'CREATE', 's', 'g', '0')
  },
}

export const workloads: Workload[] = [
  standard('PING inline', () => 'PING'),
  standard('PING', () => ['PING']),
  standard('INCR', (n, keys) => ['INCR', `counter:${any(n, keys)}`]),
  standard('LPUSH', () => ['LPUSH', 'mylist', value]),
  standard('RPUSH', () => ['RPUSH', 'mylist', value]),
  standard('LPOP', () => ['LPOP', 'mylist'], drained('list', 'mylist')),
  standard('RPOP', () => ['RPOP', 'mylist'], drained('list', 'mylist')),
  standard('SADD', (n, keys) => ['SADD', 'myset', element(n, keys)]),
  standard('HSET', (n, keys) => ['HSET', 'myhash', element(n, keys), value]),
  standard('SPOP', () => ['SPOP', 'myset'], drained('set', 'myset')),
  standard('ZADD', (n, keys) => ['ZADD', 'myzset', any(~n, keys), element(n, keys)], { weight: 2 }),
  standard('ZPOPMIN', () => ['ZPOPMIN', 'myzset'], { ...drained('zset', 'myzset'), weight: 2 }),
  standard('XADD', () => ['XADD', 'mystream', '*', 'myfield', value], { weight: 1.5 }),
  ...[100, 300, 500, 600].map(count =>
    standard(`LRANGE ${count}`, () => ['LRANGE', 'mylist', '0', `${count - 1}`], {
      ...list,
      weight: count / 25,
    }),
  ),
  standard('SET', set, { data }),
  standard('GET', get, { data }),
  standard('MSET 10', (n, keys) => ['MSET', ...tenKeys(n, keys).flatMap(k => [k, value])], {
    data,
    weight: 7,
  }),
  weak('MGET 10', (n, keys) => ['MGET', ...tenKeys(n, keys)], { data, weight: 5 }, [16, 1]),
  weak('EXISTS 10', (n, keys) => ['EXISTS', ...tenKeys(n, keys)], { data, weight: 4 }),
  weak('WATCH MULTI SET EXEC', transaction, { data }),
  weak('busy neighbours GET', get, { data, ...alone, busyLoops: 4, requests: 300 }, [1]),
  traffic('1000 connections SET', set, { data, clients: 1000 }, [1]),
  traffic('1000 connections GET', get, { data, clients: 1000 }, [1]),
  traffic('tenth of the keys SET', tenth.set, { data: tenth.data, tenthOf: 'SET' }),
  traffic('tenth of the keys GET', tenth.get, { data: tenth.data, tenthOf: 'GET' }),
  traffic('1KB SET', kilobyte.set, { data: kilobyte.data, weight: 4 }),
  traffic('1KB GET', kilobyte.get, { data: kilobyte.data, weight: 2 }),
  traffic('100KB SET', large.set, { data: large.data, requests: 200 }, [1]),
  traffic('100KB GET', large.get, { data: large.data, requests: 1000 }, [1]),
  traffic('PUBLISH to 50', () => ['PUBLISH', channel, value], { clients: 4, subscribers: 50, weight: 16 }),
  traffic('cache', cacheRequest, cache, [16, 1]),
  weak('INCRBYFLOAT', (n, keys) => ['INCRBYFLOAT', `counter:${any(n, keys / 100)}`, '0.1'], { weight: 2 }),
  weak('PFCOUNT of 3', () => ['PFCOUNT', 'hll:0', 'hll:1', 'hll:2'], { ...counted, requests: 800 }),

  more('SET', set, { data }, [64]),
  more('GET', get, { data }, [64]),
  more('SET EX', (n, keys) => [...set(n, keys), 'EX', '1000'], { data }),
  more('PING by 8', () => ['PING'], { clients: 8, bars: { p99: { atMost: 1.1 }, cpu: level } }, [1]),
  more('PING each 5 ms', () => ['PING'], { ...alone, pauseMs: 5, requests: 40 }, [1]),
  more('HGET', (n, keys) => ['HGET', 'h', element(n, keys)], filled('hash', 'h')),
  more('ZRANK', (n, keys) => ['ZRANK', 'z', element(n, keys)], { ...sorted, weight: 2 }),
  more('ZRANGE 100', (_, keys) => ['ZRANGE', 'z', `${keys >> 1}`, `${(keys >> 1) + 99}`], {
    ...sorted,
    weight: 6,
  }),
  more('SETBIT', (n, keys) => ['SETBIT', `bits:${any(n, keys)}`, '77', '1']),
  more('PFADD', (n, keys) => ['PFADD', 'hll', element(n, keys)]),
  more('PFADD small', (n, keys) => ['PFADD', `hll:${any(n, keys)}`, 'a', 'b', 'c']),
  more('PFCOUNT', () => ['PFCOUNT', 'hll:0'], counted),
  more('GEOADD', n => geoadd('places', n % places), { weight: 2 }),
  more('GEOSEARCH 100 of 100k', () => circle, placed),
  more(
    'GEOSEARCH nearest 100 of 100k',
    () => [...circle, 'ASC', 'COUNT', '100', 'WITHCOORD', 'WITHDIST'],
    placed,
  ),
  more('BITCOUNT 1 MB', () => ['BITCOUNT', 'bits'], bits, [1]),
  more('BITOP AND 1 MB', () => ['BITOP', 'AND', 'both', 'bits', 'bits'], bits, [1]),
  more('XRANGE 100', (_, keys) => ['XRANGE', 's', entryId(keys >> 1), entryId((keys >> 1) + 99)], {
    data: (server, { keys }) => pourStream(server.port, 's', keys),
    weight: 20,
  }),
  more('XREADGROUP XACK', consume, consumed),
  ...scripts.map(({ name, words, weight }) =>
    more(name, () => words, { data: prepareScripts, weight }, [16]),
  ),

  // These need other servers, so they come last.
  arrayRows,
  jsonRows,
  sketchRows,
  timeSeriesRows,
  traffic('TLS SET', set, tls, [16, 1]),
  traffic('TLS GET', get, tls, [16, 1]),
  threads('io-threads SET', set, threaded),
  threads('io-threads GET', get, threaded),
  threads('io-threads TLS SET', set, { ...threaded, tls: true, weight: 12 }),
  threads('io-threads TLS GET', get, { ...threaded, tls: true, weight: 12 }),
].flat()

/** The name by which the command line selects exactly this row: `lrange-100-p16`. */
export function idOf({ name, pipeline }: Workload): string {
  return `${name.toLowerCase().replaceAll(' ', '-')}-p${pipeline}`
}

/** A word selects a group, or the rows whose id is that word or begins with it and a dash. */
export function isCalled(workload: Workload, word: string): boolean {
  return word === 'all' || word === workload.group || `${idOf(workload)}-`.startsWith(`${word}-`)
}
