/* On two processors, a snapshot's worker and V8's helper threads leave one to the main thread. */

import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { afterEach, beforeAll, expect, test } from 'vitest'
import { SnapshotStream } from '../../../server/io/threads/snapshot-stream.ts'
import type { Turns } from '../../../server/scheduler/turns.ts'
import { getAffinity, setAffinity } from '../../../shared/io/libc.ts'
import { startWorker } from '../../../shared/io/typescript-modules.ts'
import { killThreads } from '../../support/snapshot-storm.ts'

const both = getAffinity(process.pid).slice(0, 2)
beforeAll(() => setAffinity(process.pid, both))
// A thread that is still ending its job would make the next job start a second one.
afterEach(killThreads)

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

test.each([
  { share: 0.5, processors: 1 },
  { share: 0.9, processors: 2 },
])('a worker that waits $share of its time then has $processors', async ({ share, processors }) => {
  const thread = startWorker(new URL('../../support/confined-thread.ts', import.meta.url), {
    workerData: share,
  })
  const [[seen]] = await Promise.all([once(thread, 'message'), once(thread, 'exit')])
  expect(seen).toEqual([1, processors])
})
