/* A directory that is nearly full, has leftovers, or hangs. */
import { execFileSync } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Verb } from '../../../server/backup/store.ts'
import { DirectoryStore } from '../../../server/io/backup/directory-store.ts'
import { openStore } from '../../../server/io/backup/open-store.ts'
import { ThreadedStore } from '../../../server/io/backup/threaded-store.ts'
import { usualOptions } from './mock-http.ts'

let root: string
beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'holdfast-store-'))
})
afterEach(() => {
  vi.restoreAllMocks().useRealTimers()
  syncBuiltinESMExports()
  fs.rmSync(root, { recursive: true })
})

test.each([
  [1000, 50],
  [100_000, 1024],
])('of a disk of %d MiB, %d stay free; folders go with their last object', async (blocks, reserve) => {
  const disk = { ...fs.statfsSync(root), frsize: 2 ** 20, blocks, bavail: reserve + 1 }
  vi.spyOn(fs, 'statfsSync').mockReturnValue(disk)
  syncBuiltinESMExports()
  const store = new DirectoryStore(root)
  await store.put('main/log/a', Buffer.alloc(2 ** 20))
  await expect(store.put('main/parts/b', Buffer.alloc(2 ** 20 + 1))).rejects.toThrow(
    `last ${reserve} MiB free`,
  )
  disk.bavail = 1
  await store.put('main/facts/c', Buffer.alloc(0))
  await store.remove('main/facts/c')
  await store.remove('main/log/a')
  expect(fs.readdirSync(root)).toEqual([])
})

test('temporary files are not listed, and go when they are old', async () => {
  const [old, fresh] = [0, 1].map(() => `.upload-${randomUUID()}.tmp`)
  for (const name of [old, fresh, 'other.tmp']) fs.writeFileSync(join(root, name), '')
  for (const name of [old, 'other.tmp']) fs.utimesSync(join(root, name), 1, 1)
  const store = new DirectoryStore(root)
  await store.put('a', Buffer.alloc(0))
  expect(fs.readdirSync(root)).toEqual([fresh, 'a', 'other.tmp'])
  expect(await store.list('')).toMatchObject([{ name: 'a' }, { name: 'other.tmp' }])
})

test.each([[[]], [['k'.repeat(32)]]])(
  'an upload leaves no copy to the garbage collector (keys: %j)',
  async keys => {
    using store = openStore({ ...usualOptions, location: root, endpoint: '' }, keys)
    const content = randomBytes(3 << 20)
    const before = process.memoryUsage().arrayBuffers
    await store.put('a', content)
    expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(content.length / 2)
    expect(content.equals(await store.get('a'))).toBe(true)
  },
)

test('a call that hangs holds up no other, and fails', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  execFileSync('mkfifo', [join(root, 'pipe')])
  const { port } = new ThreadedStore({ ...usualOptions, location: root, endpoint: '' }, [])
  const ask = (verb: Verb, name: string) => new Promise(done => port(verb, name, Buffer.from('abc'), done))
  const hung = ask('get', 'pipe')
  try {
    expect(await ask('put', 'a')).toBe(null)
    vi.advanceTimersByTime(2500)
    expect(await hung).toMatchObject({ message: `Cannot use ${root}: no answer within 2.5 s` })
  } finally {
    fs.closeSync(fs.openSync(join(root, 'pipe'), 'r+'))
  }
})

test('a request fails where a ulimit leaves no memory for the thread', async () => {
  const { port } = new ThreadedStore({ ...usualOptions, location: root, endpoint: '' }, [])
  vi.spyOn(fs, 'readFileSync').mockReturnValue('Max data size 1048576\n')
  syncBuiltinESMExports()
  expect(await new Promise(done => port('list', '', null, done))).toMatchObject({
    message: `Cannot use ${root}: its thread does not start: ulimit -v or ulimit -d leaves no memory for a thread`,
  })
})
