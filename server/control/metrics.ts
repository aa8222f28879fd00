/** The server's metrics that are not INFO fields: events that are observed as they happen. */
import { Registry } from 'prom-client'
import { collectProcess } from '../../shared/control/process-metrics.ts'
import type { Observe } from '../../shared/ports/observe.ts'
import type { Subject } from '../info/subject.ts'
import { lagMetrics } from './lag-metrics.ts'
import { observedMetrics } from './observed-metrics.ts'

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
