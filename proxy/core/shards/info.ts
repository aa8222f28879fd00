/**
 * Merges the INFO of all shards into that of one server. Amounts are added, a status is the worst of all, and
 * fields about a single process are those of the first shard. The mode is reported as standalone, because
 * clients read it to decide whether they must route requests themselves.
 */
import type { Args } from '../../../shared/resp/args.ts'
import type { ClusterShard } from './slot-map.ts'

const SUMMED = new RegExp(
  '^(used_memory|used_cpu|mem_(?!.*ratio|allocator)|total_(?!system)|instantaneous_|expired_[a-z]*keys|' +
    'evicted_|keyspace_|pubsubshard|tracking_total_(keys|items)|lazyfree|sync_|acl_access|maxmemory$|' +
    'blocked_clients|clients_in_timeout|allocator_(?!.*ratio)|current_save_keys|rdb_last_load_keys|' +
    'expired_fields|throttled_|damage_|slowlog_.*(count|sum)$|search_(total|used|errors)|' +
    'watching_clients|rejected_connections|rdb_changes|rdb_saves|aof_(current|base)_size|aof_rewrites|' +
    'blessed_keys|client_.*disconnections)',
)
/** Fields that take the maximum. A client or a subscription may count at each shard, so a sum is too high. */
const GREATEST = new RegExp(
  '^(connected_clients|loading|async_loading|pubsub_.*|tracking_(clients|total_prefixes)|client_recent_.*|' +
    'number_of_cached_scripts|search_.*_indexing)$|_(in_progress|scheduled|ms_max)$',
)
const LEAST =
  /^(connected_slaves|rdb_last_save_time|aof_enabled|health_ready|quorum_(intact|members_online))$/
/** The values of a status that tell of no trouble. */
const FINE = ['ok', 'healthy', 'none']
/** Fields whose values are lists of `name=number`, which are added name by name. */
const TALLY = /^(db\d+|cmdstat_.*|errorstat_.*)$/
/** The averages in those lists, each with the count that weights it. */
const AVERAGED: Readonly<Record<string, string>> = { avg_ttl: 'expires', usec_per_call: 'calls' }
const FIXED: Readonly<Record<string, string>> = {
  redis_mode: 'standalone',
  server_mode: 'standalone',
  cluster_enabled: '0',
}
const UNITS = 'BKMGTP'

/** What a proxy counts of its own clients. */
interface ProxyCounts {
  readonly runId: string
  readonly clients: number
  readonly subscribers: number
}

type Sections = Map<string, Map<string, string[]>>

/** Whether an INFO asks only for the sections `server` and `cluster`, for which one shard is enough. */
export function isAboutOneProcess(args: Args): boolean {
  for (let i = 1; i < args.argc; i++) if (!args.is(i, 'SERVER') && !args.is(i, 'CLUSTER')) return false
  return args.argc > 1
}

/** A client that asks for this section by name wants to count the keys, so no shard may be left out. */
export function asksForKeyspace(args: Args): boolean {
  for (let i = 1; i < args.argc; i++) if (args.is(i, 'KEYSPACE')) return true
  return false
}

/** @param missing how many shards have not answered; this is reported whichever sections were asked for */
export function mergeInfo(
  texts: readonly string[],
  shards: readonly ClusterShard[],
  missing: number,
  own: ProxyCounts,
): string {
  const sections: Sections = new Map()
  for (const text of texts) {
    let fields = new Map<string, string[]>()
    for (const line of text.split('\r\n')) {
      const colon = line.indexOf(':')
      if (line.startsWith('#')) fields = sections.getOrInsert(line, new Map())
      else if (colon > 0) fields.getOrInsert(line.slice(0, colon), []).push(line.slice(colon + 1))
    }
  }
  countClients(sections.get('# Clients') ?? new Map(), own)
  const cluster = sections.get('# Cluster')?.set('holdfast_shards', [String(shards.length)])
  for (const [i, { id, primary, primaryId, slots }] of shards.entries()) {
    const count = slots.reduce((sum, [first, last]) => sum + last - first + 1, 0)
    const place = `ip=${primary?.host},port=${primary?.port}`
    cluster?.set(`holdfast_shard${i}`, [`id=${id},${place},slots=${count},node=${primaryId}`])
  }
  if (missing > 0)
    sections.getOrInsert('# Cluster', new Map()).set('holdfast_missing_shards', [String(missing)])
  return [...sections]
    .map(([title, fields]) => {
      const names = [...fields.keys()]
      if (title === '# Keyspace') names.sort((a, b) => Number(a.slice(2)) - Number(b.slice(2)))
      const lines = names.flatMap(name => valuesOf(name, fields).map(value => `${name}:${value}\r\n`))
      return `${title}\r\n${lines.join('')}`
    })
    .join('\r\n')
}

/**
 * A client of a proxy has a leg at any number of shards. So the legs are left out, and the proxies' own
 * counts are added: that of this proxy, and those that the others have told the nodes in the last second.
 */
function countClients(fields: Map<string, string[]>, own: ProxyCounts): void {
  const reports = fields.get('proxied_clients')?.map(value => value.split(',')) ?? []
  const connected = fields.get('connected_clients')?.map(Number)
  fields.delete('proxied_clients')
  // A node of release 0.7.0 does not report them.
  if (reports.length !== connected?.length) return
  const heard = reports.flatMap(([, ...proxies]) => proxies.map(each => each.split(' ')))
  const others = [...new Map(heard.map(words => [words[0], words])).values()].filter(
    ([id]) => id !== own.runId,
  )
  const ofOthers = (at: number): number => sumOf(others.map(words => Number(words[at])))
  const direct = sumOf(connected) - sumOf(reports.map(([legs]) => Number(legs)))
  fields.set('connected_clients', [String(direct + own.clients + ofOthers(1))])
  fields.get('pubsub_clients')?.push(String(own.subscribers + ofOthers(2)))
}

/** Each module has a line of the same name, in which clients look for search and time series. */
function valuesOf(name: string, fields: ReadonlyMap<string, readonly string[]>): string[] {
  if (name !== 'module') return [mergedValue(name, fields)]
  return Array.from(
    Map.groupBy(fields.get(name)!, value => value.split(',')[0]).values(),
    ([first]) => first!,
  )
}

function mergedValue(name: string, fields: ReadonlyMap<string, readonly string[]>): string {
  const values = fields.get(name)!
  const numbers = values.map(Number)
  if (Object.hasOwn(FIXED, name)) return FIXED[name]!
  if (TALLY.test(name)) return tally(values)
  if (name.endsWith('_status')) return values.find(each => !FINE.includes(each)) ?? values[0]!
  const plain = name.replace(/_human$/, '')
  if (plain !== name && SUMMED.test(plain) && fields.has(plain))
    return human(Number(mergedValue(plain, fields)))
  if (numbers.some(Number.isNaN)) return values[0]!
  // If one shard has no limit, the whole has none.
  if (name === 'maxmemory' && numbers.includes(0)) return '0'
  if (GREATEST.test(name)) return String(Math.max(...numbers))
  if (LEAST.test(name)) return String(Math.min(...numbers))
  return SUMMED.test(name) ? inFormOf(values[0]!, sumOf(numbers)) : values[0]!
}

function tally(values: readonly string[]): string {
  const rows = values.map(value => new Map(value.split(',').map(pair => pair.split('=') as [string, string])))
  const column = (name: string): number[] => rows.map(row => Number(row.get(name) ?? 0))
  const total = (name: string): number => {
    if (!Object.hasOwn(AVERAGED, name)) return sumOf(column(name))
    const weights = column(AVERAGED[name]!)
    return sumOf(column(name).map((each, i) => each * weights[i]!)) / (sumOf(weights) || 1)
  }
  return [...rows[0]!].map(([name, value]) => `${name}=${inFormOf(value, total(name))}`).join(',')
}

function sumOf(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0)
}

/** Formats a value with as many decimals as the model has. */
function inFormOf(model: string, value: number): string {
  return value.toFixed(model.split('.')[1]?.length ?? 0)
}

function human(bytes: number): string {
  const power = Math.max(0, Math.floor(Math.log2(bytes) / 10))
  return `${(bytes / 1024 ** power).toFixed(power === 0 ? 0 : 2)}${UNITS[power]}`
}
