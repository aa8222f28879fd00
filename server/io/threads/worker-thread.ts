/**
 * The program of the worker thread, which `workers.ts` starts: one snapshot at a time, and memory to free.
 */
import { getPriority, setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { loadLibc } from '../../../shared/io/libc.ts'
import { setGranule } from '../../memory/granule.ts'
import type { WorkerImage } from '../../persistence/worker-image.ts'
import { workerWarmUp } from '../../warm-up/worker-warm-up.ts'
import type { FromWorker, ToWorker } from './messages.ts'
import { chunksAt } from './shared-memory.ts'
import { SnapshotJob } from './snapshot-job.ts'

/** Lower priority: if processors are scarce, the serving thread goes first. */
const NICE = 10
/** Between two steps of the warm-up, so that V8 compiles one function at a time. */
const PAUSE_MS = 5

// On Linux this changes only this thread's priority; elsewhere it would change the whole process's.
if (process.platform === 'linux') setPriority(0, Math.max(NICE, getPriority()))

setGranule(workerData as number)

const port = parentPort!
const warmUpSteps = workerWarmUp()
/** Both stay after their end, because V8 discards optimized code when the last object of a class is gone. */
let job: SnapshotJob
let warmedUp: WorkerImage | null = null

function warmUp(): void {
  const { value, done } = warmUpSteps.next()
  if (done === true) return
  warmedUp = value
  setTimeout(warmUp, PAUSE_MS)
}

port.on('message', (message: ToWorker) => {
  switch (message.kind) {
    case 'free':
      message.memory.transfer(0)
      break
    case 'prepare':
      loadLibc()
      chunksAt(message.addresses)
      if (message.warmsUp && warmedUp === null) warmUp()
      break
    case 'file':
    case 'stream':
      warmUpSteps.return(undefined)
      job = new SnapshotJob(port, message)
      break
    default:
      job.hear(message)
  }
})
port.postMessage({ kind: 'started' } satisfies FromWorker)
