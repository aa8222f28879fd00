/**
 * The server's metrics that are not INFO fields: events that must be observed as they happen, because a total
 * read at the scrape would lose the distribution.
 */
import { Counter, Gauge, Registry } from 'prom-client'
import { countedHistogram } from '../../shared/control/counted-histogram.ts'
import { collectProcess } from '../../shared/control/process-metrics.ts'
import type { Observe } from '../../shared/ports/observe.ts'
import type { Subject } from '../info/subject.ts'
import { lagMetrics } from './lag-metrics.ts'

const PAUSE_BUCKETS = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.1, 0.5, 2.5]
const DISK_BUCKETS = [0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5]
const CLIENT_CLASSES = ['normal', 'replica', 'pubsub'] as const

export interface ServerMetrics {
  registry: Registry
  /** For the code that saves, evicts, synchronises and drops clients. */
  observe: Observe
  /** To be called every LAG_SAMPLE_MS. */
  sampleLag: (subject: Subject) => void
  /** Stops the samplers. */
  close: () => void
}

/** `policy` returns the current maxmemory-policy; called at each scrape. */
export function createServerMetrics(policy: () => string): ServerMetrics {
  const registry = new Registry()
  const observe = observedMetrics(registry, policy)
  return { registry, observe, sampleLag: lagMetrics(registry), close: collectProcess(registry) }
}

/** Registers the metrics, and returns the port that feeds them. */
function observedMetrics(registry: Registry, policy: () => string): Observe {
  const registers = [registry]
  const histogram = (name: string, help: string, buckets: number[]) =>
    countedHistogram(registry, name, help, buckets)
  const start = histogram(
    'holdfast_snapshot_start_seconds',
    'The pause that starts a snapshot (fork time in Redis), seconds.',
    PAUSE_BUCKETS,
  )
  const fsync = histogram('holdfast_fsync_seconds', 'Duration of an AOF fsync, seconds.', DISK_BUCKETS)
  const write = histogram('holdfast_aof_write_seconds', 'Duration of an AOF write, seconds.', DISK_BUCKETS)
  const evictions = new Counter({
    name: 'holdfast_evictions_total',
    help: 'Keys evicted, by policy.',
    labelNames: ['policy'],
    registers,
    // A policy that was set since the last scrape starts at 0 too; otherwise increase() would miss its first
    // evictions.
    collect() {
      this.inc({ policy: policy() }, 0)
    },
  })
  const drops = new Counter({
    name: 'holdfast_output_buffer_drops_total',
    help: 'Clients dropped at their output buffer limit, by class.',
    labelNames: ['class'],
    registers,
  })
  for (const name of CLIENT_CLASSES) drops.inc({ class: name }, 0)
  const syncSeconds = new Gauge({
    name: 'holdfast_last_full_sync_seconds',
    help: 'Duration of the last full synchronisation, seconds.',
    registers,
  })
  const syncBytes = new Gauge({
    name: 'holdfast_last_full_sync_bytes',
    help: 'Size of the last full synchronisation, bytes.',
    registers,
  })
  // prom-client starts a gauge at 0, but before the first synchronisation there is no duration and no size.
  for (const metric of [syncSeconds, syncBytes]) metric.remove({})
  return {
    snapshotStart: start,
    fsync,
    aofWrite: write,
    evicted: (under, keys) => evictions.inc({ policy: under }, keys),
    outputBufferDrop: clientClass => drops.inc({ class: clientClass }),
    fullSync: (seconds, bytes) => {
      syncSeconds.set(seconds)
      syncBytes.set(bytes)
    },
  }
}
