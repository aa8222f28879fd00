// The applications in Node; see applications.ts. The argument names the library, which gets only the URL.
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { now } from '../clock.ts'

const name = process.argv[2]!
const url = process.env.REDIS_URL!
const [counter, list] = [`${name}:count`, `${name}:list`]
const SCRIPT = "redis.call('RPUSH', KEYS[2], ARGV[1]) return redis.call('INCR', KEYS[1])"

const note = (...words: unknown[]) => appendFileSync(process.env.JOURNAL!, `${words.join(' ')}\n`)
const noteError = (error: unknown) => note('error', error)

/** @param submit returns the count that the server has then */
async function produce(pauseMs: number, submit: (n: number) => Promise<unknown>): Promise<never> {
  for (let n = 1; ; n++) {
    const sent = now()
    await submit(n).then(count => note('accepted', n, count, sent, now()), noteError)
    await sleep(pauseMs)
  }
}

async function consume(pop: () => Promise<unknown>): Promise<never> {
  for (;;)
    await pop().then(
      n => note('ran', n),
      error => sleep(100, noteError(error)),
    )
}

if (name === 'ioredis') {
  const { Redis } = await import('ioredis')
  const [redis, consumer] = [0, 1].map(() => new Redis(url).on('error', noteError))
  void consume(async () => (await consumer.blpop(list, 0))![1])
  // So short a pause that many faults meet a request in flight.
  await produce(2, async n => {
    if (n % 3 === 0) return redis.eval(SCRIPT, 2, counter, list, n)
    const results = (await (n % 3 === 1 ? redis.pipeline() : redis.multi())
      .incr(counter)
      .rpush(list, n)
      .exec())!
    for (const [error] of results) if (error) throw error
    return results[0][1]
  })
} else if (name === 'node-redis') {
  const { createClient } = await import('redis')
  const [redis, consumer] = await Promise.all(
    [0, 1].map(() => createClient({ url }).on('error', noteError).connect()),
  )
  void consume(async () => (await consumer.blPop(list, 0))!.element)
  await produce(20, async n => (await Promise.all([redis.incr(counter), redis.rPush(list, `${n}`)]))[0])
} else {
  const { Queue, Worker } = await import('bullmq')
  const options = { connection: { url } }
  new Worker(name, async job => note('ran', job.data.n), options).on('error', noteError)
  const queue = new Queue(name, options).on('error', noteError)
  await produce(50, async n => (await queue.add('job', { n }, { removeOnComplete: true })).id)
}
