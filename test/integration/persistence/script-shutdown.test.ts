/* The end of the process while a script is suspended: all of its writes are kept, or none. */
import { expect, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { ask, ON } from './append-only-fixture.ts'
import { shutDown } from './saving-fixture.ts'

/** Writes, runs until a client has sent UNWATCH (which is allowed meanwhile), and writes again. */
const SCRIPT = `redis.call('incr', 'a') redis.call('incr', 'b') redis.log(redis.LOG_WARNING, 'half done')
  repeat until redis.call('info', 'commandstats'):find('cmdstat_unwatch')
  redis.call('incr', 'c')`

/** A server that has received SIGTERM in the middle of the script. */
async function signalled(...args: string[]): Promise<ServerProcess> {
  const server = await startHoldfast({ args: ['--busy-reply-threshold', '1', ...args] })
  const logged = (text: string) => until(text, () => server.output.includes(text), Boolean)
  await ask(server, 'SET', 'before', 1)
  ask(server, 'EVAL', SCRIPT, 0).catch(() => {})
  await logged('half done')
  process.kill(server.pid, 'SIGTERM')
  await logged('Received SIGTERM')
  return server
}

async function keysAfterRestart(server: ServerProcess): Promise<unknown> {
  await server.start()
  const count = await ask(server, 'DBSIZE')
  await server.stop()
  return count
}

test('SIGTERM waits for the script, and saves all of it', async () => {
  const server = await signalled('--save', '3600 1')
  // The process may end before it replies.
  await ask(server, 'UNWATCH').catch(() => {})
  await server.exited()
  expect(await keysAfterRestart(server)).toBe(4)
})

test('SHUTDOWN NOSAVE does not wait, and leaves a complete append only file', async () => {
  const server = await signalled(...ON, '--aof-load-truncated', 'no')
  expect(await shutDown(server, 'NOSAVE')).toBe(0)
  expect(await keysAfterRestart(server)).toBe(1)
})
