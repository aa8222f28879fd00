// The rows for time series, beside Redis 8.8 with its module.
import { digits, send } from '../pour.ts'
import { any, type Details, encode, level, random, rows, type Workload } from '../row.ts'

const START = 1_700_000_000_000
const INTERVAL_MS = 1000
/** Of each series. They nearly fill one chunk, which is the peer's best case for memory. */
const SAMPLES = 560
const BATCH = 20
const BATCHES = SAMPLES / BATCH
/** Series with the same value of the label `rack`. */
const RACK = 10

const count = (keys: number): number => RACK * Math.ceil(keys / 50 / RACK)
const key = (n: number, keys: number): string => `sensor:${any(n, count(keys))}`
const rack = (n: number, keys: number): string => `rack=${any(n, count(keys) / RACK)}`
const value = (n: number): string => (20 + 5 * random(n)).toFixed(2)
const time = (sample: number): string => String(START + sample * INTERVAL_MS)

function setUp(at: number, hasRule: boolean): string {
  const name = `sensor:${digits(at)}`
  const labels = ['LABELS', 'unit', 'celsius', 'rack', digits(Math.floor(at / RACK)), 'id', String(at)]
  const create = encode(['TS.CREATE', name, 'DUPLICATE_POLICY', 'LAST', ...labels])
  if (!hasRule) return create
  const rule = ['TS.CREATERULE', name, `${name}:avg`, 'AGGREGATION', 'avg', '60000']
  return create + encode(['TS.CREATE', `${name}:avg`]) + encode(rule)
}

function batch(at: number): string {
  const name = `sensor:${digits(Math.floor(at / BATCHES))}`
  const first = BATCH * (at % BATCHES)
  const samples = Array.from({ length: BATCH }, (_, i) => [name, time(first + i), value(BATCH * at + i)])
  return encode(['TS.MADD', ...samples.flat()])
}

function sensors(hasRule: boolean): Details {
  return {
    peer: { maker: 'redis-8.8', module: 'redistimeseries.so' },
    async data({ port }, { keys }) {
      await send(port, count(keys), at => setUp(at, hasRule), hasRule ? 3 : 1)
      await send(port, BATCHES * count(keys), batch, 1 + BATCH)
    },
  }
}

const plain = sensors(false)
const row = rows('types', [16])
const add = (n: number, keys: number): string[] => ['TS.ADD', key(n, keys), '*', value(n)]
const byMinute = ['-', '+', 'AGGREGATION', 'avg', '60000']
const byUnit = ['GROUPBY', 'unit', 'REDUCE', 'max']

// Those that read come first, so that they see the same samples in every round.
export const timeSeriesRows: Workload[] = [
  row('TS.GET', (n, keys) => ['TS.GET', key(n, keys)], { ...plain, bars: { cpu: level, memory: level } }),
  row('TS.RANGE 100', (n, keys) => ['TS.RANGE', key(n, keys), time(200), time(299)], {
    ...plain,
    weight: 20,
  }),
  row('TS.RANGE avg', (n, keys) => ['TS.RANGE', key(n, keys), ...byMinute], { ...plain, weight: 10 }),
  row('TS.MGET 10', (n, keys) => ['TS.MGET', 'WITHLABELS', 'FILTER', rack(n, keys)], {
    ...plain,
    weight: 20,
  }),
  row(
    'TS.MRANGE 10 grouped',
    (n, keys) => ['TS.MRANGE', ...byMinute, 'WITHLABELS', 'FILTER', rack(n, keys), ...byUnit],
    { ...plain, weight: 40 },
  ),
  row('TS.ADD earlier', (n, keys) => ['TS.ADD', key(n, keys), time(n % SAMPLES), value(n)], {
    ...plain,
    weight: 10,
  }),
  row('TS.ADD', add, plain),
  row(
    'TS.MADD 10',
    (n, keys) => ['TS.MADD', ...Array.from({ length: 10 }, (_, i) => add(10 * n + i, keys).slice(1)).flat()],
    {
      ...plain,
      weight: 8,
    },
  ),
  row('TS.ADD with a rule', add, sensors(true)),
].flat()
