/**
 * Metrics of both processes that must be measured continuously: delays of the event loop, and garbage
 * collection; also the limit of memory.
 *
 * The delay of the event loop is a true histogram, so that percentiles can be computed over any period and
 * over several processes: a timer measures it against the monotonic clock. `monitorEventLoopDelay` has a
 * native histogram, which cannot be exported as buckets without walking it for milliseconds at every scrape.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import { Gauge, Histogram, type Registry } from 'prom-client'
import { beat } from '../io/beat.ts'
import { memoryLimit } from '../io/process/resources.ts'
import { countedHistogram } from './counted-histogram.ts'

const LAG_SAMPLE_MS = 100
const LAG_BUCKETS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5]
const GC_BUCKETS = [0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1]

const GC_KINDS: Record<number, string> = {
  [constants.NODE_PERFORMANCE_GC_MINOR]: 'minor',
  [constants.NODE_PERFORMANCE_GC_MAJOR]: 'major',
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: 'incremental',
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: 'weakcb',
}

/** Starts the samplers and registers the metrics. Returns a function that stops the samplers. */
export function collectProcess(registry: Registry): () => void {
  new Gauge({
    name: 'holdfast_memory_limit_bytes',
    help: 'What this process may take: the limit of its container, else the memory of the machine, bytes.',
    registers: [registry],
    collect() {
      this.set(memoryLimit())
    },
  })
  const stopLag = sampleEventLoopLag(registry)
  const stopGc = observeGc(registry)
  return () => {
    stopLag()
    stopGc()
  }
}

function sampleEventLoopLag(registry: Registry): () => void {
  const help = 'How late the event loop ran a timer, sampled every 100 ms, seconds.'
  const observe = countedHistogram(registry, 'holdfast_event_loop_lag_seconds', help, LAG_BUCKETS)
  return beat.every(LAG_SAMPLE_MS, lateMs => observe(lateMs / 1000)).cancel
}

function observeGc(registry: Registry): () => void {
  const pauses = new Histogram({
    name: 'holdfast_gc_pause_seconds',
    help: 'Garbage collection pauses by kind, seconds.',
    labelNames: ['kind'],
    buckets: GC_BUCKETS,
    registers: [registry],
  })
  for (const kind of Object.values(GC_KINDS)) pauses.zero({ kind })
  const observer = new PerformanceObserver(list => {
    for (const entry of list.getEntries()) {
      const { detail, duration } = entry as PerformanceEntry & { detail: { kind: number } }
      pauses.observe({ kind: GC_KINDS[detail.kind] ?? 'other' }, duration / 1000)
    }
  })
  observer.observe({ entryTypes: ['gc'] })
  return () => observer.disconnect()
}
