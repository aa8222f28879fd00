/* Values of every type that the peers have, at and around the sizes and numbers where an encoding changes. */
import type { Maker } from '../support/server-process.ts'
import { Random } from './streams/random.ts'

type Request = (string | number)[]

const FAR = 4_102_444_800_000

const around = (...points: number[]): number[] => [...new Set(points.flatMap(n => [n - 1, n, n + 1]))]
const range = (from: number, count: number): number[] => Array.from({ length: count }, (_, i) => from + i)

/** Of integers as text, LZF, embedded strings, RDB's lengths, entries of listpacks, and nodes. */
const LENGTHS = [
  ...around(1, 7, 11, 20, 32, 44, 63, 64, 125, 127, 253, 255, 4095, 4096, 8178, 8192, 32_768, 65_535),
  ...range(16_368, 18),
]
/** Where an entry's back length gets its fourth byte. */
const LONG_LENGTHS = around(2_097_146)
const COUNTS = around(2, 63, 100, 128, 512)
/** A listpack stops counting at 65,535 entries, and an entry of a stream has 8 besides fields and values. */
const WIDE_ENTRIES = around(32_763)
const INTEGERS = [7, 12, 13, 15, 16, 23, 31, 32, 53, 61, 63, 64].flatMap(bits =>
  [-1n, 0n, 1n].flatMap(step => [`${2n ** BigInt(bits) + step}`, `${-(2n ** BigInt(bits)) + step}`]),
)
const LIKE_NUMBERS = ['0', '-0', '00', '+1', '1.0', '1e3', ' 1', '-', '0.1']
const SCORES = [...INTEGERS, 'inf', '-inf', '0.1', '2.2250738585072014e-308', '1.7976931348623157e308']

/** A key of each type with these elements. */
function ofEachType(maker: Maker, name: string, elements: string[]): Request[] {
  const pairs = elements.flatMap((each, i) => [`f${i}`, each, each, `v${i}`])
  const requests: Request[] = [
    ['RPUSH', `list:${name}`, ...elements],
    ['SADD', `set:${name}`, ...elements],
    ['ZADD', `zset:${name}`, ...elements.flatMap((each, i) => [i, each])],
    ['HSET', `values:${name}`, ...elements.flatMap((each, i) => [`f${i}`, each])],
    ['HSET', `fields:${name}`, ...elements.flatMap((each, i) => [each, i])],
    ...elements.map((_, i) => ['XADD', `stream:${name}`, i + 1, ...pairs.slice(4 * i, 4 * i + 4)]),
  ]
  if (maker !== 'redis') {
    requests.push(['COPY', `values:${name}`, `timed:${name}`])
    requests.push(['HPEXPIREAT', `timed:${name}`, FAR, 'FIELDS', 1, 'f0'])
  }
  if (maker === 'redis-8.8') requests.push(['ARSET', `array:${name}`, 4094, ...elements])
  return requests
}

/** A stream from which entries are deleted and trimmed while a group reads it. */
function wornStream(key: string, random: Random, value: () => string): Request[] {
  const requests: Request[] = [['XGROUP', 'CREATE', key, 'g', 0, 'MKSTREAM']]
  let last = 0
  for (let round = 0; round < 3; round++) {
    for (let n = random.integer(1, 3); n > 0; n--) requests.push(['XADD', key, ++last, 'f', value()])
    requests.push(['XREADGROUP', 'GROUP', 'g', `c${round}`, 'COUNT', 2, 'STREAMS', key, '>'])
    requests.push(['XDEL', key, random.integer(last - 1, last)])
    requests.push([
      'XTRIM',
      key,
      ...random.pick([
        ['MINID', last],
        ['MINID', last - 1],
        ['MAXLEN', 2],
      ]),
    ])
  }
  return requests
}

/** Writes that the maker has, with texts in Latin-1. `onlyTexts` leaves out counts, numbers and megabytes. */
export function boundaryData(maker: Maker, seed: number, onlyTexts: boolean): Request[] {
  const random = new Random(seed)
  const noise = random.text(9000)
  // Only the second kind can be compressed.
  const text = (length: number): string => ''.padEnd(length, random.chance(0.5) ? noise : random.text(5))
  const some = (prefix: string): string[] => range(0, random.integer(0, 2)).map(i => prefix + i)
  const texts = [
    ...LENGTHS.flatMap(length => [
      ['SET', `string:${length}`, text(length)],
      ...ofEachType(maker, `length:${length}`, [...some('before'), text(length), ...some('after')]),
    ]),
    ...around(11, 63, 255, 16_383).map(length => ['SET', 'k'.repeat(length), length, 'PXAT', FAR]),
    ...ofEachType(maker, 'lengths', [125, 126, 16_377, 16_378, 16_378, 5, 65_535].map(text)),
    ...range(0, 30).flatMap(i => wornStream(`worn:${i}`, random, () => text(random.pick([1, 1, 1, 16_378])))),
  ]
  if (onlyTexts) return texts
  return [
    ...texts,
    ...LONG_LENGTHS.flatMap(length => [
      ['RPUSH', `list:${length}`, 'x'.repeat(length), 'after'],
      ['XADD', `stream:${length}`, 1, 'f', 'x'.repeat(length)],
    ]),
    ...COUNTS.flatMap(count => ofEachType(maker, `count:${count}`, range(0, count).map(String))),
    ...COUNTS.map(count => ['SADD', `words:${count}`, ...range(0, count).map(i => `w${i}`)]),
    ...WIDE_ENTRIES.map(count => ['XADD', `wide:${count}`, 1, ...range(0, 2 * count)]),
    ...[...INTEGERS, ...LIKE_NUMBERS].flatMap(n => [
      ['SET', n, n],
      ['SADD', `intset:${n}`, 1, n],
    ]),
    ...ofEachType(maker, 'numbers', [...INTEGERS, ...LIKE_NUMBERS]),
    ['ZADD', 'scores', ...SCORES.flatMap((score, i) => [score, i])],
    ...INTEGERS.filter(n => BigInt(n) > 0n && BigInt(n) < 2n ** 64n).flatMap(n => [
      ['XADD', `ids:${n}`, `0-${n}`, 'f', 'v'],
      ['XADD', `ids:${n}`, `${n}-0`, 'f', 'v'],
    ]),
  ]
}
