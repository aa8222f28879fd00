// The values of the core types. One whose name ends in 2 shares half of its elements with its namesake.
import { random } from '../../row.ts'
import { type Fixture, fewer, filled, noise, steps } from '../case.ts'

/** Each number below `n` once, out of order. */
const shuffled = (k: number, n: number) => (k * 7919) % n

const text =
  (value: (n: number) => string): Fixture =>
  (key, n) => [['SET', key, value(n)]]
const hash = filled('HSET $key', k => [`f:${k}`, k])
const stream = filled('XADD $key', k => [`1-${k}`, 'sensor', k % 100, 'value', `v:${k}`], 1)
const unread = steps(stream, 'XGROUP CREATE $key g 0')

export const fixtures: Record<string, Fixture> = {
  bytes: text(n => noise(n * 10, 1)),
  bytes2: text(n => noise(n * 10, 2)),
  zeros: text(n => `${'\0'.repeat(n * 10 - 1)}\x01`),
  prose: text(n =>
    Array.from({ length: n }, (_, k) => `word ${1000 + Math.floor(random(k) * 500)} `).join(''),
  ),
  // LCS takes the product of the lengths.
  root: text(n => noise(Math.round(Math.sqrt(n * 10)), 1)),
  root2: text(n => noise(Math.round(Math.sqrt(n * 10)), 2)),
  hll: filled('PFADD $key', k => [k]),
  hll2: filled('PFADD $key', (k, n) => [k + n / 2]),
  keys: filled('MSET', k => [`key:${k}`, k]),
  volatile: filled('SET', k => [`ttl:${k}`, k, 'EX', 100_000], 1),
  hash,
  ttlhash: steps(
    hash,
    filled('HEXPIRE $key', k => [100_000 + k, 'FIELDS', 1, `f:${k}`], 1),
  ),
  list: filled('RPUSH $key', k => [`e:${k}`]),
  numbers: filled('RPUSH $key', (k, n) => [shuffled(k, n)]),
  set: filled('SADD $key', k => [`m:${k}`]),
  ttlset: filled('SADDEX $key', k => ['EX', 100_000 + k, 'MEMBERS', 1, `m:${k}`], 1),
  set2: filled('SADD $key', (k, n) => [`m:${k + n / 2}`]),
  few: fewer(
    1000,
    filled('SADD $key', k => [`m:${k * 2}`]),
  ),
  ints: filled('SADD $key', k => [k]),
  ints2: filled('SADD $key', (k, n) => [k + n / 2]),
  zset: filled('ZADD $key', (k, n) => [shuffled(k, n), `m:${k}`]),
  zset2: filled('ZADD $key', (k, n) => [random(k) * n, `m:${k + n / 2}`]),
  lex: filled('ZADD $key', k => [0, `m:${k}`]),
  geo: filled('GEOADD $key', k => [(10 + random(k)).toFixed(6), (50 + random(~k)).toFixed(6), `m:${k}`]),
  stream,
  unread,
  pending: steps(unread, 'XREADGROUP GROUP g c STREAMS $key >'),
}
