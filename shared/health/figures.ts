/** The measurements of all servers, put together without judging them. */

import { type BackupRow, backupRow } from './backups.ts'
import {
  addPrefix,
  type BigKey,
  type Examination,
  type HotKey,
  heaviest,
  type Load,
  type Prefix,
  type SlowCall,
} from './examination.ts'
import { type Failover, failoversOf } from './failovers.ts'
import { type Fields, linesOf } from './fields.ts'
import { isHousekeeping } from './housekeeping.ts'
import { whereIn } from './observation.ts'

type Role = 'primary' | 'replica'

export interface ServerFigures {
  readonly server: string
  readonly role: Role
  /** Only with `cache-mode`. */
  readonly cache?: true
  /** During the sample; null without one. `cpu` is the main thread's share of a core. */
  readonly opsPerSecond: number | null
  readonly cpu: number | null
  readonly evictedPerSecond: number | null
  /** Since the start, or CONFIG RESETSTAT. */
  readonly hits: number
  readonly misses: number
  readonly evicted: number
  /** What counts against the limit, which is 0 if there is none. */
  readonly usedBytes: number
  readonly limitBytes: number
  readonly policy: string
  readonly diskWaitMs: number
  readonly backup: BackupRow | null
}

/** Replicas repeat the writes, so each role has its own sums. A percentile is that of the worst server. */
interface CommandFigures {
  readonly command: string
  readonly role: Role
  calls: number
  usec: number
  p50Usec: number | null
  p99Usec: number | null
}

type On<Row> = Row & { readonly server: string }

/** Each list has its heaviest row first. */
export interface Figures {
  readonly servers: readonly ServerFigures[]
  readonly commands: readonly CommandFigures[]
  /** The commands that the deployment itself sends, whoever has sent them. */
  readonly housekeeping: readonly CommandFigures[]
  /** The recent ones come first. */
  readonly slow: readonly On<SlowCall & { readonly isRecent: boolean }>[]
  readonly clients: readonly On<Load>[]
  /** The sums of each user's clients on each server. */
  readonly users: readonly On<Load>[]
  readonly hotKeys: readonly On<HotKey>[]
  /** Under the primary of their shard. */
  readonly bigKeys: readonly On<BigKey & { readonly limitBytes: number }>[]
  readonly prefixes: readonly Prefix[]
  readonly scanned: { readonly keys: number; readonly bytes: number; readonly isCutShort: boolean }
  readonly failovers: readonly Failover[]
}

export const RECENT_MS = 3_600_000

export const sum = <T>(all: readonly T[], of: (each: T) => number): number =>
  all.reduce((total, each) => total + of(each), 0)

export const shareOf = (key: HotKey): number => Math.max(key.callShare ?? 0, key.timeShare, key.trafficShare)

const roleOf = (info: Fields): Role => (info.role === 'master' ? 'primary' : 'replica')

/** @param now Unix ms */
export function figuresOf(all: readonly Examination[], now: number): Figures {
  const servers = heaviest(all.map(serverFigures), ({ role }) => Number(role === 'primary'))
  const loads = new Map(servers.map(({ server, opsPerSecond }) => [server, opsPerSecond ?? 0]))
  const scans = all.flatMap(({ scan }) => scan ?? [])
  const prefixes = new Map<string, Prefix>()
  for (const scan of scans) for (const each of scan.prefixes) addPrefix(prefixes, each)
  const slow = all.flatMap(({ where, slow }) =>
    slow.map(call => ({ ...call, server: where, isRecent: now - call.at < RECENT_MS })),
  )
  const hot = all.flatMap(({ where, hot }) => hot.map(key => ({ ...key, server: where })))
  const clients = all.flatMap(({ where, loads = [] }) => loads.map(load => ({ ...load, server: where })))
  const users = Map.groupBy(clients, ({ server, user }) => `${server} ${user}`).values()
  const big = all.flatMap(each => each.scan?.biggest.map(key => ({ ...key, ...primaryOf(each, all) })) ?? [])
  return {
    servers,
    commands: commandsOf(all, 'users'),
    housekeeping: commandsOf(all, 'own'),
    slow: slow.sort((a, b) => Number(b.isRecent) - Number(a.isRecent) || b.ownUsec - a.ownUsec),
    clients: heaviest(clients, ({ time }) => time),
    users: heaviest(users.map(totalOf), ({ time }) => time),
    hotKeys: heaviest(hot, key => shareOf(key) * loads.get(key.server)!),
    bigKeys: heaviest(big, ({ bytes }) => bytes),
    prefixes: heaviest(prefixes.values(), ({ bytes }) => bytes),
    scanned: {
      keys: sum(scans, ({ keys }) => keys),
      bytes: sum(scans, ({ bytes }) => bytes),
      isCutShort: scans.some(({ isComplete }) => !isComplete),
    },
    failovers: failoversOf(all),
  }
}

function totalOf(loads: readonly On<Load>[]): On<Load> {
  const of = (what: 'time' | 'calls' | 'bytesIn' | 'bytesOut'): number => sum(loads, load => load[what])
  const figures = { time: of('time'), calls: of('calls'), bytesIn: of('bytesIn'), bytesOut: of('bytesOut') }
  return { ...loads[0]!, client: '', ...figures }
}

/** What sentinels and tools send now and then. */
const ORDERS = /^(subscribe|slaveof|replicaof|failover|quorum|site)\b/

/** How many of these calls count as the deployment's own. The stream has an EXEC for a proxy's batch. */
function ownCalls(info: Fields, command: string, calls: number): number {
  const isOfStream = roleOf(info) === 'replica' && (command === 'exec' || command === 'publish')
  if (isOfStream || isHousekeeping(command) || ORDERS.test(command)) return calls
  return command === 'publish' ? Math.min(calls, Number(info.health_sentinel_hellos ?? 0)) : 0
}

function primaryOf(
  { info: own }: Examination,
  all: readonly Examination[],
): { server: string; limitBytes: number } {
  const primary = all.find(({ info }) => info.role === 'master' && info.master_replid === own.master_replid)
  return { server: primary?.where ?? followedBy(own), limitBytes: Number((primary?.info ?? own).maxmemory) }
}

export function followedBy(replica: Fields): string {
  return whereIn({ ip: replica.master_host, port: replica.master_port })
}

function serverFigures({ where, before, info }: Examination): ServerFigures {
  const number = (name: string): number => Number(info[name] ?? 0)
  const growth = (name: string): number => Number(info[name]) - Number(before[name])
  const rate = (...names: string[]): number | null => {
    const perSecond = sum(names, growth) / (growth('server_time_usec') / 1e6)
    return Number.isFinite(perSecond) && perSecond >= 0 ? perSecond : null
  }
  return {
    server: where,
    role: roleOf(info),
    ...(info.deployment_cache === '1' && { cache: true }),
    opsPerSecond: rate('total_commands_processed'),
    cpu: rate('used_cpu_sys_main_thread', 'used_cpu_user_main_thread'),
    evictedPerSecond: rate('evicted_keys'),
    hits: number('keyspace_hits'),
    misses: number('keyspace_misses'),
    evicted: number('evicted_keys'),
    usedBytes: number('used_memory') - number('mem_not_counted_for_evict'),
    limitBytes: number('maxmemory'),
    policy: info.maxmemory_policy ?? '',
    diskWaitMs: number('health_disk_wait_ms'),
    // The location is a setting, which not everybody may see.
    backup: info.backup_age_seconds === undefined ? null : { ...backupRow(info), location: '' },
  }
}

/** A command's time is divided in proportion to the calls. */
function commandsOf(all: readonly Examination[], whose: 'users' | 'own'): CommandFigures[] {
  const rows = new Map<string, CommandFigures>()
  const worse = (known: number | null, text: string | undefined): number | null =>
    text === undefined ? known : Math.max(known ?? 0, Number(text))
  for (const { info } of all) {
    const role = roleOf(info)
    const percentiles = new Map(linesOf(info, /^latency_percentiles_usec_(.+)$/))
    for (const [command, { calls, usec }] of linesOf(info, /^cmdstat_(.+)$/)) {
      const own = ownCalls(info, command, Number(calls))
      const counted = whose === 'own' ? own : Number(calls) - own
      if (counted === 0) continue
      const blank = { command, role, calls: 0, usec: 0, p50Usec: null, p99Usec: null }
      const row = rows.getOrInsert(`${role} ${command}`, blank)
      row.calls += counted
      row.usec += Math.round(Number(usec) * (counted / Number(calls)))
      row.p50Usec = worse(row.p50Usec, percentiles.get(command)?.p50)
      row.p99Usec = worse(row.p99Usec, percentiles.get(command)?.p99)
    }
  }
  return heaviest(rows.values(), ({ usec }) => usec)
}
