/*
 * Libraries that depend on scripts (queues, locks, rate limits) work with an appliance, and continue with the
 * same objects after the primary was killed. There are no writes while it dies; another test covers what a
 * crash may lose.
 */
import { expect, onTestFinished, test } from 'vitest'
import {
  agreedPrimary,
  expectEqual,
  masterName,
  sentinelAddresses,
  startAppliance,
} from '../../support/appliance.ts'
import '../../support/servers.ts'
import { bullmq } from './script-clients/bullmq.ts'
import { connector, openProxy } from './script-clients/course.ts'
import { rateLimiter, redlock } from './script-clients/locks.ts'
import { python } from './script-clients/python.ts'
import { beeQueue, nodeResque } from './script-clients/queues.ts'

test('BullMQ, node-resque, bee-queue, redlock, rate-limiter-flexible, redis-py, rq', async () => {
  const appliance = await startAppliance()
  let primary = appliance.servers[0]!
  const sentinels = sentinelAddresses(appliance)
  const connect = connector(sentinels, masterName)
  const proxy = await openProxy(() => primary.port)
  const courses = [
    bullmq(connect),
    nodeResque(connect),
    beeQueue(proxy.port),
    redlock(connect),
    rateLimiter(connect),
    python(sentinels, masterName),
  ]
  let ended: Promise<unknown> | null = null
  const end = () => {
    ended ??= Promise.allSettled(courses.map(course => course.end()))
    return ended
  }
  onTestFinished(async () => {
    await end()
    proxy.server.close()
  })
  await Promise.all(courses.map(course => course.before()))
  const client = await primary.connect()
  expect(await client.send('WAIT', 2, 10_000)).toMatchObject({ value: 2 })
  await primary.kill9()
  primary = await agreedPrimary(appliance, primary)
  await Promise.all(courses.map(course => course.after()))
  await end()
  await appliance.servers[0]!.start()
  await expectEqual(appliance, primary)
})
