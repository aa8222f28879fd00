// The rows for arrays, beside Redis 8.8.
import { digits, send } from '../pour.ts'
import { type Details, encode, level, random, rows, type Workload } from '../row.ts'

const PER_REQUEST = 100
const peer = { maker: 'redis-8.8' } as const
const withMemory = { bars: { cpu: level, memory: level } }

const below = (n: number, count: number): number => Math.floor(random(n) * count)
const text = (n: number): string => `event ${digits(n)} ${'x'.repeat(below(n + 7, 40))}`
const reading = (n: number): string => `${below(n, 100_000)}`
const far = (n: number): string => `${n * 1_000_003}`

/** One array with as many elements as there would be keys. */
function filled(element: (n: number) => string): Details {
  const part = (at: number) => Array.from({ length: PER_REQUEST }, (_, i) => element(at * PER_REQUEST + i))
  return {
    peer,
    data: (server, { keys }) =>
      send(server.port, Math.ceil(keys / PER_REQUEST), at => encode(['ARINSERT', 'a', ...part(at)])),
  }
}

const texts = filled(text)
const readings = filled(reading)
const sparse: Details = {
  peer,
  data: (server, { keys }) =>
    send(server.port, keys / 10, at => encode(['ARSET', 'a', far(at), reading(at)])),
}
const rings: Details = {
  peer,
  data: (server, { keys }) => send(server.port, keys, at => encode(ring(at % (keys / 20), at))),
}

function ring(key: number, n: number): string[] {
  return ['ARRING', `ring:${digits(key)}`, '20', text(n)]
}

function range(n: number, keys: number, length: number): string[] {
  const start = below(n, keys - length)
  return ['a', `${start}`, `${start + length - 1}`]
}

const row = rows('types', [16])

export const arrayRows: Workload[] = [
  row('ARSET', (n, keys) => ['ARSET', 'a', `${below(n, keys)}`, text(n)], { ...texts, ...withMemory }),
  row('ARSET integers', (n, keys) => ['ARSET', 'a', `${below(n, keys)}`, reading(n + 1)], {
    ...readings,
    ...withMemory,
  }),
  row('ARSET sparse', (n, keys) => ['ARSET', 'a', far(below(n, keys / 10)), reading(n)], {
    ...sparse,
    ...withMemory,
  }),
  row('ARGET', (n, keys) => ['ARGET', 'a', `${below(n, keys)}`], texts),
  row('ARINSERT', n => ['ARINSERT', 'a', text(n)], { peer, ...withMemory }),
  row('ARRING', (n, keys) => ring(below(n, keys / 20), n), { ...rings, ...withMemory }),
  row('ARGETRANGE 100', (n, keys) => ['ARGETRANGE', ...range(n, keys, 100)], { ...texts, weight: 8 }),
  row('AROP SUM 1000', (n, keys) => ['AROP', ...range(n, keys, 1000), 'SUM'], { ...readings, weight: 16 }),
  row('ARGREP 1000', (n, keys) => ['ARGREP', ...range(n, keys, 1000), 'MATCH', '777'], {
    ...texts,
    weight: 50,
  }),
].flat()
