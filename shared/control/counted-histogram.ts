/** A histogram for hot paths. prom-client's own makes strings and objects for each value. */
import type { Metric, Registry } from 'prom-client'

/** Registers it, and returns the function that observes a value. */
export function countedHistogram(
  registry: Registry,
  name: string,
  help: string,
  buckets: readonly number[],
): (value: number) => void {
  const bounds = Float64Array.from(buckets)
  /** Those of the buckets, that of the larger values, and the sum. */
  const counts = new Float64Array(bounds.length + 2)
  const sumAt = bounds.length + 1
  const get = async (): Promise<object> => {
    let count = 0
    const values = [
      ...[...buckets, '+Inf'].map((le, at) => {
        count += counts[at]!
        return { metricName: `${name}_bucket`, labels: { le }, value: count }
      }),
      { metricName: `${name}_sum`, labels: {}, value: counts[sumAt] },
      { metricName: `${name}_count`, labels: {}, value: count },
    ]
    return { name, help, type: 'histogram', aggregator: 'sum', values }
  }
  registry.registerMetric({ name, help, type: 'histogram', get } as unknown as Metric)
  return value => {
    let at = 0
    while (at < bounds.length && value > bounds[at]!) at++
    counts[at]!++
    counts[sumAt]! += value
  }
}
