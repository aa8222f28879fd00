/*
 * Tests of an application against real servers, with vitest: `npx vitest run` in a project that has holdfast,
 * ioredis and vitest. docs/testing.md describes the interface.
 */
import { startAppliance, startServer } from 'holdfast'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'

test('a full server refuses writes', async () => {
  await using server = await startServer({ config: { maxmemory: 1, 'maxmemory-policy': 'noeviction' } })
  const redis = new Redis(server.url)
  onTestFinished(() => redis.disconnect())

  await expect(redis.set('greeting', 'hello')).rejects.toThrow('OOM')
}, 60_000)

test('an order survives a handover and a crash', async () => {
  await using appliance = await startAppliance()
  const redis = new Redis(appliance.options).on('error', () => {})
  onTestFinished(() => redis.disconnect())

  await redis.rpush('orders', 'first')
  await appliance.failover()
  await redis.rpush('orders', 'second')
  // Replication is asynchronous: only what the replicas have acknowledged is safe from a crash.
  await redis.wait(2, 0)
  const dead = await appliance.kill()

  expect(await appliance.primary()).not.toBe(dead)
  expect(await redis.lrange('orders', 0, -1)).toEqual(['first', 'second'])
}, 60_000)
