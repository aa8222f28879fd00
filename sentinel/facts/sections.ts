/**
 * All facts of the sentinel, in the sections and the order of INFO. Fields are Redis's, without those that do
 * not apply here.
 */

import { clientState } from '../../shared/client/client.ts'
import { REDIS_VERSION } from '../../shared/command/version.ts'
import { fromUtf8 } from '../../shared/config/split-args.ts'
import { denialFacts } from '../../shared/facts/denials.ts'
import {
  counter,
  type Fact,
  fact,
  gauge,
  hundredths,
  information,
  metricOnly,
} from '../../shared/facts/fact.ts'
import type { Section } from '../../shared/facts/info.ts'
import { BUILD, PROCESSOR } from '../../shared/facts/process.ts'
import { SENTINEL } from './sentinel.ts'
import type { Subject } from './subject.ts'

type Facts = readonly Fact<Subject>[]

const DAY_S = 86_400

const uptime = ({ sentinel, wallMs }: Subject): number => Math.floor((wallMs - sentinel.startedAt) / 1000)

const SERVER: Facts = [
  fact('redis_version', () => REDIS_VERSION),
  fact('redis_git_sha1', s => s.process.commit),
  fact('redis_git_dirty', () => 0),
  fact('redis_build_id', s => s.process.commit),
  fact('redis_mode', () => 'sentinel'),
  fact('server_mode', () => 'sentinel'),
  fact('os', s => s.process.os),
  fact('arch_bits', () => 64),
  fact('monotonic_clock', () => 'POSIX clock_gettime'),
  fact('multiplexing_api', () => 'libuv'),
  fact('holdfast_version', s => s.process.version),
  fact('node_version', s => s.process.nodeVersion),
  fact('process_id', s => s.process.pid, gauge('redis_process_id', 'Process ID.')),
  fact('process_supervised', () => 'no'),
  fact('run_id', s => s.sentinel.runId),
  fact('tcp_port', s => s.sentinel.state.port),
  fact('server_time_usec', s => s.sentinel.clock.wallUs()),
  fact('uptime_in_seconds', uptime, gauge('redis_uptime_in_seconds', 'Seconds since the start.')),
  fact('uptime_in_days', s => Math.floor(uptime(s) / DAY_S)),
  fact('hz', () => 40),
  fact('configured_hz', () => 40),
  fact('lru_clock', s => Math.floor(s.wallMs / 1000) % 2 ** 24),
  fact('executable', s => fromUtf8(s.process.executable)),
  fact('config_file', s => fromUtf8(s.process.configFile)),
  fact('io_threads_active', () => 0),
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

const CLIENTS: Facts = [
  fact(
    'connected_clients',
    s => s.sentinel.clients.byId.size,
    gauge('redis_connected_clients', 'Client connections.'),
  ),
  fact('cluster_connections', () => 0),
  fact('maxclients', s => s.sentinel.store.number('maxclients')),
  fact('client_recent_max_input_buffer', s => largest(s, 'input')),
  fact('client_recent_max_output_buffer', s => largest(s, 'output')),
  fact('blocked_clients', s => s.sentinel.asked.size),
  fact('tracking_clients', () => 0),
  fact(
    'pubsub_clients',
    s => [...s.sentinel.clients.byId.values()].filter(client => client.has(clientState.subscribed)).length,
  ),
  fact('clients_in_timeout_table', () => 0),
]

const STATS: Facts = [
  fact('total_connections_received', s => s.sentinel.stats.connections),
  fact(
    'total_commands_processed',
    s => s.sentinel.stats.commands,
    counter('redis_commands_processed_total', 'Commands run.'),
  ),
  fact('instantaneous_ops_per_sec', s => s.sentinel.stats.opsPerSecond),
  fact('total_net_input_bytes', s => s.sentinel.stats.netIn),
  fact('total_net_output_bytes', s => s.sentinel.stats.netOut),
  hundredths('instantaneous_input_kbps', s => s.sentinel.stats.inPerSecond / 1024),
  hundredths('instantaneous_output_kbps', s => s.sentinel.stats.outPerSecond / 1024),
  fact('rejected_connections', s => s.sentinel.stats.rejectedConnections),
  fact('pubsub_channels', s => s.sentinel.pubsub.channelNames().size),
  fact('pubsub_patterns', s => s.sentinel.pubsub.numpat()),
  fact('pubsubshard_channels', () => 0),
  fact('unexpected_error_replies', () => 0),
  fact('total_error_replies', s => s.sentinel.stats.errorReplies),
  fact('total_reads_processed', s => s.sentinel.stats.reads),
  fact('total_writes_processed', s => s.sentinel.stats.writes),
  fact('io_threaded_reads_processed', () => 0),
  fact('io_threaded_writes_processed', () => 0),
  ...denialFacts((s: Subject) => s.sentinel.aclLog),
]

export const SECTIONS: readonly Section<Subject>[] = [
  { title: 'Server', usual: true, facts: SERVER },
  { title: 'Clients', usual: true, facts: CLIENTS },
  { title: 'Stats', usual: true, facts: STATS },
  { title: 'CPU', usual: true, facts: PROCESSOR },
  { title: 'Sentinel', usual: true, facts: SENTINEL },
]
