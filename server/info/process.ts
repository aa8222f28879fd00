/** INFO server and cpu: the process, its build and its configuration. */

import { fromUtf8 } from '../../shared/config/split-args.ts'
import {
  counter,
  cpuSeconds,
  field,
  gauge,
  type InfoField,
  information,
  metricOnly,
  rows,
} from '../../shared/info/field.ts'
import { BUILD, PROCESSOR } from '../../shared/info/process.ts'
import type { Server } from '../engine/server.ts'
import type { Subject } from './subject.ts'

const DAY = 86400

const uptime = ({ server, wallMs }: Subject): number => Math.floor((wallMs - server.startedAt) / 1000)

/** A client of a proxy must not route its requests itself. */
const mode = ({ context, isRouted }: Subject): string => (isRouted ? 'standalone' : context.host.mode)

export const SERVER: readonly InfoField<Subject>[] = [
  field('redis_version', s => s.server.store.text('reported-redis-version')),
  field('redis_git_sha1', s => s.process.commit),
  field('redis_git_dirty', () => 0),
  field('redis_build_id', s => s.process.buildId),
  field('redis_mode', mode),
  field('server_mode', mode),
  field('os', s => s.process.os),
  field('arch_bits', () => 64),
  field('monotonic_clock', () => 'POSIX clock_gettime'),
  field('multiplexing_api', () => 'epoll'),
  field('atomicvar_api', () => 'c11-builtin'),
  field('gcc_version', () => '0.0.0'),
  field('process_id', s => s.process.pid, gauge('redis_process_id', 'Process ID.')),
  field('process_supervised', () => 'no'),
  field('run_id', s => s.server.runId),
  field('tcp_port', tcpPort),
  field('server_time_usec', s => s.server.parts.clock.wallUs()),
  field('uptime_in_seconds', uptime, gauge('redis_uptime_in_seconds', 'Seconds since the start.')),
  field('uptime_in_days', s => Math.floor(uptime(s) / DAY)),
  field('hz', s => s.server.settings.hz),
  field('configured_hz', s => s.server.settings.hz),
  field('lru_clock', s => s.server.keyspace.state.clock),
  field('executable', s => fromUtf8(s.process.executable)),
  field('config_file', s => fromUtf8(s.process.configFile)),
  field(
    'io_threads_active',
    s => s.context.node.serving.ioThreads().length > 0,
    gauge('redis_io_threads_active', '1 while threads serve connections.'),
  ),
  field('availability_zone', s => s.server.store.text('availability-zone')),
  field('shutdown_in_milliseconds', ({ server }) => {
    return server.waitsUntil === 0 ? null : server.waitsUntil - server.keyspace.state.now
  }),
  rows({
    read: s => listeners(s.server),
    line: (listener, index) => `listener${index}:${listener}`,
    labels: () => ({}),
    metrics: [],
  }),
  field('holdfast_version', s => s.process.version),
  field('holdfast_machine', s => s.context.node.deployment.machine || null),
  field('holdfast_zone', s => s.context.node.deployment.zone || null),
  field('node_version', s => s.process.nodeVersion),
  metricOnly(
    s => s.server.startedAt / 1000,
    gauge('redis_start_time_seconds', 'Unix time of the start, seconds.'),
  ),
  BUILD,
  metricOnly(() => 1, gauge('redis_up', 'Whether the instance answers.')),
  information('redis_instance_info', 'Information about the instance, as labels.', s => ({
    role: s.replication.isReplica() ? 'slave' : 'master',
    redis_version: s.server.store.text('reported-redis-version'),
    redis_build_id: s.process.buildId,
    redis_mode: s.context.host.mode,
    os: s.process.os,
    maxmemory_policy: s.server.settings.maxmemoryPolicy,
    tcp_port: String(tcpPort(s)),
    run_id: s.server.runId,
    process_id: String(s.process.pid),
    master_replid: s.replication.history.id,
  })),
]

/** The port for clients: the TLS port if there is no other. */
function tcpPort({ server: { store } }: Subject): number {
  return store.number('port') || store.number('tls-port')
}

function listeners({ store }: Server): string[] {
  const port = store.number('port')
  const secure = store.number('tls-port')
  const path = store.text('unixsocket')
  const bound = store.list('bind').map(host => `bind=${host},`)
  return [
    ...(port > 0 ? [`name=tcp,${bound.join('')}port=${port}`] : []),
    ...(secure > 0 ? [`name=tls,${bound.join('')}port=${secure}`] : []),
    ...(path === '' ? [] : [`name=unix,bind=${path}`]),
  ]
}

export const CPU: readonly InfoField<Subject>[] = [
  ...PROCESSOR,
  cpuSeconds(
    'used_cpu_sys_main_thread',
    s => s.process.cpuSystemMain,
    counter('redis_cpu_sys_main_thread_seconds_total', 'CPU time of the main thread in the kernel, seconds.'),
  ),
  cpuSeconds(
    'used_cpu_user_main_thread',
    s => s.process.cpuUserMain,
    counter('redis_cpu_user_main_thread_seconds_total', 'CPU time of the main thread in user mode, seconds.'),
  ),
]
