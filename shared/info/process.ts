/** Info fields that both processes have: INFO cpu, and the build. */
import { counter, cpuSeconds, type InfoField, information } from './field.ts'

/** Measurements of a process; times are seconds since its start. */
export interface Running {
  readonly process: {
    readonly cpuSystem: number
    readonly cpuUser: number
    readonly version: string
    readonly commit: string
    readonly nodeVersion: string
  }
}

/** INFO cpu. There are no child processes whose time could be included. */
export const PROCESSOR: readonly InfoField<Running>[] = [
  cpuSeconds(
    'used_cpu_sys',
    s => s.process.cpuSystem,
    counter('redis_cpu_sys_seconds_total', 'CPU time spent in the kernel, all threads, seconds.'),
  ),
  cpuSeconds(
    'used_cpu_user',
    s => s.process.cpuUser,
    counter('redis_cpu_user_seconds_total', 'CPU time spent in user mode, all threads, seconds.'),
  ),
  cpuSeconds('used_cpu_sys_children', () => 0),
  cpuSeconds('used_cpu_user_children', () => 0),
]

/**
 * Rules and dashboards use this metric to recognise our processes among others with the names of the common
 * exporter.
 */
export const BUILD: InfoField<Running> = information(
  'holdfast_build_info',
  'What runs, as labels: versions of Holdfast and Node, and the commit.',
  ({ process: { version, commit, nodeVersion } }) => ({ version, commit, node_version: `v${nodeVersion}` }),
)
