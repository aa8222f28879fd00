/**
 * All INFO fields of the sentinel, in the sections and the order of INFO. Fields are Redis's, without those
 * that do not apply here.
 */

import { clientState } from '../../shared/client/client.ts'
import { REDIS_VERSION } from '../../shared/command/version.ts'
import { fromUtf8 } from '../../shared/config/split-args.ts'
import { SENTINEL_CODES } from '../../shared/health/own-conditions.ts'
import { denialFields } from '../../shared/info/denials.ts'
import {
  counter,
  field,
  gauge,
  hundredths,
  type InfoField,
  information,
  metricOnly,
} from '../../shared/info/field.ts'
import { healthFields } from '../../shared/info/health.ts'
import type { Section } from '../../shared/info/info.ts'
import { BUILD, PROCESSOR } from '../../shared/info/process.ts'
import { DEPLOYMENT_CONDITIONS } from './deployment-conditions.ts'
import { SENTINEL } from './sentinel.ts'
import type { Subject } from './subject.ts'

type Fields = readonly InfoField<Subject>[]

const DAY_S = 86_400

const uptime = ({ sentinel, wallMs }: Subject): number => Math.floor((wallMs - sentinel.startedAt) / 1000)

const SERVER: Fields = [
  field('redis_version', () => REDIS_VERSION),
  field('redis_git_sha1', s => s.process.commit),
  field('redis_git_dirty', () => 0),
  field('redis_build_id', s => s.process.commit),
  field('redis_mode', () => 'sentinel'),
  field('server_mode', () => 'sentinel'),
  field('os', s => s.process.os),
  field('arch_bits', () => 64),
  field('monotonic_clock', () => 'POSIX clock_gettime'),
  field('multiplexing_api', () => 'libuv'),
  field('holdfast_version', s => s.process.version),
  field('holdfast_machine', s => s.sentinel.state.environment.machine || null),
  field('holdfast_zone', s => s.sentinel.state.environment.zone || null),
  field('node_version', s => s.process.nodeVersion),
  field('process_id', s => s.process.pid, gauge('redis_process_id', 'Process ID.')),
  field('process_supervised', () => 'no'),
  field('run_id', s => s.sentinel.runId),
  field('tcp_port', s => s.sentinel.state.port),
  field('server_time_usec', s => s.sentinel.clock.wallUs()),
  field('uptime_in_seconds', uptime, gauge('redis_uptime_in_seconds', 'Seconds since the start.')),
  field('uptime_in_days', s => Math.floor(uptime(s) / DAY_S)),
  field('hz', () => 40),
  field('configured_hz', () => 40),
  field('lru_clock', s => Math.floor(s.wallMs / 1000) % 2 ** 24),
  field('executable', s => fromUtf8(s.process.executable)),
  field('config_file', s => fromUtf8(s.process.configFile)),
  field('io_threads_active', () => 0),
  metricOnly(
    s => Math.floor(s.sentinel.startedAt / 1000),
    gauge('redis_start_time_seconds', 'Unix time of the start, seconds.'),
  ),
  BUILD,
  metricOnly(
    s => s.process.heapUsed,
    gauge('holdfast_heap_used_bytes', 'Bytes of the JavaScript heap in use.'),
  ),
  metricOnly(() => 1, gauge('redis_up', 'Whether the instance answers.')),
  information('redis_instance_info', 'Information about the instance, as labels.', s => ({
    role: 'sentinel',
    redis_version: REDIS_VERSION,
    redis_build_id: s.process.commit,
    redis_mode: 'sentinel',
    os: s.process.os,
    tcp_port: String(s.sentinel.state.port),
    run_id: s.sentinel.state.myid,
    process_id: String(s.process.pid),
  })),
]

/** The largest buffer of any connection, bytes. */
function largest(s: Subject, of: 'input' | 'output'): number {
  let found = 0
  for (const client of s.sentinel.clients.byId.values()) {
    found = Math.max(found, of === 'input' ? client.parser.heldBytes() : client.outputBytes())
  }
  return found
}

const CLIENTS: Fields = [
  field(
    'connected_clients',
    s => s.sentinel.clients.byId.size,
    gauge('redis_connected_clients', 'Client connections.'),
  ),
  field('cluster_connections', () => 0),
  field('maxclients', s => s.sentinel.store.number('maxclients')),
  field('client_recent_max_input_buffer', s => largest(s, 'input')),
  field('client_recent_max_output_buffer', s => largest(s, 'output')),
  field('blocked_clients', s => s.sentinel.asked.size),
  field('tracking_clients', () => 0),
  field(
    'pubsub_clients',
    s => [...s.sentinel.clients.byId.values()].filter(client => client.has(clientState.subscribed)).length,
  ),
  field('clients_in_timeout_table', () => 0),
]

const STATS: Fields = [
  field('total_connections_received', s => s.sentinel.stats.connections),
  field(
    'total_commands_processed',
    s => s.sentinel.stats.commands,
    counter('redis_commands_processed_total', 'Commands run.'),
  ),
  field('instantaneous_ops_per_sec', s => s.sentinel.stats.opsPerSecond),
  field('total_net_input_bytes', s => s.sentinel.stats.netIn),
  field('total_net_output_bytes', s => s.sentinel.stats.netOut),
  hundredths('instantaneous_input_kbps', s => s.sentinel.stats.inPerSecond / 1024),
  hundredths('instantaneous_output_kbps', s => s.sentinel.stats.outPerSecond / 1024),
  field('rejected_connections', s => s.sentinel.stats.rejectedConnections),
  field('pubsub_channels', s => s.sentinel.pubsub.channelNames().size),
  field('pubsub_patterns', s => s.sentinel.pubsub.numpat()),
  field('pubsubshard_channels', () => 0),
  field('unexpected_error_replies', () => 0),
  field('total_error_replies', s => s.sentinel.stats.errorReplies),
  field('total_reads_processed', s => s.sentinel.stats.reads),
  field('total_writes_processed', s => s.sentinel.stats.writes),
  field('io_threaded_reads_processed', () => 0),
  field('io_threaded_writes_processed', () => 0),
  ...denialFields((s: Subject) => s.sentinel.aclLog),
]

export const HEALTH: Fields = [...healthFields<Subject>(SENTINEL_CODES), DEPLOYMENT_CONDITIONS]

export const SECTIONS: readonly Section<Subject>[] = [
  { title: 'Server', usual: true, fields: SERVER },
  { title: 'Clients', usual: true, fields: CLIENTS },
  { title: 'Stats', usual: true, fields: STATS },
  { title: 'Health', usual: false, fields: HEALTH },
  { title: 'CPU', usual: true, fields: PROCESSOR },
  { title: 'Sentinel', usual: true, fields: SENTINEL },
]
