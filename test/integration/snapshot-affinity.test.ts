/* On two processors, a snapshot's worker and V8's helper threads leave one to the main thread. */
import { spawn } from 'node:child_process'
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Turns } from '../../server/io/turns.ts'
import { SnapshotStream } from '../../server/io/worker/snapshot-stream.ts'
import { getAffinity, setAffinity } from '../../shared/io/libc.ts'
import { killThreads, Storm } from '../support/snapshot-storm.ts'

const both = getAffinity(process.pid).slice(0, 2)
beforeAll(() => setAffinity(process.pid, both))

/** The different affinities of the threads with such a name. */
function affinities(name: RegExp): string[] {
  const named = readdirSync('/proc/self/task').filter(thread =>
    name.test(readFileSync(`/proc/self/task/${thread}/comm`, 'latin1')),
  )
  return [...new Set(named.map(thread => getAffinity(Number(thread)).join()))]
}
const background = () => affinities(/^worker|V8Worker/)

/** Begins a job that has nothing to do, and waits until the threads are confined. */
async function confined(): Promise<SnapshotStream> {
  const order = { rdb: {}, policy: 'noeviction', now: 0, lfuDecayMinutes: 1 }
  const events = { piece() {}, sent() {}, room() {}, ended() {} }
  const job = new SnapshotStream({ begin() {} } as Turns, order, [], events)
  await expect.poll(background).toEqual([expect.toBeOneOf(both.map(String))])
  expect(affinities(/V8Worker/)).toEqual(affinities(/^worker/))
  expect(getAffinity(process.pid)).toEqual(both)
  return job
}

test('until the snapshot ends', async () => {
  const job = await confined()
  job.abandon()
  await expect.poll(background).toEqual([both.join()])
})

test('until the worker dies', async () => {
  await confined()
  await killThreads()
  await expect.poll(background).toEqual([both.join()])
})

test('until other programs starve the worker', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-affinity-'))
  const storm = new Storm(1, folder)
  const others = both.map(processor =>
    spawn('taskset', ['-c', String(processor), 'timeout', '60', 'sha256sum', '/dev/zero'], {
      stdio: 'ignore',
    }),
  )
  // Without slices it never ends.
  const { image } = storm.begin()
  onTestFinished(async () => {
    for (const other of others) other.kill()
    image.stop()
    await storm.idle()
    rmSync(folder, { recursive: true, force: true })
  })
  await expect.poll(() => image.found).toBeGreaterThan(0)
  await expect.poll(background).toEqual([both.join()])
})
