/*
 * Libraries with their defaults at the URL of a cluster. Each repeats a round of work that counts exactly, while a
 * primary hands over, another is killed, and slots move.
 */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import { createClient } from 'redis'
import { expect, onTestFinished, test } from 'vitest'
import { startAppliance } from '../../../cli/library/index.ts'
import { SHARD_KEYS } from '../../support/cluster.ts'
import { node, program } from '../../support/programs.ts'
import { startShardProxy } from '../../support/servers.ts'

/** @param number from 1 */
type Round = (number: number) => Promise<unknown>

function script(interpreter: string, file: string, ...args: string[]): Round {
  const child = spawn(interpreter, [join(import.meta.dirname, 'shards', file), ...args])
  onTestFinished(() => void child.kill())
  const said = createInterface(child.stdout)[Symbol.asyncIterator]()
  const closed = once(child, 'close')
  let errors = ''
  child.stderr.on('data', chunk => (errors += chunk))
  return async () => {
    child.stdin.write('go\n')
    const { value } = await said.next()
    if (value === 'done') return
    await closed
    throw new Error(`${file}: ${value ?? ''}${errors}`)
  }
}

function ioredis(url: string, troubles: unknown[]): Round {
  const client = new Redis(url).on('close', () => troubles.push('ioredis was disconnected'))
  onTestFinished(() => client.disconnect())
  const limiter = new RateLimiterRedis({ storeClient: client, points: 5, duration: 600 })
  return async number => {
    expect(await Promise.all(SHARD_KEYS.map(key => client.incr(key)))).toEqual([number, number, number])
    const tries = await Promise.allSettled(Array.from({ length: 7 }, () => limiter.consume(number)))
    const points = tries.map(each => (each.status === 'fulfilled' ? 'in' : each.reason.consumedPoints))
    expect(points).toEqual(['in', 'in', 'in', 'in', 'in', 6, 7])
  }
}

async function nodeRedis(url: string, troubles: unknown[]): Promise<Round> {
  const client = await createClient({ url })
    .on('error', error => troubles.push(error))
    .connect()
  onTestFinished(() => client.destroy())
  const keys = Array.from({ length: 10 }, (_, i) => `node:${i}`)
  return async number => {
    await Promise.all(keys.map(key => client.multi().incr(key).expire(key, 600).exec()))
    expect(await client.mGet(keys)).toEqual(keys.map(() => `${number}`))
    const found = await Array.fromAsync(client.scanIterator({ MATCH: 'node:*', COUNT: 1000 }))
    expect(new Set(found.flat())).toEqual(new Set(keys))
  }
}

function bullmq(url: string, prefix: string, troubles: unknown[]): Round {
  const options = { connection: { url }, prefix }
  const ran: string[] = []
  const queue = new Queue('jobs', options)
  const flows = new FlowProducer(options)
  const events = new QueueEvents('jobs', { ...options, lastEventId: '0' })
  const worker = new Worker('jobs', async ({ name }) => ran.push(name), options)
  for (const each of [queue, flows, events, worker]) {
    each.on('error', error => troubles.push(error))
    onTestFinished(() => each.close())
  }
  return async number => {
    const children = [{ name: `child ${number}`, queueName: 'jobs', opts: { delay: 20 } }]
    const { job } = await flows.add({ name: `parent ${number}`, queueName: 'jobs', children })
    await job.waitUntilFinished(events)
    expect(ran.splice(0)).toEqual([`child ${number}`, `parent ${number}`])
    expect(await queue.getCompletedCount()).toBe(2 * number)
  }
}

test('django-redis, PHP sessions, rate-limiter-flexible, job queues, ioredis, node-redis and redis-py', async () => {
  const cluster = await startAppliance({ shards: 2, quorumWrites: 'receipt', timeoutMs: 300_000 })
  onTestFinished(() => cluster.stop())
  const { url, seeds } = cluster
  const cache = await startShardProxy([seeds[0].port], { args: ['--cross-shard-writes', 'yes'] })
  const troubles: unknown[] = []
  const rounds = [
    script('/usr/bin/python3', 'cache.py', url, `redis://127.0.0.1:${cache.port}`),
    script('php', 'sessions.php', new URL(url).port),
    ioredis(url, troubles),
    await nodeRedis(url, troubles),
    bullmq(url, '{a}', troubles),
    // The second shard has the slots of these databases: it is killed, and then gives them away.
    bullmq(`${url}/1`, 'bull', troubles),
    script('/usr/bin/python3', 'jobs.py', `${url}/4`),
    script('ruby', 'jobs.rb', `${url}/5`),
    script('/usr/bin/python3', 'cache.py', `${url}/8`, `${url}/9`),
  ]
  const counts = rounds.map(() => 0)
  /** Each library completes a round after it. */
  const workDuring = async (fault: Promise<unknown>): Promise<void> => {
    let isOver = false
    const work = async (round: Round, i: number): Promise<void> => {
      for (let isLast = false; !isLast; await sleep(50)) {
        isLast = isOver
        await round(++counts[i])
      }
    }
    await Promise.all([fault.finally(() => (isOver = true)), ...rounds.map(work)])
  }
  const [first, second] = cluster.shards
  await workDuring(sleep(0))
  await workDuring(first.failover())
  await workDuring(second.kill())
  await cluster.restart()
  const [to, from] = (await cluster.primaries()).map(({ host, port }) => `${host}:${port}`)
  const rebalance = ['cluster', 'rebalance', to, '--weight', `${from}=0`]
  await workDuring(promisify(execFile)(node, [program('cli'), ...rebalance]))
  expect(String((await cache.send('INFO', 'cluster')).text)).toContain('holdfast_shards:1')
  expect(troubles).toEqual([])
})
