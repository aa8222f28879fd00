// The applications in Node; see applications.ts. The argument names one. Its library gets only the URLs.
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import { slotOfName } from '../../../shared/bytes/key-slot.ts'
import { now } from '../clock.ts'

const name = process.argv[2]!
const urls = [process.env.REDIS_URL!, process.env.OTHER_URL!]
const slowness = Number(process.env.SLOWNESS)
const [counter, list] = [`{${name}}:count`, `{${name}}:list`]
const SCRIPT = "redis.call('RPUSH', KEYS[2], ARGV[1]) return redis.call('INCR', KEYS[1])"
/** One in 25 has the largest. */
const SIZES = [2 ** 20, ...[1, 2, 3, 4].flatMap(() => [10, 100, 1000, 20_000, 70_000, 100_000])]
const SCANNED = 2000
const COUNTERS = 1000

const note = (...words: unknown[]) => appendFileSync(process.env.JOURNAL!, `${words.join(' ')}\n`)
const noteError = (error: unknown) => note('error', error)
const connect = (): Redis[] => urls.map(url => new Redis(url).on('error', noteError))
const payload = (n: number): string => ''.padEnd(SIZES[n % SIZES.length]!, `${n},`)

function numberIn(value: string | null): number {
  const n = Number.parseInt(value ?? '', 10)
  if (value !== payload(n)) noteError(`a wrong value of ${value?.length} bytes`)
  return n
}

let jobs = 0

/** @param submit returns the count that the server has then, if there is one */
async function produce(pauseMs: number, submit: (n: number) => Promise<unknown>): Promise<never> {
  for (;;) {
    const [n, sent] = [++jobs, now()]
    await submit(n).then(count => note('accepted', n, count ?? '-', sent, now()), noteError)
    await sleep(pauseMs * slowness)
  }
}

async function consume(pop: () => Promise<unknown>): Promise<never> {
  for (;;)
    await pop().then(
      n => note('ran', n),
      error => sleep(100, noteError(error)),
    )
}

/** Each job is one call, and the calls alternate between the connections. */
function keepScanning(clients: Redis[], [command, ...key]: string[], members: string[]): Promise<never> {
  let [cursor, calls, missing, begun] = ['0', 0, new Set(members), 0]
  return produce(20, async n => {
    if (cursor === '0') begun = now()
    const reply = await clients[++calls % 2].call(command, ...key, cursor, 'MATCH', 'member:*', 'COUNT', 200)
    const [next, found] = reply as [string, string[]]
    for (const member of found) missing.delete(member)
    note('ran', n)
    cursor = next
    if (calls === SCANNED) noteError(`${command} does not end`)
    if (cursor !== '0') return
    if (missing.size > 0) noteError(`${command} has missed ${missing.size}`)
    note('surveyed', command, begun)
    missing = new Set(members)
    calls = 0
  })
}

const applications: Record<string, () => Promise<unknown>> = {
  ioredis() {
    const [redis, consumer] = connect()
    void consume(async () => (await consumer.blpop(list, 0))![1])
    // So short a pause that many faults meet a request in flight.
    return produce(2, async n => {
      if (n % 3 === 0) return redis.eval(SCRIPT, 2, counter, list, n)
      const results = (await (n % 3 === 1 ? redis.pipeline() : redis.multi())
        .incr(counter)
        .rpush(list, n)
        .exec())!
      for (const [error] of results) if (error) throw error
      return results[0][1]
    })
  },
  async 'node-redis'() {
    const { createClient } = await import('redis')
    const [redis, consumer] = await Promise.all(
      urls.map(url => createClient({ url }).on('error', noteError).connect()),
    )
    void consume(async () => (await consumer.blPop(list, 0))!.element)
    await produce(20, async n => (await Promise.all([redis.incr(counter), redis.rPush(list, `${n}`)]))[0])
  },
  async BullMQ() {
    const { Queue, Worker } = await import('bullmq')
    const [own, other] = urls.map(url => ({ connection: { url }, prefix: '{jobs}' }))
    // It closes its connection if a pop takes a second longer than this; 5 s is its default.
    const drainDelay = 5 * slowness
    new Worker(name, async job => note('ran', job.data.n), { ...other, drainDelay }).on('error', noteError)
    const queue = new Queue(name, own).on('error', noteError)
    await produce(50, async n => (await queue.add('job', { n }, { removeOnComplete: true })).id)
  },
  'large-jobs'() {
    const [redis, consumer] = connect()
    void consume(async () => numberIn((await consumer.brpop(list, 0))![1]))
    return produce(20, async n => void (await redis.lpush(list, payload(n))))
  },
  async 'large-values'() {
    const [redis] = connect()
    for (const at of SIZES.keys()) await redis.set(`${name}:${at}`, payload(at))
    // The INCR is sent before the value has arrived, as when handlers share a connection.
    await produce(5, async n => {
      const at = n % SIZES.length
      const [value, count] = await Promise.all([redis.get(`${name}:${at}`), redis.incr(counter)])
      if (numberIn(value) === at) note('ran', n)
      return count
    })
  },
  async scans() {
    const clients = connect()
    const members = Array.from({ length: SCANNED }, (_, i) => `member:${i}`)
    const pairs = members.flatMap(member => [member, '0'])
    // A write to another shard would wait for the one before it.
    members.sort((a, b) => slotOfName(a) - slotOfName(b))
    await Promise.all(members.map(member => clients[0].set(member, 0)))
    await clients[0].sadd('set', members)
    await clients[0].hset('hash', pairs)
    await clients[0].zadd('zset', ...pairs.toReversed())
    for (const words of ['SCAN', 'SSCAN set', 'HSCAN hash', 'ZSCAN zset'])
      void keepScanning(clients, words.split(' '), members)
    await produce(500, async n => {
      const begun = now()
      const found = await clients[n % 2].keys('member:*')
      const { size } = new Set(members).difference(new Set(found))
      if (size > 0) noteError(`KEYS has missed ${size}`)
      if (found.length + size > SCANNED) noteError(`KEYS has found ${found.length + size - SCANNED} too many`)
      note('surveyed', 'KEYS', begun)
      note('ran', n)
    })
  },
  async messages() {
    const [redis, subscriber] = connect()
    let last = 0
    const hear = (message: string): void => {
      const n = Number.parseInt(message, 10)
      if (n < last) noteError(`message ${n} follows ${last}`)
      last = n
      note('ran', n)
    }
    subscriber.on('pmessage', (_pattern, _channel, message) => hear(message))
    for (const event of ['message', 'smessage']) subscriber.on(event, (_channel, message) => hear(message))
    await subscriber.subscribe('plain')
    await subscriber.psubscribe('pat*')
    await subscriber.ssubscribe('shard')
    await produce(2, async n => {
      const message = n % 49 === 0 ? payload(n) : `${n}`
      await redis.call(n % 3 === 0 ? 'SPUBLISH' : 'PUBLISH', ['shard', 'plain', 'pattern'][n % 3], message)
    })
  },
  /** Each job raises counters in many slots, and reads them through the other proxy. */
  async counters() {
    const [redis, reader] = connect()
    const counts: number[] = Array(COUNTERS).fill(0)
    const keyOf = (at: number) => `{${at}}:count`
    const raises = [
      (key: string) => redis.incr(key),
      (key: string) => redis.eval("return redis.call('INCR', KEYS[1])", 1, key),
      async (key: string) => (await redis.multi().incr(key).set(`${key}:other`, 1).exec())![0][1],
    ]
    await produce(10, async n => {
      const chosen = Array.from({ length: 6 }, () => Math.floor(Math.random() * COUNTERS))
      const replies = await Promise.all(chosen.map((at, i) => raises[(n + i) % 3](keyOf(at))))
      for (const [i, at] of chosen.entries()) {
        if (replies[i] !== counts[at] + 1) noteError(`${keyOf(at)} went from ${counts[at]} to ${replies[i]}`)
        counts[at] = Number(replies[i])
      }
      const read = n % 50 === 0 ? [...counts.keys()] : chosen
      const begun = now()
      const values = await reader.mget(read.map(keyOf))
      for (const [i, at] of read.entries())
        if (Number(values[i]) !== counts[at])
          noteError(`MGET has ${values[i]} for ${counts[at]} in ${keyOf(at)}`)
      if (read !== chosen) note('surveyed', 'MGET', begun)
      note('ran', n)
    })
  },
  /** Its connections may close, but between two messages on one of them no confirmed message may be missing. */
  async subscriber() {
    const [redis, subscriber] = urls.map(url =>
      new Redis(url, { maxRetriesPerRequest: 0 }).on('error', () => {}),
    )
    const doubtful = new Set<number>()
    let last = Number.NaN
    subscriber.on('close', () => (last = Number.NaN))
    subscriber.on('message', (_channel, message) => {
      const n = Number(message)
      // A primary that was frozen may publish it much later.
      if (doubtful.has(n)) return
      while (last + 1 < n && doubtful.has(last + 1)) last++
      if (n <= last || n > last + 1) noteError(`message ${n} follows ${last}`)
      last = n
      note('accepted', n, '-', now(), now())
      note('ran', n)
    })
    await subscriber.subscribe('plain')
    for (let n = 1; ; await sleep(100, n++))
      await redis
        .publish('plain', `${n}`)
        .catch(error => (error.name === 'ReplyError' ? noteError(error) : doubtful.add(n)))
  },
}

await applications[name]()
