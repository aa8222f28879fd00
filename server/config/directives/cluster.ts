/** Directives of cluster mode. */

import { type Directive, type DirectiveFlag, directive, type Kind } from '../../../shared/config/directive.ts'
import {
  bool,
  integer,
  LONG_MAX,
  memory,
  oneOf,
  someOf,
  text,
  ULONG_MAX,
} from '../../../shared/config/kinds.ts'
import { announcedHostName, memoryOrUnlimited, yesNoOr } from '../kinds.ts'

interface Extra {
  readonly alias?: string
  readonly flags?: readonly DirectiveFlag[]
  readonly ignored?: string
  readonly about?: string
}

function ofCluster(name: string, kind: Kind, initial: string, extra: Extra = {}): Directive {
  return directive({ name, kind, default: initial, ...extra })
}

const IMMUTABLE: Extra = { flags: ['immutable'] }
const HIDDEN: Extra = { flags: ['hidden'] }
const NO_ATOMIC_MIGRATION = 'the migration of slots has no such step'
const port = integer(0, 65535)

const SECRET_MIN = 16

function checkSecret(value: string): string | null {
  return value === '' || value.length >= SECRET_MIN
    ? null
    : `The secret must have at least ${SECRET_MIN} characters`
}

export const cluster = [
  ofCluster('cluster-enabled', bool(), 'no', IMMUTABLE),
  ofCluster('cluster-config-file', text({ keepEmpty: true }), 'nodes.conf', IMMUTABLE),
  ofCluster('cluster-port', port, '0', IMMUTABLE),
  ofCluster('cluster-node-timeout', integer(0, LONG_MAX), '15000'),
  ofCluster('cluster-ping-interval', integer(0, LONG_MAX), '0', HIDDEN),
  ofCluster('cluster-replica-validity-factor', integer(0), '10', { alias: 'cluster-slave-validity-factor' }),
  ofCluster('cluster-replica-no-failover', yesNoOr('if-empty'), 'no', {
    alias: 'cluster-slave-no-failover',
    about: 'with `if-empty`, only a replica that has got no data stays out of automatic failovers',
  }),
  ofCluster('cluster-fast-failover', bool(), 'yes', {
    about:
      'where all nodes are Holdfast, a primary whose process is gone is replaced ' +
      'without waiting for `cluster-node-timeout`',
  }),
  ofCluster('cluster-secret', text({ check: checkSecret }), '', {
    flags: ['sensitive'],
    about: 'nodes must prove that they know it before they may use the cluster bus; Redis and Valkey cannot',
  }),
  ofCluster('cluster-bus-auth', bool(), 'yes', {
    about: 'a node with a password keeps strangers off the cluster bus',
  }),
  ofCluster('cluster-bus-port-protected-mode', bool(), 'no', {
    about: "with `yes`, Redis's default, a node does not run without `tls-cluster` or `cluster-secret`",
  }),
  ofCluster('cluster-migration-barrier', integer(0), '1'),
  ofCluster('cluster-allow-replica-migration', bool(), 'yes'),
  ofCluster('cluster-require-full-coverage', bool(), 'yes'),
  directive({ name: 'cluster-allow-reads-when-down', kind: bool(), default: 'no' }),
  directive({ name: 'cluster-allow-pubsubshard-when-down', kind: bool(), default: 'yes' }),
  ofCluster('cluster-link-sendbuf-limit', memory(0, ULONG_MAX), '0'),
  ofCluster('cluster-announce-ip', text(), ''),
  ofCluster('cluster-announce-client-ipv4', text(), ''),
  ofCluster('cluster-announce-client-ipv6', text(), ''),
  ofCluster('cluster-announce-client-port', port, '0'),
  ofCluster('cluster-announce-client-tls-port', port, '0'),
  ofCluster('cluster-announce-hostname', announcedHostName, ''),
  ofCluster('cluster-announce-human-nodename', text(), ''),
  ofCluster('cluster-announce-port', port, '0'),
  ofCluster('cluster-announce-tls-port', port, '0'),
  ofCluster('cluster-announce-bus-port', port, '0'),
  ofCluster('cluster-preferred-endpoint-type', oneOf(['ip', 'hostname', 'unknown-endpoint']), 'ip'),
  ofCluster('cluster-blacklist-ttl', integer(0, LONG_MAX), '60'),
  ofCluster('cluster-manual-failover-timeout', integer(1), '5000'),
  directive({
    name: 'cluster-slot-stats-enabled',
    kind: someOf('no', ['yes', 'cpu', 'net', 'mem']),
    default: 'no',
  }),
  directive({
    name: 'cluster-databases',
    kind: integer(1),
    default: '1',
    ...IMMUTABLE,
    ignored: "'databases' counts in a cluster too",
  }),
  ofCluster('cluster-compatibility-sample-ratio', integer(0, 100), '0', {
    ignored: 'requests are not sampled for their slots',
  }),
  ofCluster('cluster-config-save-behavior', oneOf(['sync', 'best-effort']), 'sync', {
    ignored: 'a node that cannot save goes on, without voting',
  }),
  ofCluster('cluster-message-gossip-perc', integer(1, 100), '10', HIDDEN),
  ofCluster('cluster-slot-migration-log-max-len', integer(0, LONG_MAX), '1000'),
  ofCluster('cluster-slot-migration-handoff-max-lag-bytes', memory(), '1mb'),
  ofCluster('cluster-slot-migration-max-archived-tasks', integer(1), '32', {
    ...HIDDEN,
    ignored: NO_ATOMIC_MIGRATION,
  }),
  ofCluster('cluster-slot-migration-sync-buffer-drain-timeout', integer(0, LONG_MAX), '60000', {
    ...HIDDEN,
    ignored: NO_ATOMIC_MIGRATION,
  }),
  ofCluster('cluster-slot-migration-write-pause-timeout', integer(0, LONG_MAX), '10000'),
  ofCluster('slot-migration-max-failover-repl-bytes', memoryOrUnlimited(), '0', {
    ignored: NO_ATOMIC_MIGRATION,
  }),
]
