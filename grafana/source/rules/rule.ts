/*
 * The form of a rule. An alert consists of parts (the series, the threshold, further conditions), so that a
 * test can evaluate the series on a healthy system, where the alert itself does not fire.
 */

export interface Recording {
  record: string
  expr: string
}

export type Severity = 'critical' | 'warning' | 'info'

export interface Alert {
  name: string
  /** The observed series. */
  of: string
  /** The condition for the alert: `== 0`, `> 0.9`, `< redis_x`, or `absent`. */
  when: string
  /**
   * Whether other Redis servers may export these series too, through the common exporter; then only those of
   * our processes count.
   */
  shared?: boolean
  /** Further expressions that must each have a series: `and on (...) x`, written without `and`. */
  and?: string[]
  /** Whether it does not apply to the nodes of a cluster, which have an alert of their own. */
  withoutCluster?: boolean
  /** A whole expression that fires it as well. */
  or?: string
  for: string
  severity: Severity
  /** The label for routing. */
  component:
    | 'availability'
    | 'replication'
    | 'sentinel'
    | 'cluster'
    | 'persistence'
    | 'memory'
    | 'performance'
  /** One line, with the labels of the series in it. */
  summary: string
  /** The consequences for users of the data. */
  description: string
}

export interface Group<Rule> {
  name: string
  rules: Rule[]
}

/** The labels that identify a process. */
export const target = 'namespace, job, instance'

/** Only series of our processes, because others export the same redis_ names through the common exporter. */
const fromUs = `on (${target}) holdfast_build_info`

/** Removes the series of cluster nodes from what precedes it. */
export const unlessCluster = `unless on (${target}) holdfast_cluster_node_info`

export function ours(expr: string): string {
  return `${expr}\nand ${fromUs}`
}

/**
 * In PromQL, arithmetic binds tighter than comparison, and comparison tighter than `and`, so no parentheses
 * are needed.
 */
export function expression({
  of,
  when,
  shared = false,
  and = [],
  or,
  withoutCluster = false,
}: Alert): string {
  const compared = when === 'absent' ? `absent(${of})` : `${of} ${when}`
  const all = [compared, ...(shared ? [fromUs] : []), ...and].join('\nand ')
  return [all, withoutCluster && unlessCluster, or && `or ${or}`].filter(Boolean).join('\n')
}
