/**
 * Logs of slow and large commands, latency, keyspace events, and how long a script may block other clients.
 */

import { directive } from '../../../shared/config/directive.ts'
import { bool, integer, LONG_MAX, memory } from '../../../shared/config/kinds.ts'
import { keyspaceEvents, memoryOrUnlimited, percentiles } from '../kinds.ts'

export const observability = [
  directive({
    name: 'slowlog-log-slower-than',
    alias: 'commandlog-execution-slower-than',
    kind: integer(-1, LONG_MAX),
    default: '10000',
  }),
  directive({
    name: 'slowlog-max-len',
    alias: 'commandlog-slow-execution-max-len',
    kind: integer(0, LONG_MAX),
    default: '128',
  }),
  directive({ name: 'slowlog-entry-max-argc', kind: integer(2), default: '32' }),
  directive({ name: 'slowlog-entry-max-string-len', kind: memory(1), default: '128' }),
  directive({ name: 'commandlog-request-larger-than', kind: memoryOrUnlimited(), default: '1048576' }),
  directive({ name: 'commandlog-large-request-max-len', kind: integer(0, LONG_MAX), default: '128' }),
  directive({ name: 'commandlog-reply-larger-than', kind: memoryOrUnlimited(), default: '1048576' }),
  directive({ name: 'commandlog-large-reply-max-len', kind: integer(0, LONG_MAX), default: '128' }),
  directive({ name: 'latency-monitor-threshold', kind: integer(0, LONG_MAX), default: '0' }),
  directive({ name: 'latency-tracking', kind: bool(), default: 'yes' }),
  directive({ name: 'latency-tracking-info-percentiles', kind: percentiles, default: '50 99 99.9' }),
  directive({
    name: 'key-memory-histograms',
    kind: bool(),
    default: 'no',
    ignored: 'INFO has no section Keysizes',
  }),
  directive({ name: 'notify-keyspace-events', kind: keyspaceEvents, default: '' }),
  directive({
    name: 'busy-reply-threshold',
    alias: 'lua-time-limit',
    kind: integer(0, LONG_MAX),
    default: '5000',
  }),
]
