// The loop of the Node clients: one write at a time, and a line of the journal for each acknowledged one.
import { writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Redis } from 'ioredis'
import type { RedisSentinelType } from 'redis'
import { now } from '../clock.ts'

/** @returns the server's address, read before the client can handle another event and reconnect */
async function append(redis: Redis | RedisSentinelType, key: string, value: string): Promise<unknown> {
  if ('rpush' in redis) {
    await redis.rpush(key, value)
    return redis.stream.remoteAddress
  }
  await redis.rPush(key, value)
  return redis.getMasterNode()?.host
}

export async function write(redis: Redis | RedisSentinelType, key: string, name: string, pauseMs: number) {
  for (let count = 0; ; count++) {
    const [value, sent] = [`${name}:${count}`, now()]
    try {
      const server = await append(redis, key, value)
      writeSync(1, `${value} ${sent} ${now()} ${server}\n`)
    } catch (error) {
      console.error(new Date().toISOString(), value, String(error))
    }
    await sleep(pauseMs)
  }
}
