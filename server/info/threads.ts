/** INFO about I/O threads: the section Threads of Redis 8, and the fields of Valkey. */
import { field, type InfoField, rows } from '../../shared/info/field.ts'
import type { ThreadFigures } from '../engine/stats.ts'
import type { Subject } from './subject.ts'

type Served = Omit<ThreadFigures, 'activeSeconds'>

/** The main thread is number 0, and has what the others have not. */
function allThreads({ context, server }: Subject): Served[] {
  const { stats } = server
  const others = context.node.serving.ioThreads()
  const clients = others.reduce((rest, thread) => rest - thread.clients, server.clients.byId.size)
  const main = {
    number: 0,
    clients: Math.max(0, clients),
    reads: Math.max(0, stats.reads - stats.threadedReads),
    writes: Math.max(0, stats.writes - stats.threadedWrites),
  }
  return [main, ...others]
}

export const THREADS: readonly InfoField<Subject>[] = [
  rows({
    read: allThreads,
    line: ({ number, clients, reads, writes }) =>
      `io_thread_${number}:clients=${clients},reads=${reads},writes=${writes}`,
    labels: () => ({}),
    metrics: [],
  }),
]

/** A part of the section Stats. */
export const THREADED_WORK: readonly InfoField<Subject>[] = [
  field('io_threaded_accept_processed', s => s.server.stats.threadedHandshakes),
  field('io_threaded_total_prefetch_batches', s => s.server.stats.prefetchBatches),
  field('io_threaded_total_prefetch_entries', s => s.server.stats.prefetchEntries),
]

/** A part of the section CPU. */
export const THREAD_TIMES: InfoField<Subject> = rows({
  read: (s: Subject) => s.context.node.serving.ioThreads(),
  line: ({ number, activeSeconds }) => `used_active_time_io_thread_${number}:${activeSeconds.toFixed(6)}`,
  labels: () => ({}),
  metrics: [],
})
