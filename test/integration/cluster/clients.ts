/* Cluster clients that keep incrementing counters, and note every reply that is not the next number. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import { Cluster } from 'ioredis'
import { createCluster } from 'redis'
import { expect, onTestFinished } from 'vitest'
import { eventually } from '../../support/cluster.ts'

interface Login {
  readonly username: string
  readonly password: string
}

const PAUSE_MS = 25

class Counting {
  readonly library: string
  readonly keys: readonly string[]
  /** Errors, and numbers that were skipped or given twice. */
  readonly surprises: string[] = []
  /** The latest reply for each key. */
  readonly values: number[]
  /** The increments that were answered. One that fails is repeated. */
  count = 0
  stop: () => Promise<unknown> = async () => {}

  constructor(library: string, tags: readonly string[]) {
    this.library = library
    this.keys = tags.map(tag => `${tag}${library}`)
    this.values = tags.map(() => 0)
  }

  note(reply: number | Error): void {
    const at = this.count % this.keys.length
    if (reply !== this.values[at]! + 1) {
      this.surprises.push(`${this.library}, ${this.keys[at]} at ${this.values[at]}: ${reply}`)
    }
    if (reply instanceof Error) return
    this.values[at] = reply
    this.count++
  }

  drive(incr: (key: string) => Promise<number>, atEnd = onTestFinished): this {
    let goesOn = true
    const done = (async () => {
      for (; goesOn; await sleep(PAUSE_MS)) {
        this.note(await incr(this.keys[this.count % this.keys.length]!).catch(error => error))
      }
    })()
    atEnd(() => {
      goesOn = false
    })
    this.stop = () => {
      goesOn = false
      return done
    }
    return this
  }
}

/** Until each client has written each of its keys again. */
export async function round(clients: readonly Counting[]): Promise<void> {
  const before = clients.map(({ count }) => count)
  for (const [i, client] of clients.entries()) {
    await eventually(async () =>
      expect(client.count, `${client.library}: ${client.surprises.at(-1)}`).toBeGreaterThan(
        before[i]! + client.keys.length,
      ),
    )
  }
}

/** A round, after which no client has had a surprise. */
export async function calmRound(clients: readonly Counting[]): Promise<void> {
  await round(clients)
  expect(clients.flatMap(({ surprises }) => surprises)).toEqual([])
}

function connectIoredis(port: number, login: Login, atEnd = onTestFinished): Cluster {
  const client = new Cluster([{ host: '127.0.0.1', port }], { redisOptions: login })
  // It reports the connections that it loses when a node leaves; a failed request is an exception.
  client.on('error', () => {})
  atEnd(() => client.disconnect())
  return client
}

/** @param atEnd a concurrent test passes its own */
export function startIoredis(
  port: number,
  login: Login,
  tags: readonly string[],
  atEnd = onTestFinished,
): Counting {
  const ioredis = connectIoredis(port, login, atEnd)
  return new Counting('ioredis', tags).drive(key => ioredis.incr(key), atEnd)
}

const PYTHON = `
import logging, sys, threading, time
from redis.cluster import RedisCluster
logging.disable()  # It logs each redirect as an exception.
port, username, password, *keys = sys.argv[1:]
client = RedisCluster(host="127.0.0.1", port=int(port), username=username, password=password)
over = threading.Thread(target=sys.stdin.readline, daemon=True)
over.start()
count = 0
while over.is_alive():
    try:
        print(client.incr(keys[count % len(keys)]), flush=True)
        count += 1
    except Exception as error:
        print(repr(error), flush=True)
    time.sleep(${PAUSE_MS / 1000})
`

function viaRedisPy(port: number, { username, password }: Login, tags: readonly string[]): Counting {
  const client = new Counting('redis-py', tags)
  const child = spawn('/usr/bin/python3', ['-c', PYTHON, String(port), username, password, ...client.keys])
  onTestFinished(() => void child.kill())
  createInterface(child.stdout).on('line', line => client.note(Number(line) || new Error(line)))
  child.stderr.on('data', chunk => client.surprises.push(String(chunk)))
  const ended = once(child, 'close')
  client.stop = () => {
    child.stdin.write('\n')
    return ended
  }
  return client
}

/** ioredis, node-redis and redis-py, each with a key for each hash tag. */
export async function startClients(port: number, login: Login, tags: readonly string[]): Promise<Counting[]> {
  const nodeRedis = createCluster({
    rootNodes: [{ url: `redis://127.0.0.1:${port}` }],
    defaults: login,
    topologyRefreshOnReconnectionAttemptStrategy: 200,
  })
  await nodeRedis.on('error', () => {}).connect()
  onTestFinished(() => nodeRedis.destroy())
  return [
    startIoredis(port, login, tags),
    new Counting('node-redis', tags).drive(key => nodeRedis.incr(key)),
    viaRedisPy(port, login, tags),
  ]
}

/** Its counter is the number of the job that a worker has done last. A job that has vanished is an error. */
export function startBullmq(port: number, login: Login, tag: string): Counting {
  const client = new Counting('BullMQ', [tag])
  const options = () => ({ connection: connectIoredis(port, login), prefix: tag })
  const done = new Set<string | undefined>()
  const queue = new Queue('jobs', options())
  const stalls = { lockDuration: 2000, stalledInterval: 500, maxStalledCount: 1000, drainDelay: 1 }
  const worker = new Worker('jobs', async ({ id }) => void done.add(id), { ...options(), ...stalls })
  for (const each of [queue, worker] as NodeJS.EventEmitter[]) each.on('error', () => {})
  let isOver = false
  onTestFinished(async () => {
    isOver = true
    await Promise.all([worker.close(true), queue.close()])
  })
  return client.drive(async () => {
    const jobId = `job-${client.count}`
    await queue.add('count', {}, { jobId })
    while (!done.has(jobId) && !isOver) {
      await sleep(4 * PAUSE_MS)
      if ((await queue.getJob(jobId)) === undefined) throw new Error(`${jobId} is lost`)
    }
    return client.count + 1
  })
}
