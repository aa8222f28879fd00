/*
 * Loaded into Holdfast by NODE_OPTIONS. SIGUSR2 opens and closes the window in which it is counted, and it
 * answers with the bytes that its main thread has allocated in it. Periodic work waits meanwhile: under
 * callgrind it would take a share that depends on the machine's speed.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8'
import { isMainThread } from 'node:worker_threads'

const PERIODIC_MS = 20
let window = null

function toggle() {
  const allocated = getHeapStatistics().total_allocated_bytes
  console.log(`allocated ${allocated - (window?.allocated ?? allocated)} bytes`)
  for (const run of window?.held ?? []) setImmediate(run)
  window = window === null ? { allocated, held: [] } : null
}

if (isMainThread) {
  // V8 would take so slow a process for an idle one, and compact its heap.
  setFlagsFromString('--gc-memory-reducer-start-delay-ms=3600000 --memory-reducer-delay-ms=3600000')
  const { setTimeout } = globalThis
  globalThis.setTimeout = (run, ms, ...args) =>
    setTimeout(() => (window && ms >= PERIODIC_MS ? window.held.push(() => run(...args)) : run(...args)), ms)
  process.on('SIGUSR2', toggle)
}
