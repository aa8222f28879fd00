/** INFO clients. */
import { counter, field, gauge, type InfoField, rows } from '../../shared/info/field.ts'
import type { Account } from '../observability/usage.ts'
import type { Subject } from './subject.ts'

/** So many clients have metrics: those that have taken the most time. */
const HEAVIEST = 20

function usageBy(kind: string, read: (server: Subject['server']) => Account[]): InfoField<Subject> {
  const counts = { command_seconds: 1e6, commands: 1, input_bytes: 1, output_bytes: 1 }
  return rows<Subject, Account>({
    read: s => read(s.server),
    labels: ({ user, name, host }) => ({ user, ...(kind === 'client' && { client: name, address: host }) }),
    metrics: Object.entries(counts).map(([what, unit], at) =>
      counter(
        `holdfast_${kind}_${what}_total`,
        `By ${kind}: ${what.replace('_', ' ')}.`,
        a => a.counts[at]! / unit,
      ),
    ),
  })
}

export const CLIENTS: readonly InfoField<Subject>[] = [
  field(
    'connected_clients',
    s => s.clients.connected,
    gauge('redis_connected_clients', 'Client connections, replicas not counted.'),
  ),
  field(
    'cluster_connections',
    s => s.context.node.cluster?.bus.connectionCount ?? 0,
    gauge('redis_cluster_connections', 'Links of the cluster bus.'),
  ),
  field(
    'maxclients',
    s => s.server.settings.maxclients,
    gauge('redis_config_maxclients', 'The maxclients directive.'),
  ),
  field(
    'client_recent_max_input_buffer',
    s => s.clients.inputMax,
    gauge('redis_client_recent_max_input_buffer_bytes', 'The largest input buffer of a connection, bytes.'),
  ),
  field(
    'client_recent_max_output_buffer',
    s => s.clients.outputMax,
    gauge('redis_client_recent_max_output_buffer_bytes', 'The largest output buffer of a connection, bytes.'),
  ),
  field(
    'blocked_clients',
    s => s.clients.blocked,
    gauge('redis_blocked_clients', 'Clients waiting in a blocking command.'),
  ),
  field(
    'tracking_clients',
    s => s.server.tracking.size,
    gauge('redis_tracking_clients', 'Clients told of changes to keys they read (CLIENT TRACKING).'),
  ),
  field('pubsub_clients', s => s.clients.subscribed),
  // Only for a proxy before shards, which leaves it out.
  field('proxied_clients', ({ context: { node }, isRouted }) =>
    isRouted ? node.proxyViews!.describeClients(node.replication.wiring.engine.proxyLinks.open.size) : null,
  ),
  field('watching_clients', s => s.server.watches.clients),
  field(
    'clients_in_timeout_table',
    s => s.context.engine.waiting.timed,
    gauge('redis_clients_in_timeout_table', 'Blocked clients with a time limit.'),
  ),
  field('total_watched_keys', s => s.server.watches.size),
  field('total_blocking_keys', s => s.context.engine.keyWaits.keys),
  field('total_blocking_keys_on_nokey', s => s.context.engine.keyWaits.mindedKeys),
  field('paused_reason', pauseReason),
  field('paused_actions', ({ server: { pauses } }) =>
    pauses.until === 0 ? 'none' : pauses.all ? 'all' : 'write',
  ),
  field('paused_timeout_milliseconds', ({ server: { pauses } }) => {
    return Math.min(Math.ceil(pauses.leftMs), Number.MAX_SAFE_INTEGER)
  }),
  field(
    'client_buffer_budget',
    s => s.server.buffers.budget,
    gauge(
      'holdfast_client_buffer_budget_bytes',
      'The memory for clients beside maxmemory; 0 without a budget.',
    ),
  ),
  usageBy('user', ({ usage }) => [...usage.users.values()]),
  // Clients are named only to those who have the token.
  usageBy('client', ({ store, usage }) =>
    store.bool('control-anonymous-reads')
      ? []
      : [...usage.clients.values()].sort((a, b) => b.counts[0] - a.counts[0]).slice(0, HEAVIEST),
  ),
]

/** In Valkey's words. Of several pauses, the one that CLIENT UNPAUSE would not end. */
function pauseReason({ server: { pauses } }: Subject): string {
  if (pauses.until === 0) return 'none'
  if (pauses.has('shutdown')) return 'shutdown_in_progress'
  return pauses.has('failover') ? 'failover_in_progress' : 'client_pause'
}
