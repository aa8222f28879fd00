/* The watchdog's real thread: a server that works is waited for, and one that only sleeps is not. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { root } from '../package/processes.ts'

const { startAppliance } = createRequire(import.meta.url)(join(root, 'dist/library/index.js'))

test('a script that outlasts down-after is waited for, and can be killed; a sleep is a failure', async () => {
  const appliance = await startAppliance({
    sentinels: 1,
    password: 'secret',
    sentinelPassword: 'secret',
    quorumWrites: 'receipt',
    downAfterMs: 2000,
    config: { 'busy-reply-threshold': 4000, 'enable-debug-command': true },
  })
  onTestFinished(() => appliance.stop())
  const primary = await appliance.primary()
  const [long, other] = [1, 2].map(() => new Redis({ ...primary.options, retryStrategy: () => null }))
  onTestFinished(() => {
    for (const client of [long, other]) client.disconnect()
  })
  // The server knows its sentinel from the next hello.
  const listener = other.duplicate()
  await listener.subscribe('__sentinel__:hello')
  await new Promise(resolve => listener.once('message', resolve))
  listener.disconnect()
  await long.ping()
  const killed = long.eval('while true do end', 0).catch(({ message }) => message)
  await expect.poll(() => other.script('KILL'), { timeout: 60_000 }).toBe('OK')
  expect(await killed).toContain('Script killed by user')
  expect(await other.incr('a')).toBe(1)
  const [sentinel] = appliance.sentinels
  expect(sentinel.log()).not.toContain('+sdown master')
  long.call('DEBUG', 'SLEEP', 20).catch(() => {})
  await expect.poll(() => sentinel.log(), { timeout: 19_000 }).toContain('+sdown master')
  await primary.kill()
})
