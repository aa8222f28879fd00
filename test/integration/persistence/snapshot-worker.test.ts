/* Saves by a worker while the main thread changes everything: real threads, a real file. */
import { once } from 'node:events'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as round } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { workers } from '../../../server/io/threads/workers.ts'
import { CHUNK_BYTES } from '../../../server/memory/chunk.ts'
import { ChunkPool } from '../../../server/memory/chunk-pool.ts'
import { FAULTS, type Fault, killThreads, Storm, threads } from '../../support/snapshot-storm.ts'

let directory: string
let storm: Storm

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-storm-'))
  storm = new Storm(Number(process.env.HOLDFAST_SEED ?? 1), directory)
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

test('a save is what was there when it began, whatever happens meanwhile', async () => {
  expect(await storm.save()).toBeNull()
  expect(await storm.save(true)).toBeNull()
  // Both threads wrote a part of it.
  expect(Math.min(storm.found, storm.copied)).toBeGreaterThan(1000)
  expect(storm.keyspace.state.evicted).toBeGreaterThan(0)
})

test('one thread makes all saves and frees memory; if it dies meanwhile, another takes its place', async () => {
  const memory = new ArrayBuffer(1024)
  workers.free(memory)
  expect([memory.detached, threads.length]).toEqual([true, 1])
  await killThreads()
  expect(await storm.save()).toBeNull()
  expect(threads).toHaveLength(2)
})

test('a single chunk does not start a thread; a larger block does', async () => {
  await killThreads()
  const started = threads.length
  const chunk = new ArrayBuffer(CHUNK_BYTES)
  workers.free(chunk)
  await round()
  expect([chunk.detached, threads.length]).toEqual([true, started])
  workers.free(new ArrayBuffer(2 * CHUNK_BYTES))
  await round()
  expect(threads).toHaveLength(started + 1)
})

test('memory to free does not wait behind a save: another thread takes it', async () => {
  const save = storm.begin()
  const other = once(process, 'worker').then(([thread]) => once(thread, 'message'))
  workers.free(new ArrayBuffer(1024))
  expect(await other).toEqual([{ kind: 'started' }])
  await storm.during(save)
  expect(await save.ended).toBeNull()
})

test('a thread prepares once when a large arena has stopped growing; a save may interrupt that', {
  tags: 'release',
}, async () => {
  await killThreads()
  const pool = new ChunkPool()
  const grow = () => pool.take(32 * 1024 * 1024)
  for (let n = 0; n < 8; n++) grow()
  const started = once(process, 'worker')
  workers.watch(pool)
  const [thread] = (await started) as [Worker]
  using posts = vi.spyOn(thread, 'postMessage')
  const postsAt = (ms: number): number => {
    using _clock = vi.spyOn(performance, 'now').mockReturnValue(ms)
    workers.watch(pool)
    return posts.mock.calls.length
  }
  grow()
  expect([0, 900, 1100, 5000].map(postsAt)).toEqual([0, 0, 1, 1])
  expect(await storm.save()).toBeNull()
  expect(threads.at(-1)).toBe(thread)
})

test('one that is given up leaves no file, and the data to the next one', { tags: 'release' }, async () => {
  const save = storm.begin('given-up')
  await storm.during(save, () => save.image.found > 500)
  save.image.stop()
  expect(storm.keyspace.snapshotRunning).toBe(false)
  expect(await storm.save()).toBeNull()
  expect(readdirSync(directory)).toEqual(['whole'])
})

test.each(Object.keys(FAULTS) as Fault[])(
  'a %s fails a save, and harms nothing',
  { tags: 'release' },
  async fault => {
    expect(await storm.fail(fault)).toBeNull()
    expect(await storm.save()).toBeNull()
    expect(readdirSync(directory)).toEqual(['whole'])
  },
)

test('one that the disk does not take fails with its reason', async () => {
  const save = storm.begin('no/such/folder.rdb')
  await storm.during(save)
  expect(await save.ended).toBe('No such file or directory')
  expect(storm.keyspace.snapshotRunning).toBe(false)
})

test('a worker that cannot start is reported, and tried again only after a minute', async () => {
  await killThreads()
  const warnings: string[] = []
  workers.warn = text => warnings.push(text)
  const save = storm.begin('never.rdb')
  await round()
  void killThreads()
  await storm.during(save)
  expect([await save.ended, save.image.forsaken]).toEqual(['the thread that writes it has ended', true])
  const started = threads.length
  const slices = storm.begin('slices.rdb')
  while (!slices.image.done) {
    slices.image.slice(1e6)
    await round()
  }
  expect([await slices.ended, slices.image.found]).toEqual([null, 0])
  expect(threads).toHaveLength(started)
  expect(warnings).toEqual([expect.stringContaining('it did not start')])
  using _later = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_000)
  expect(workers.areUseful).toBe(true)
})
