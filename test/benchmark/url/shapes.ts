// What applications send, in the requests that their libraries use for it.
import { createHash, randomBytes } from 'node:crypto'

export type Request = (string | number | Buffer)[]

export interface Shape {
  clients: number
  /** How many different operations there are; they are sent in turn. */
  variants: number
  /** The exchanges of one operation. Each is written at once, after the replies to the one before. */
  operation(n: number): Request[][]
  /** Sent once for each variant, before the load. */
  prepare?(n: number): Request[]
  /** Each operation has a connection of its own. */
  reconnects?: boolean
  /** Further connections. Each subscriber hears each operation, and one of the workers does. */
  subscribers?: { count: number; request: Request }
  workers?: { count: number; request: Request }
}

/** Like serialized objects, it shrinks to about half when it is compressed. */
function text(bytes: number): Buffer {
  const fields = ['"id":', '"name":', '"created_at":', '"class":"product-card","href":', '"token":']
  const field = (_: unknown, at: number) =>
    `${fields[at % fields.length]}"${randomBytes(6).toString('hex')}",`
  return Buffer.from(Array.from({ length: Math.ceil(bytes / 20) }, field).join('')).subarray(0, bytes)
}

const times = <T>(count: number, make: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => make(at))
const transaction = (...requests: Request[]): Request[] => [['MULTI'], ...requests, ['EXEC']]

function script(source: string) {
  const sha = createHash('sha1').update(source).digest('hex')
  return {
    load: ['SCRIPT', 'LOAD', source],
    call: (...words: Request): Request => ['EVALSHA', sha, ...words],
  }
}

const limit = script(`
  local used = redis.call('incrby', KEYS[1], ARGV[1])
  local left = redis.call('pttl', KEYS[1])
  if left < 0 then redis.call('pexpire', KEYS[1], ARGV[2]) left = tonumber(ARGV[2]) end
  return {used, left}`)
const unlock = script(`
  if redis.call('get', KEYS[1]) ~= ARGV[1] then return 0 end
  return redis.call('del', KEYS[1])`)
const addJob = script(`
  local id = redis.call('incr', KEYS[1])
  local options = cjson.decode(ARGV[2])
  redis.call('hset', 'job:' .. id, 'data', ARGV[1], 'opts', cjson.encode(options), 'delay', options.delay)
  redis.call('lpush', KEYS[2], id)
  redis.call('xadd', KEYS[3], 'maxlen', '~', 1000, '*', 'event', 'waiting', 'id', id)
  return id`)
const finishJob = script(`
  local id = redis.call('rpop', KEYS[1])
  local job = redis.call('hgetall', 'job:' .. id)
  redis.call('del', 'job:' .. id)
  redis.call('xadd', KEYS[2], 'maxlen', '~', 1000, '*', 'event', 'completed', 'id', id)
  return job`)

const usual = { clients: 20, variants: 1000 }

const reading = (bytes: number, clients: number, variants: number): Shape => ({
  clients,
  variants,
  prepare: n => [['SET', `read-${bytes}:${n}`, text(bytes)]],
  operation: n => [[['GET', `read-${bytes}:${n}`]]],
})

const writing = (bytes: number, clients: number, variants: number): Shape => ({
  clients,
  variants,
  operation: n => [[['SET', `written-${bytes}:${n}`, text(bytes), 'EX', 3600]]],
})

const profile = (): Request => times(10, at => [`field-${at}`, text(30)]).flat()

const listJobs: Shape = {
  ...usual,
  workers: { count: 10, request: ['BRPOP', 'queue:critical', 'queue:default', 60] },
  operation: () => [transaction(['SADD', 'queues', 'default'], ['LPUSH', 'queue:default', text(300)])],
}

/** The large writes come last, because they leave rewrites running. */
export const shapes: Record<string, Shape> = {
  'lone-reader': reading(100, 1, 1000),
  'web-request': {
    ...usual,
    reconnects: true,
    prepare: n => [
      ['SELECT', 1],
      ['SET', `web:${n}`, text(700)],
      ['SELECT', 0],
    ],
    operation: n => [[['SELECT', 1]], [['GET', `web:${n}`]], [['SETEX', `web:${n}`, 1440, text(700)]]],
  },
  'session-touch': {
    ...usual,
    prepare: n => [['SET', `sess:${n}`, text(500)]],
    operation: n => [[['GET', `sess:${n}`]], [['EXPIRE', `sess:${n}`, 86400]]],
  },
  'session-hash': {
    ...usual,
    prepare: n => [['HSET', `session:${n}`, ...profile()]],
    operation: n => [
      [['HGETALL', `session:${n}`]],
      [
        ['HSET', `session:${n}`, 'seen', text(13)],
        ['PEXPIRE', `session:${n}`, 1_800_000],
      ],
    ],
  },
  'cache-many': {
    ...usual,
    prepare: n => [['SET', `part:${n}`, text(300)]],
    operation: n => [[['MGET', ...times(20, at => `part:${(n + 37 * at) % usual.variants}`)]]],
  },
  'read-20kb': reading(20_000, 20, 200),
  'read-1mb': reading(1_000_000, 4, 10),
  'reading-transaction': {
    ...usual,
    prepare: n => [['SET', `cart:${n}`, text(4000)]],
    operation: n => [transaction(['GET', `cart:${n}`], ['INCR', `views:${n}`])],
  },
  'optimistic-lock': {
    ...usual,
    operation: n => [
      [['WATCH', `stock:${n}`]],
      [['GET', `stock:${n}`]],
      transaction(['SET', `stock:${n}`, text(100)]),
    ],
  },
  lock: {
    ...usual,
    prepare: () => [unlock.load],
    operation: n => [
      [['SET', `lock:${n}`, `owner-${n}`, 'NX', 'PX', 30_000]],
      [unlock.call(1, `lock:${n}`, `owner-${n}`)],
    ],
  },
  'limit-script': {
    ...usual,
    prepare: () => [limit.load],
    operation: n => [[limit.call(1, `limit:${n}`, 1, 60_000)]],
  },
  'limit-window': {
    ...usual,
    operation: n => [
      transaction(
        ['ZREMRANGEBYSCORE', `window:${n % 50}`, n - 200, n],
        ['ZADD', `window:${n % 50}`, n, `request-${n}`],
        ['ZCARD', `window:${n % 50}`],
        ['EXPIRE', `window:${n % 50}`, 60],
      ),
    ],
  },
  leaderboard: {
    ...usual,
    operation: n => [
      [['ZINCRBY', 'scores', 1 + (n % 7), `player:${n}`]],
      [['ZREVRANGE', 'scores', 0, 9, 'WITHSCORES']],
    ],
  },
  'counters-pipeline': {
    ...usual,
    operation: n => [times(20, at => ['HINCRBY', `stats:${(n + at) % 100}`, `hour-${at}`, 1])],
  },
  'mixed-pipeline': {
    ...usual,
    prepare: n => [['SET', `item:${n}`, text(200)]],
    operation: n => [
      times(20, at => {
        const key = `item:${(n + 41 * at) % usual.variants}`
        return at % 4 === 3 ? ['SET', key, text(200)] : ['GET', key]
      }),
    ],
  },
  'list-jobs': listJobs,
  'script-jobs': {
    ...usual,
    prepare: () => [addJob.load, finishJob.load],
    operation: () => [
      [addJob.call(3, 'jobs:id', 'jobs:wait', 'jobs:events', text(300), '{"attempts":3,"delay":0}')],
      [finishJob.call(2, 'jobs:wait', 'jobs:events')],
    ],
  },
  'stream-events': {
    ...usual,
    prepare: n => (n === 0 ? [['XGROUP', 'CREATE', 'orders', 'billing', '$', 'MKSTREAM']] : []),
    operation: n => [
      [['XADD', 'orders', 'MAXLEN', '~', 10_000, '*', 'order', text(250)]],
      [['XREADGROUP', 'GROUP', 'billing', `worker-${n % 4}`, 'COUNT', 10, 'NOACK', 'STREAMS', 'orders', '>']],
    ],
  },
  subscribers: {
    ...usual,
    clients: 4,
    subscribers: { count: 20, request: ['SUBSCRIBE', 'room'] },
    operation: () => [[['PUBLISH', 'room', text(200)]]],
  },
  'write-1kb': writing(1000, 20, 5000),
  'write-60kb': writing(60_000, 20, 200),
  'write-1mb': writing(1_000_000, 4, 10),
}

/** These run with the defaults of `holdfast up`, beside `appendfsync always`. */
export const syncedShapes: Record<string, Shape> = {
  'synced-by-1': writing(64, 1, 1000),
  'synced-by-50': writing(64, 50, 1000),
  'synced-jobs': listJobs,
}
