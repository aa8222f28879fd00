/* Loaded into a server with --import: SIGUSR2 ends the I/O thread with the number 1, as a failure would. */
import type { Worker } from 'node:worker_threads'

let first: Worker | null = null
process.on('worker', worker => {
  if (worker.threadName === 'io_thd_1') first = worker
})
process.on('SIGUSR2', () => void first?.terminate())
