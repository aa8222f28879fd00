// Freed memory returns to the system: measured by the kernel, not by the server's own report.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { drift } from '../../support/drift.ts'
import { freePort } from '../../support/free-port.ts'
import { plain, show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'
import { askForFullSync, info, saved } from '../persistence/saving-fixture.ts'

const MIB = 1 << 20
/** Nothing here is timed: a wait only ends a test that would never pass. */
const patiently = { timeout: 90_000 }

/**
 * In MiB, without the pages of Node's binary, of which the kernel maps as many as it happens to have cached.
 */
function resident({ pid }: ServerProcess): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1')
  return (Number(/^RssAnon:\s+(\d+) kB/m.exec(status)?.[1]) * 1024) / MIB
}

function fallsBelow(server: ServerProcess, mib: number): Promise<void> {
  return expect.poll(() => resident(server), patiently).toBeLessThan(mib)
}

it.each(['DEL', 'FLUSHALL'])('after %s', async command => {
  const server = await startHoldfast()
  const client = await server.connect()
  const names = Array.from({ length: 60 }, (_, i) => `key:${i}`)
  const empty = resident(server)
  // Chunks of smaller blocks, and one block with its own memory.
  for (const name of names) await client.send('SETRANGE', name, 5 * MIB - 1, 'x')
  await client.send('SETRANGE', 'huge', 100 * MIB - 1, 'x')
  expect(resident(server)).toBeGreaterThan(empty + 390)
  await client.send(...(command === 'DEL' ? ['DEL', 'huge', ...names] : ['FLUSHALL']))
  // The thread that frees memory takes some MiB itself.
  await fallsBelow(server, empty + 50)
  expect(show(await client.send('DBSIZE'))).toBe(':0')
})

it('after most keys have expired, although every page and every chunk keeps some', async () => {
  const server = await startHoldfast()
  const client = await server.connect()
  const empty = resident(server)
  await client.send('DEBUG', 'SET-ACTIVE-EXPIRE', 0)
  for (let batch = 0; batch < 20; batch++) {
    for (const size of [4000, 34_000]) {
      const value = Buffer.alloc(size, 'v')
      const set = (n: number) => ['SET', `${size}:${batch}:${n}`, value, ...(n % 15 === 0 ? [] : ['PX', 1])]
      await client.pipeline(Array.from({ length: (4 * MIB) / size }, (_, n) => set(n)))
    }
  }
  expect(resident(server)).toBeGreaterThan(empty + 150)
  await client.send('DEBUG', 'SET-ACTIVE-EXPIRE', 1)
  await fallsBelow(server, empty + 55)
  expect(plain(await client.send('GET', '4000:7:15'))).toBe('v'.repeat(4000))
})

it('while the sizes of values drift in a full cache', { tags: 'release' }, async () => {
  const limit = 40
  const server = await startHoldfast({
    args: ['--maxmemory', `${limit}mb`, '--maxmemory-policy', 'volatile-random'],
  })
  const client = await server.connect()
  const empty = resident(server)
  let peak = 0
  const between = () => void (peak = Math.max(peak, resident(server)))
  await drift(client, {
    bytes: limit * MIB,
    sizes: [600, 2500, 5000, 10_000, 25_000],
    keptBy: 'no expiry',
    between,
  })
  // The heap and the compiled code of a server at work take some 30 MiB.
  expect(peak).toBeLessThan(empty + 1.15 * limit + 50)
})

it('after a full sync whose replica did not read while all keys changed', { tags: 'release' }, async () => {
  // However long this takes, the server does not give up on the replica.
  const args = ['--repl-timeout', '3600', '--client-output-buffer-limit', 'replica 0 0 0']
  const server = await startHoldfast({ args })
  const client = await server.connect()
  const overwrite = async (): Promise<void> => {
    const value = randomBytes(32 * 1024)
    for (let at = 0; at < 4000; at++) await client.send('SET', `key:${at}`, value)
  }
  await overwrite()
  // The worker and its code stay.
  await client.send('BGSAVE')
  await saved(server)
  await client.send('MEMORY', 'PURGE')
  const before = resident(server)
  const replica = await askForFullSync(server)
  // The snapshot has begun, so each key that changes from now on is copied.
  await expect.poll(() => info(server, 'slave0'), patiently).toMatch(/state=send_bulk/)
  await overwrite()
  const held = async (): Promise<number> => Number(await info(server, 'current_cow_size')) / MIB
  await expect.poll(held, patiently).toBeGreaterThan(80)
  // 125 MiB of the log, and the copies.
  expect(resident(server)).toBeGreaterThan(before + 180)
  // A buffer of 256 KiB takes six copies: 167 MiB if the worker has sent no key before it changed.
  expect(await held()).toBeLessThan(170)
  replica.destroy()
  await fallsBelow(server, before + 40)
  await expect.poll(held, patiently).toBe(0)
})

it('a sentinel that is only scraped has not loaded its API, and so no Fastify', async () => {
  const port = await freePort()
  // Node then names each file that it loads.
  const env = { NODE_DEBUG: 'module,esm' }
  const sentinel = await startSentinel({ args: ['--control-port', String(port)], env })
  const ask = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).status
  const api = /\/api-routes[-.]|node_modules\/fastify/
  for (const path of ['/healthz', '/readyz', '/metrics']) await ask(path)
  expect(sentinel.output).not.toMatch(api)
  expect(await ask('/api/v1/topology')).toBe(200)
  await expect.poll(() => api.test(sentinel.output), patiently).toBe(true)
  await sentinel.stop()
})
