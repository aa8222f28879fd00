/* A real process on a disk that hangs. The worker thread has files of its own, which no simulation shows. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { show } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'
import { buildSlowDisk, SlowDisk } from '../../support/slow-disk.ts'

const parent = mkdtempSync(join(tmpdir(), 'holdfast-test-hung-'))
afterAll(() => rmSync(parent, { recursive: true }))
const library = buildSlowDisk(parent)

test.each([
  ['the main thread', 10],
  ['the worker', 500_000],
])('a server answers while the sync of a snapshot by %s hangs, and its writes wait', async (name, keys) => {
  const disk = new SlowDisk(library, join(parent, name))
  const server = await startHoldfast({ args: ['--appendonly', 'yes', '--appendfsync', 'no'], env: disk.env })
  const [writer, reader] = [await server.connect(), await server.connect()]
  await writer.send('DEBUG', 'POPULATE', keys, 'key', 100)
  disk.hang()
  await writer.send('BGSAVE')
  await expect.poll(() => disk.isHung).toBe(true)
  writer.write('SET k 1\r\n')
  await expect.poll(async () => show(await reader.send('INFO', 'everything'))).toContain('disk-stalled')
  expect(writer.unread).toBe(0)
  disk.repair()
  expect(show(await writer.next())).toMatch(/^\+OK/)
})

test('a server looks up a name while the syncs of a rewrite are slow', async () => {
  const disk = new SlowDisk(library, join(parent, 'rewrite'))
  const server = await startHoldfast({ args: ['--appendonly', 'yes', '--appendfsync', 'no'], env: disk.env })
  const other = await startHoldfast()
  const [client, watcher] = [await server.connect(), await other.connect()]
  await client.send('SET', 'k', '1')
  disk.slowDown(600_000)
  await client.send('BGREWRITEAOF')
  await expect.poll(async () => show(await client.send('INFO', 'everything'))).toContain('disk-stalled')
  await client.send('REPLICAOF', 'localhost', other.port)
  await expect.poll(async () => show(await watcher.send('INFO', 'stats'))).toContain('sync_full:1')
  await server.kill9()
})
