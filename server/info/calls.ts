/** INFO commandstats, latencystats, errorstats and keyspace: INFO fields with several instances. */
import { formatHundredths } from '../../shared/bytes/double.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import { counter, gauge, type InfoField, rows, type Sample } from '../../shared/info/field.ts'
import type { Database } from '../keyspace/database.ts'
import { hashesWithExpiry } from '../keyspace/expiry/any-field-expires.ts'
import { shownExpiring } from '../keyspace/table/slot-table.ts'
import type { LatencySeries } from '../observability/latency.ts'
import type { Subject } from './subject.ts'

const SECONDS = 1e-6

export const COMMANDS: readonly InfoField<Subject>[] = [
  rows<Subject, CommandEntry>({
    read: s => s.commands,
    line: ({ name, calls, usec, rejected, failed }) => {
      const each = formatHundredths(calls === 0 ? 0 : usec / calls)
      const counts = `rejected_calls=${rejected},failed_calls=${failed}`
      return `cmdstat_${name}:calls=${calls},usec=${Math.round(usec)},usec_per_call=${each},${counts}`
    },
    labels: ({ name }) => ({ cmd: name }),
    metrics: [
      counter('redis_commands_total', 'Calls per command.', c => c.calls),
      counter('redis_commands_duration_seconds_total', 'Seconds spent per command.', c => c.usec * SECONDS),
      counter('redis_commands_rejected_calls_total', 'Calls refused before running.', c => c.rejected),
      counter('redis_commands_failed_calls_total', 'Calls that ended in an error.', c => c.failed),
    ],
  }),
]

/** Checks each command again when its turn comes: CONFIG RESETSTAT may run during a scrape. */
function* timed({ context }: Subject): Generator<CommandEntry> {
  const isTimed = ({ latency }: CommandEntry): boolean => latency !== null
  for (const entry of context.commands.entries().filter(isTimed)) if (isTimed(entry)) yield entry
}

/**
 * The buckets must be the same at every scrape, or rates could not be computed: 1, 2, 4 ... us to one second.
 */
const BUCKETS_US = Array.from({ length: 21 }, (_, power) => 2 ** power)

function histogram({ name, latency, usec }: CommandEntry): Sample[] {
  const rows = latency!.cumulative()
  let row = 0
  const buckets = BUCKETS_US.map(limit => {
    while (row < rows.length && rows[row]![0] <= limit) row++
    const value = row === 0 ? 0 : rows[row - 1]![1]
    return { part: '_bucket', labels: { cmd: name, le: String(limit) }, value }
  })
  return [
    ...buckets,
    { part: '_bucket', labels: { cmd: name, le: '+Inf' }, value: latency!.total },
    ...sumAndCount(name, usec, latency!.total),
  ]
}

function sumAndCount(cmd: string, usec: number, calls: number): Sample[] {
  return [
    { part: '_sum', labels: { cmd }, value: usec },
    { part: '_count', labels: { cmd }, value: calls },
  ]
}

/** The percentiles of latency-tracking-info-percentiles, for INFO and as a summary. */
const percentiles = ({ server }: Subject): string[] => {
  return [...server.store.list('latency-tracking-info-percentiles')]
}

export const LATENCIES: readonly InfoField<Subject>[] = [
  {
    tell: (subject, lines) => {
      const wanted = percentiles(subject)
      for (const { name, latency } of timed(subject)) {
        const values = wanted.map(p => `p${p}=${latency!.percentile(Number(p)).toFixed(3)}`)
        lines.push(`latency_percentiles_usec_${name}:${values.join(',')}`)
      }
    },
    families: [
      {
        type: 'summary',
        name: 'redis_latency_percentiles_usec',
        help: 'Durations of calls per command, microseconds.',
        samples: subject => {
          const wanted = percentiles(subject).map(Number)
          return timed(subject).flatMap(({ name, latency, usec }) => [
            ...wanted.map(p => ({
              labels: { cmd: name, quantile: String(Number((p / 100).toFixed(8))) },
              value: latency!.percentile(p),
            })),
            ...sumAndCount(name, usec, latency!.total),
          ])
        },
      },
      {
        type: 'histogram',
        name: 'redis_commands_latencies_usec',
        help: 'Durations of calls per command, microseconds.',
        samples: subject => timed(subject).flatMap(histogram),
      },
    ],
  },
  rows<Subject, [event: string, series: LatencySeries]>({
    read: s => [...s.server.latency.events],
    labels: ([event]) => ({ event_name: event }),
    metrics: [
      gauge(
        'redis_latency_spike_last',
        'Unix time of the latest spike that LATENCY tells of, seconds.',
        e => {
          return e[1].samples.at(-1)?.at ?? null
        },
      ),
      gauge('redis_latency_spike_duration_seconds', 'Duration of the latest spike, seconds.', e => {
        const last = e[1].samples.at(-1)
        return last === undefined ? null : last.ms / 1000
      }),
    ],
  }),
]

export const ERRORS: readonly InfoField<Subject>[] = [
  rows<Subject, [word: string, count: number]>({
    read: s => [...s.server.stats.errors].sort(([a], [b]) => (a < b ? -1 : 1)),
    line: ([word, count]) => `errorstat_${word.replace(/[#:\r\n]/g, '_')}:count=${count}`,
    labels: ([err]) => ({ err }),
    metrics: [counter('redis_errors_total', 'Error replies by their first word.', ([, count]) => count)],
  }),
]

/** Every database has metrics, as in the common exporter; INFO lists only those with keys. */
export const KEYSPACE: readonly InfoField<Subject>[] = [
  rows<Subject, Database>({
    read: s => s.server.keyspace.databases,
    line: (db, _, { server }) => {
      const { index, table, avgTtl } = db
      if (table.shown === 0) return null
      const keys = `keys=${table.shown},expires=${shownExpiring(db)},avg_ttl=${Math.floor(avgTtl)}`
      return `db${index}:${keys},subexpiry=${hashesWithExpiry(server.keyspace, db)}`
    },
    labels: ({ index }) => ({ db: `db${index}` }),
    metrics: [
      gauge('redis_db_keys', 'Keys per database.', db => db.table.shown),
      gauge('redis_db_keys_expiring', 'Keys with an expiry per database.', shownExpiring),
      gauge('redis_db_avg_ttl_seconds', 'Average time to live of keys with an expiry, seconds.', db => {
        return db.table.shown === 0 ? null : db.avgTtl / 1000
      }),
    ],
  }),
]
