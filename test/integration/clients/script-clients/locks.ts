/* Locks and limits: redlock and rate-limiter-flexible. */
import { createRequire } from 'node:module'
import type { Redis } from 'ioredis'
import { RateLimiterRedis } from 'rate-limiter-flexible'
import type { Connect, Course } from './course.ts'

interface Lock {
  extend(ttlMs: number): Promise<Lock>
  unlock(): Promise<void>
}
interface Redlock {
  lock(resource: string, ttlMs: number): Promise<Lock>
}
/** This package has no types. */
const Redlock: new (clients: Redis[], options: Record<string, number>) => Redlock = createRequire(
  import.meta.url,
)('redlock')

export function redlock(connect: Connect): Course {
  const client = connect()
  const locks = new Redlock([client], { retryCount: 500, retryDelay: 20, retryJitter: 10 })
  /** Several clients take turns: never do two of them hold the lock. */
  async function round(): Promise<void> {
    let inside = 0
    const turn = async (): Promise<void> => {
      const lock = await locks.lock('the:lock', 5000)
      if (++inside > 1) throw new Error('two hold one lock')
      await lock.extend(6000)
      inside--
      await lock.unlock()
    }
    await Promise.all(Array.from({ length: 5 }, turn))
  }
  return { before: round, after: round, end: async () => client.disconnect() }
}

export function rateLimiter(connect: Connect): Course {
  const client = connect()
  const limiter = new RateLimiterRedis({ storeClient: client, points: 5, duration: 60 })
  /** Five of eight requests are accepted. */
  async function round(key: string): Promise<void> {
    const tries = await Promise.allSettled(Array.from({ length: 8 }, () => limiter.consume(key)))
    const admitted = tries.filter(({ status }) => status === 'fulfilled').length
    if (admitted !== 5) throw new Error(`${admitted} requests were let in`)
  }
  return { before: () => round('first'), after: () => round('second'), end: async () => client.disconnect() }
}
