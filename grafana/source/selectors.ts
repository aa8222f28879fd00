/*
 * The series that a dashboard selects, and how it groups them. A scrape job in a namespace belongs to one
 * deployment (see grafana/README.md), so every selector and every grouping has both labels.
 */

/** Series of any process, by the dashboard's variables. */
export const process = 'namespace=~"$namespace",job=~"$job",instance=~"$instance"'

/** Series that sentinels export about a master. */
export const monitored = `${process},master_name=~"$master"`

/** The clause of an aggregation within each deployment. */
export function by(...labels: string[]): string {
  return `by (${['namespace', 'job', ...labels].join(', ')})`
}

/** Series of one metric: `of('redis_up')`, `of('redis_errors_total', 'err="OOM"')`. */
export function of(metric: string, more = ''): string {
  return `${metric}{${process}${more && `,${more}`}}`
}

/** Series of one metric about a master, as the sentinels report it. */
export function seen(metric: string, more = ''): string {
  return `${metric}{${monitored}${more && `,${more}`}}`
}

/** The rate of a counter over the window that Grafana chooses for the zoom and the scrape interval. */
export function rate(metric: string, more = ''): string {
  return `rate(${of(metric, more)}[$__rate_interval])`
}

/** A quantile of a histogram per instance, over the same window. */
export function quantile(q: number, histogram: string): string {
  return `histogram_quantile(${q}, sum ${by('instance', 'le')} (${rate(`${histogram}_bucket`)}))`
}

/** A quantile over the whole visible range, for events that happen a few times per hour. */
export function quantileOfRange(q: number, histogram: string, labels: string[] = ['instance']): string {
  return `histogram_quantile(${q}, sum ${by(...labels, 'le')} (increase(${of(`${histogram}_bucket`)}[$__range])))`
}
