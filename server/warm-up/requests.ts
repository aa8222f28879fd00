/**
 * The requests of the warm-up: those that real clients begin with, so that the code for them is compiled,
 * and the code for the most frequent ones optimised. Collections of thousands of elements are left out: they
 * took 10 MB, the price of the first such request.
 */

/** V8 optimises functions after some hundred calls, and all commands share most of their path. */
const COMMON_ROUNDS = 200
/** One of this many rounds runs during a snapshot. */
const SNAPSHOT_EVERY = 80
/** Rounds of the other requests: more would gain less than they cost. */
const ROUNDS = 4

/** A request's words. */
export type Words = readonly (string | number)[]

const VALUE = 'v'.repeat(64)

/** What clients and tools send as soon as they have connected. */
const greetings: readonly Words[] = [
  ['HELLO', 3],
  ['HELLO', 2],
  ['PING'],
  ['CLIENT', 'SETNAME', 'rehearsal'],
  ['CLIENT', 'SETINFO', 'LIB-NAME', 'rehearsal'],
  ['CLIENT', 'ID'],
  ['CLIENT', 'LIST'],
  ['SELECT', 1],
  ['SELECT', 0],
  ['INFO'],
  ['CONFIG', 'GET', '*'],
  ['SLOWLOG', 'GET'],
  ['DBSIZE'],
]

/** The most frequent requests. */
const commonRequests: readonly Words[] = [['PING'], ['SET', 'common', VALUE], ['GET', 'common']]

/** The short requests of round `round`. */
function shortRequests(round: number): readonly Words[] {
  const key = `string:${round}`
  const member = `member:${round}`
  return [
    ['PING'],
    ['ECHO', VALUE],
    ['SET', key, VALUE],
    ['GET', key],
    ['GET', 'no such key'],
    ['SET', key, VALUE, 'EX', 100],
    ['SETEX', key, 100, VALUE],
    ['APPEND', key, VALUE],
    ['STRLEN', key],
    ['MSET', 'a', VALUE, 'b', round],
    ['MGET', 'a', 'b', 'c'],
    ['INCR', 'counter'],
    ['EXISTS', key],
    ['TYPE', key],
    ['EXPIRE', key, 1000],
    ['TTL', key],
    ['PERSIST', key],
    ['SCAN', 0, 'COUNT', 20],
    ['RPUSH', 'list', VALUE, member],
    ['LPUSH', 'list', VALUE, member],
    ['LRANGE', 'list', 0, 9],
    ['LLEN', 'list'],
    ['LPOP', 'list'],
    ['RPOP', 'list'],
    ['BLPOP', 'list', 1],
    ['SADD', 'set', member, round],
    ['SISMEMBER', 'set', member],
    ['SMEMBERS', 'set'],
    ['SREM', 'set', member],
    ['HSET', 'hash', member, VALUE, 'field', round],
    ['HGET', 'hash', member],
    ['HMGET', 'hash', member, 'field'],
    ['HGETALL', 'hash'],
    ['HINCRBY', 'hash', 'number', 1],
    ['HDEL', 'hash', member],
    ['ZADD', 'zset', round, member, round / 2, 'other'],
    ['ZSCORE', 'zset', member],
    ['ZRANGE', 'zset', 0, -1, 'WITHSCORES'],
    ['ZRANGEBYSCORE', 'zset', 0, 100],
    ['ZREM', 'zset', member],
    ['WATCH', key],
    ['MULTI'],
    ['SET', 'transaction', round],
    ['EXEC'],
    ['XADD', 'stream', '*', 'field', VALUE],
    ['XRANGE', 'stream', '-', '+', 'COUNT', 10],
    ['XREAD', 'COUNT', 10, 'STREAMS', 'stream', 0],
    ['PUBLISH', 'channel', VALUE],
    ['PFADD', 'log', member],
    ['SETBIT', 'bits', round, 1],
    ['GEOADD', 'places', 13.36 + round / 100, 38.11, member],
    ['WRONG', 'command'],
    ['DEL', key, 'list'],
    ['UNLINK', 'set', 'hash'],
  ]
}

/**
 * The whole warm-up, the most frequent requests first: it may be cut short by real ones.
 * @param snapshot begins a snapshot, and returns a function that completes it
 */
export function* warmUpRequests(snapshot: () => () => void): Generator<Words, undefined> {
  yield* greetings
  for (let round = 0; round < COMMON_ROUNDS; round++) {
    const complete = round % SNAPSHOT_EVERY === 0 ? snapshot() : null
    yield* commonRequests
    if (complete === null) continue
    yield ['SET', `new:${round}`, VALUE]
    complete()
  }
  for (let round = 0; round < ROUNDS; round++) yield* shortRequests(round)
}
