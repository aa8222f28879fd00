/**
 * The program of the worker thread, which `workers.ts` starts: one snapshot at a time, and memory to free.
 */
import { getPriority, setPriority } from 'node:os'
import { parentPort } from 'node:worker_threads'
import type { FromWorker, ToWorker } from './messages.ts'
import { SnapshotJob } from './snapshot-job.ts'

/** Lower priority: if processors are scarce, the serving thread goes first. */
const NICE = 10

// On Linux this changes only this thread's priority; elsewhere it would change the whole process's.
if (process.platform === 'linux') setPriority(0, Math.max(NICE, getPriority()))

const port = parentPort!
/** Stays after its end, because V8 discards optimized code when the last object of a class is gone. */
let job: SnapshotJob

port.on('message', (message: ToWorker) => {
  if (message.kind === 'free') message.memory.transfer(0)
  else if (message.kind === 'file' || message.kind === 'stream') job = new SnapshotJob(port, message)
  else job.hear(message)
})
port.postMessage({ kind: 'started' } satisfies FromWorker)
