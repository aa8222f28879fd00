// Freed memory returns to the system: measured by the kernel, not by the server's own report.
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { freePort } from '../support/free-port.ts'
import { show } from '../support/reply.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../support/servers.ts'
import { askForFullSync, info, saved } from './saving-fixture.ts'

const MIB = 1 << 20
const TRIES = 200

function resident({ pid }: ServerProcess): number {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1')
  return (Number(/^VmRSS:\s+(\d+) kB/m.exec(status)?.[1]) * 1024) / MIB
}

/** The resident set in MiB when it has fallen below a limit, or after a timeout. */
async function settled(server: ServerProcess, below: number): Promise<number> {
  for (let tries = 0; tries < TRIES && resident(server) >= below; tries++) await sleep(50)
  return resident(server)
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
  // Two chunks are kept for later use, and the thread that frees memory takes some MiB itself.
  expect(await settled(server, empty + 120)).toBeLessThan(empty + 120)
  await client.send('MEMORY', 'PURGE')
  expect(await settled(server, empty + 50)).toBeLessThan(empty + 50)
  expect(show(await client.send('DBSIZE'))).toBe(':0')
})

it('after a full sync whose replica did not read while all keys changed', async () => {
  const server = await startHoldfast()
  const client = await server.connect()
  const overwrite = async (): Promise<void> => {
    const value = randomBytes(32 * 1024)
    for (let at = 0; at < 4000; at++) await client.send('SET', `key:${at}`, value)
  }
  await overwrite()
  // The worker and its code stay.
  await client.send('BGSAVE')
  await saved(server)
  const before = resident(server)
  const replica = await askForFullSync(server)
  await expect.poll(() => info(server, 'sync_full')).toBe('1')
  await overwrite()
  // 125 MiB of the log, and nearly as much of copies.
  expect(resident(server)).toBeGreaterThan(before + 180)
  const held = async (): Promise<number> => Number(await info(server, 'current_cow_size')) / MIB
  await expect.poll(held).toBeGreaterThan(80)
  expect(await held()).toBeLessThan(160)
  replica.destroy()
  expect(await settled(server, before + 40)).toBeLessThan(before + 40)
  await expect.poll(held).toBe(0)
})

it('a sentinel that is only scraped has no Fastify in memory, nor anything else that it does not need', async () => {
  const port = await freePort()
  const sentinel = await startSentinel({ args: ['--control-port', String(port)] })
  const ask = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).status
  for (const path of ['/healthz', '/readyz', '/metrics']) await ask(path)
  // 58 MiB were measured; Fastify would add at least 10. The sources need more than the bundle.
  if (process.env.FORM !== 'sources') expect(resident(sentinel)).toBeLessThan(65)
  expect(await ask('/api/v1/topology')).toBe(200)
  await sentinel.stop()
})
