/** Histograms of each replica's lag, which also show the peaks between two scrapes that the gauges miss. */
import { Histogram, type Registry } from 'prom-client'
import type { Subject } from '../info/subject.ts'

/** Replicas acknowledge once a second, so more samples would add nothing. */
export const LAG_SAMPLE_MS = 1000
const SECONDS_BUCKETS = [1, 2, 5, 10, 30, 60]
const BYTES_BUCKETS = [0, 2 ** 10, 2 ** 14, 2 ** 17, 2 ** 20, 2 ** 23, 2 ** 26, 2 ** 30]

/** Registers the metrics. Returns a function that takes one sample of each replica that is online. */
export function lagMetrics(registry: Registry): (subject: Subject) => void {
  const histogram = (name: string, help: string, buckets: number[]) =>
    new Histogram<string>({
      name,
      help,
      buckets,
      labelNames: ['slave_ip', 'slave_port'],
      registers: [registry],
    })
  const seconds = histogram(
    'holdfast_replication_lag_sampled_seconds',
    'Seconds since a replica last acknowledged, sampled every second.',
    SECONDS_BUCKETS,
  )
  const bytes = histogram(
    'holdfast_replication_lag_sampled_bytes',
    'Bytes a replica has not acknowledged, sampled every second.',
    BYTES_BUCKETS,
  )
  let sampled = new Map<string, Record<string, string>>()
  return ({ replicas, server }) => {
    const before = sampled
    sampled = new Map()
    for (const { ip, port, state, offset, lagSeconds } of replicas) {
      if (state !== 'online') continue
      const labels = { slave_ip: ip, slave_port: String(port) }
      sampled.set(`${ip}:${port}`, labels)
      seconds.observe(labels, lagSeconds)
      bytes.observe(labels, Math.max(0, server.replicationLog.end - offset))
    }
    for (const [address, labels] of before) {
      if (sampled.has(address)) continue
      seconds.remove(labels)
      bytes.remove(labels)
    }
  }
}
