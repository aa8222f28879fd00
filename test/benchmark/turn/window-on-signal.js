/*
 * Loaded into Holdfast by NODE_OPTIONS. SIGUSR2 opens and closes the window in which it is counted, and it
 * answers with the bytes that its main thread has allocated in it. Periodic work waits meanwhile: under
 * callgrind it would take a share that depends on the machine's speed.
 */
import { GCProfiler, getHeapStatistics } from 'node:v8'
import { isMainThread } from 'node:worker_threads'

const PERIODIC_MS = 20
let window = null

function toggle() {
  const used = getHeapStatistics().used_heap_size
  if (window === null) {
    window = { used, profiler: new GCProfiler(), held: [] }
    window.profiler.start()
    return console.log('allocated 0 bytes')
  }
  let bytes = used - window.used
  for (const { beforeGC, afterGC } of window.profiler.stop().statistics)
    bytes += beforeGC.heapStatistics.usedHeapSize - afterGC.heapStatistics.usedHeapSize
  console.log(`allocated ${bytes} bytes`)
  for (const run of window.held) setImmediate(run)
  window = null
}

if (isMainThread) {
  const { setTimeout } = globalThis
  globalThis.setTimeout = (run, ms, ...args) =>
    setTimeout(() => (window && ms >= PERIODIC_MS ? window.held.push(() => run(...args)) : run(...args)), ms)
  process.on('SIGUSR2', toggle)
}
