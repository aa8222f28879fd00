// The rows for filters and sketches, beside RedisBloom.
import { digits, send } from '../pour.ts'
import { any, type Details, encode, level, random, rows, type Workload } from '../row.ts'

const KEYS = 500
const FILLS = 20

const key = (n: number): string => `sketch:${any(n, KEYS)}`
const item = (n: number): string => `user:${digits(n)}`
/** Rank r of a million comes in proportion to 1/r. */
const popular = (n: number): string => item(Math.floor(1_000_000 ** random(~n)))
const latency = (n: number): string => (-20 * Math.log(1 - random(~n))).toFixed(3)
const several = (n: number, count: number, of: (n: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => of(count * n + i))

/** Many values, each made by the command `create` and then given FILLS times the command `fill`. */
function filled([create, ...settings]: string[], fill: string, words: (n: number) => string[]): Details {
  const keyAt = (at: number): string => `sketch:${digits(at % KEYS)}`
  return {
    peer: { maker: 'redis-8.8', module: 'redisbloom.so' },
    async data({ port }) {
      await send(port, KEYS, at => encode([create!, keyAt(at), ...settings]))
      await send(port, FILLS * KEYS, at => encode([fill, keyAt(at), ...words(at)]))
    },
  }
}

const blooms = filled(['BF.RESERVE', '0.01', '10000'], 'BF.MADD', n => several(n, 50, item))
const cuckoos = filled(['CF.RESERVE', '10000'], 'CF.INSERT', n => ['ITEMS', ...several(n, 50, item)])
const counts = filled(['CMS.INITBYDIM', '2000', '5'], 'CMS.INCRBY', n => [popular(n), '1'])
const tops = filled(['TOPK.RESERVE', '20', '200', '5', '0.9'], 'TOPK.ADD', n => several(n, 50, popular))
const digests = filled(['TDIGEST.CREATE'], 'TDIGEST.ADD', n => several(n, 40 + (n % 27), latency))

const row = rows('types', [16])
const measured = (details: Details): Details => ({ ...details, bars: { cpu: level, memory: level } })

export const sketchRows: Workload[] = [
  row('BF.ADD', n => ['BF.ADD', key(n), item(n)], measured(blooms)),
  row('BF.EXISTS', n => ['BF.EXISTS', key(n), item(n)], blooms),
  row('BF.MADD 10', n => ['BF.MADD', key(n), ...several(n, 10, item)], { ...blooms, weight: 3 }),
  row('CF.ADD', n => ['CF.ADD', key(n), item(n)], measured(cuckoos)),
  row('CF.EXISTS', n => ['CF.EXISTS', key(n), item(n)], cuckoos),
  row('CMS.INCRBY', n => ['CMS.INCRBY', key(n), popular(n), '1'], measured(counts)),
  row('CMS.QUERY', n => ['CMS.QUERY', key(n), popular(n)], counts),
  // Its reply for an item that expels none looks like a miss.
  row('TOPK.ADD', n => ['TOPK.ADD', key(n), popular(n)], { ...measured(tops), readShare: 1 }),
  row('TOPK.LIST', n => ['TOPK.LIST', key(n)], { ...tops, weight: 3 }),
  row('TDIGEST.ADD', n => ['TDIGEST.ADD', key(n), latency(n)], measured(digests)),
  row('TDIGEST.QUANTILE', n => ['TDIGEST.QUANTILE', key(n), '0.5', '0.99'], { ...digests, weight: 2 }),
].flat()
