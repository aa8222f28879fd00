/** The frequency of background work, threads, and Holdfast's own directives. */

import { REDIS_VERSION } from '../../../shared/command/version.ts'
import { type Directive, type DirectiveFlag, directive } from '../../../shared/config/directive.ts'
import { bool, integer, memory, oneOf, text } from '../../../shared/config/kinds.ts'
import { DEPLOYMENT_ID } from '../../../shared/replication/deployment.ts'
import { addresses, baseName } from '../kinds.ts'
import { QUORUM_MODES } from '../settings.ts'
import { laterReleases } from './later-releases.ts'

const STAYS = 'a connection stays with its I/O thread, whatever the load'
const COPIES = 'a reply is always copied'

function withoutEffect(
  name: string,
  max: number,
  initial: string,
  ignored: string,
  flags: readonly DirectiveFlag[] = [],
): Directive {
  return directive({ name, kind: integer(0, max), default: initial, flags, ignored })
}

export const advanced = [
  directive({ name: 'hz', kind: integer(0, undefined, { low: 1n, high: 500n }), default: '10' }),
  directive({
    name: 'dynamic-hz',
    kind: bool(),
    default: 'yes',
    ignored: 'the work of a tick does not grow with the number of clients, so hz stays what it is',
  }),
  directive({ name: 'active-expire-effort', kind: integer(1, 10), default: '1' }),
  directive({
    name: 'activerehashing',
    kind: bool(),
    default: 'yes',
    ignored: 'the table grows segment by segment, there is nothing to rehash',
  }),
  directive({
    name: 'io-threads',
    kind: integer(1, 256),
    default: '1',
    about: "how many threads serve clients, with the main one; the others own the clients' sockets and TLS",
  }),
  directive({
    name: 'io-threads-do-reads',
    kind: bool(),
    default: 'no',
    flags: ['immutable'],
    ignored: 'I/O threads always read',
  }),
  withoutEffect('events-per-io-thread', 2 ** 31 - 1, '2', STAYS),
  withoutEffect('prefetch-batch-max-size', 128, '16', 'how many requests are looked at ahead is fixed'),
  withoutEffect('min-io-threads-avoid-copy-reply', 2 ** 31 - 1, '7', COPIES),
  withoutEffect('min-string-size-avoid-copy-reply', 2 ** 31 - 1, '16384', COPIES, ['hidden']),
  withoutEffect('min-string-size-avoid-copy-reply-threaded', 2 ** 31 - 1, '65536', COPIES, ['hidden']),
  directive({
    name: 'io-threads-always-active',
    kind: bool(),
    default: 'no',
    flags: ['hidden'],
    ignored: STAYS,
  }),
  directive({
    name: 'lookahead',
    kind: integer(1),
    default: '16',
    ignored: 'how far a pipeline is read ahead is fixed',
  }),
  directive({
    name: 'aof-load-corrupt-tail-max-size',
    kind: memory(),
    default: '0',
    ignored: 'a damaged file is not cut at the start; repair it with `holdfast check --fix`',
  }),
  directive({
    name: 'hash-seed',
    kind: text(),
    default: '',
    flags: ['immutable'],
    ignored: 'each process draws its own seed, and a SCAN begins again on another server',
  }),
  directive({
    name: 'lazyexpire-nested-arbitrary-keys',
    kind: bool(),
    default: 'yes',
    flags: ['hidden'],
    ignored: 'SCAN and RANDOMKEY delete the expired keys that they meet, also in transactions and scripts',
  }),
  directive({
    name: 'lua-enable-deprecated-api',
    kind: bool(),
    default: 'no',
    flags: ['immutable', 'hidden'],
    ignored: 'there is no deprecated script API',
  }),
  directive({
    name: 'lua-enable-insecure-api',
    kind: bool(),
    default: 'no',
    ignored: 'there is no insecure script API',
  }),
  directive({
    name: 'extended-redis-compatibility',
    kind: bool(),
    default: 'no',
    ignored: 'names and versions are those of Redis in any case',
  }),
  ...laterReleases,
]

function checkVersion(given: string): string | null {
  const isValid =
    /^\d{1,3}\.\d{1,3}\.\d{1,3}$/.test(given) && given.split('.').every(part => Number(part) < 256)
  return isValid ? null : 'a version has three numbers below 256, such as 7.2.4'
}

export const holdfast = [
  directive({
    name: 'reported-redis-version',
    kind: text({ check: checkVersion }),
    default: REDIS_VERSION,
    flags: ['immutable'],
    about: 'the version in INFO, HELLO and scripts, by which libraries choose their commands',
  }),
  directive({
    name: 'control-port',
    kind: integer(0, 65535),
    default: '0',
    flags: ['immutable'],
    about: 'the HTTP port for metrics, probes and the API; 0: none',
  }),
  directive({
    name: 'control-bind',
    kind: addresses(),
    default: '127.0.0.1',
    flags: ['immutable'],
    about: 'the addresses of `control-port`',
  }),
  directive({
    name: 'control-token',
    kind: text(),
    default: '',
    flags: ['sensitive'],
    about: 'the bearer token of `control-port`; without one, nothing can be changed there',
  }),
  directive({
    name: 'control-tls',
    kind: bool(),
    default: 'no',
    flags: ['immutable'],
    about: 'whether `control-port` speaks HTTPS, with `tls-cert-file`; clients need no certificate',
  }),
  directive({
    name: 'control-anonymous-reads',
    kind: bool(),
    default: 'no',
    about: 'whether `control-port` shows data without credentials, despite a token or a password',
  }),
  directive({
    name: 'control-hosts',
    kind: addresses(),
    default: '',
    about: 'further host names under which `control-port` shows data without credentials',
  }),
  directive({
    name: 'primary-port',
    kind: integer(0, 65535),
    default: '0',
    flags: ['immutable'],
    about: 'a port that a primary serves and a replica relays to its primary; 0: none',
  }),
  directive({
    name: 'shutdown-successor',
    kind: text(),
    default: '',
    about: 'the replica, as `host:port`, to which `shutdown-on-sigterm failover` hands over if it can',
  }),
  directive({
    name: 'replica-lineage-guard-seconds',
    kind: integer(0),
    default: '20',
    about: 'how long a replica keeps its data if its primary restarts without any; 0: as in Redis',
  }),
  directive({
    name: 'busy-limit',
    kind: integer(0, 3_600_000),
    default: '30000',
    about: 'milliseconds for which a server that works on one long command is not replaced; 0: as in Redis',
  }),
  directive({
    name: 'site-backlog-size',
    kind: memory(0),
    default: '2gb',
    about: 'the most extra disk for the log that a standby site lacks; beyond that it needs a full sync',
  }),
  directive({
    name: 'deployment-id',
    kind: text({
      check: id =>
        id === '' || DEPLOYMENT_ID.test(id) ? null : 'must be at most 64 letters, digits, "_", "." or "-"',
    }),
    default: '',
    about: 'the deployment that this server belongs to; an empty server then waits for `holdfast members`',
  }),
  directive({
    name: 'deployment-domain',
    kind: text(),
    default: '',
    flags: ['immutable'],
    about: "the members' DNS domain; a record in copied data that has none there is ignored",
  }),
  directive({
    name: 'cache-mode',
    kind: bool(),
    default: 'no',
    flags: ['immutable'],
    about: 'the data is [a cache](cache.md): after a loss the deployment goes on by itself, empty if need be',
  }),
  directive({
    name: 'cache-first-shards',
    kind: text({
      check: value =>
        value === '' || value.split(/[ ,]/).every(node => /^[\w.:-]+:\d{1,5}@\d{1,5}$/.test(node))
          ? null
          : 'must be nodes as host:port@bus-port, with commas within a shard and spaces between shards',
    }),
    default: '',
    flags: ['immutable'],
    about: 'the shards that a cache [forms by itself](cache.md#by-hand) if no node knows the cluster',
  }),
  directive({
    name: 'quorum-writes',
    kind: oneOf([...QUORUM_MODES]),
    default: 'no',
    about:
      'replies wait until a majority has the write (`receipt`), has synced it (`fsync`), or has it safe ' +
      'from any one loss of power (`durable`); `optional`: only after CLIENT QUORUM ON',
  }),
  directive({
    name: 'quorum-min-servers',
    kind: integer(1, 9),
    default: '3',
    ignored: 'the record of the members says who is in the sync set',
  }),
  directive({
    name: 'quorum-lease',
    kind: integer(100, 60_000),
    default: '1000',
    about: 'milliseconds for which a primary serves after it has heard from a majority',
  }),
  directive({
    name: 'quorum-timeout',
    kind: integer(100, 3_600_000),
    default: '2000',
    about: 'milliseconds for which requests wait for a quorum before they are refused',
  }),
  directive({
    name: 'quorum-after-power-loss',
    kind: oneOf(['auto', 'continue', 'wait']),
    default: 'auto',
    about:
      'when most members have lost power and all are back: `continue` with the latest data, or `wait` for ' +
      'an operator; `auto` waits only in a sync set from before 0.7.0 or from the promotion of a site',
  }),
  directive({
    name: 'disk-stall-timeout',
    kind: integer(0, 3_600_000),
    default: '1500',
    about:
      'milliseconds for which a primary waits for its disk before it hands over to a replica with a ' +
      'faster disk; 0: never',
  }),
  directive({
    name: 'quorum-state-file',
    kind: baseName('quorum-state-file', 'filename'),
    default: 'quorum.state',
    flags: ['immutable'],
    about: 'the file in `dir` in which a member keeps its ID, its sync set and its votes',
  }),
  directive({
    name: 'replica-promote-diverged',
    kind: bool(),
    default: 'no',
    about: 'whether a replica that could not apply a command accepts REPLICAOF NO ONE',
  }),
  directive({
    name: 'warm-up',
    kind: bool(),
    default: 'yes',
    flags: ['immutable'],
    about: 'whether an idle server warms up at the start: it runs common commands, to compile them',
  }),
]
