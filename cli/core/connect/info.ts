/**
 * The INFO of a server or sentinel, as types. The tools and the pods know the names of its fields only here.
 *
 * Redis and Valkey tell only a part, and so does a reply with some sections. A section that
 * is missing is null. A missing figure is NaN, so every comparison with it is false, unless its absence means
 * that there is nothing to count.
 */
import type { QuorumMode } from '../../../server/config/settings.ts'
import type { QuorumState } from '../../../server/quorum/core/events.ts'
import type { Doubt } from '../../../server/site/status.ts'
import {
  addressIn,
  type Fields,
  isOurs,
  isSentinel,
  keyCount,
  linesOf,
  listedReplicas,
  parseInfo,
  product,
} from '../../../shared/health/fields.ts'
import { authorityOf } from '../../../shared/replication/authority.ts'
import { type DeploymentState, readRecord } from '../../../shared/replication/deployment.ts'
import { readSiteRecord, type SiteRole } from '../../../shared/replication/sites.ts'
import { listedMembers } from '../../../shared/replication/sync-set-summary.ts'

export interface Info extends Readonly<ReturnType<typeof readInfo>> {}
export interface ClusterInfo extends Readonly<ReturnType<typeof readClusterInfo>> {}

const count = (value: string | undefined): number => Number(value) || 0
const countIfTold = (value: string | undefined): number | null => (value === undefined ? null : count(value))

/** @param reply any other text, such as an error, tells nothing */
export function readInfo(reply: string | Fields) {
  const f = typeof reply === 'string' ? parseInfo(reply) : reply
  return {
    /** For the verdicts of `shared/health`, which the pages use too. */
    raw: f,
    /** Whether a server may serve now, and why not. */
    authority: authorityOf(f),
    ...processIn(f),
    ...replicationIn(f),
    ...dataIn(f),
    /** The keys that are never evicted; NaN if the server does not tell. */
    blessedKeys: Number(f.blessed_keys),
    ...deploymentIn(f),
    link: f.master_link_status === undefined ? null : linkIn(f),
    /** Null for Redis, Valkey and the releases without quorum writes. */
    quorumMode: (f.quorum_mode ?? null) as QuorumMode | null,
    /** Null while quorum writes are off. */
    quorum: f.quorum_state === undefined ? null : quorumIn(f),
    /** Null without a second site. */
    site: f.site_role === undefined ? null : siteIn(f),
    backup: f.backup_location === undefined ? null : backupIn(f),
    memory: memoryIn(f),
    files: filesIn(f),
  }
}

function processIn(f: Fields) {
  return {
    /** `Valkey 9.1.0`. */
    product: product(f),
    isOurs: isOurs(f),
    redisVersion: f.redis_version,
    valkeyVersion: f.valkey_version,
    runId: f.run_id,
    pid: countIfTold(f.process_id),
    timeMs: Number(f.server_time_usec) / 1000,
    zone: f.availability_zone ?? '',
    isSentinel: isSentinel(f),
    isTilted: f.sentinel_tilt === '1',
    /** Null if it does not tell. */
    isCluster: isClusterIn(f),
    /** The proxy of a cluster passes for a single server, but names the primaries. */
    shardPrimaries: linesOf(f, /^holdfast_shard(\d+)$/).map(([, row]) => ({
      nodeId: row.node ?? '',
      ...addressIn(row),
    })),
    knownProxies: count(f.cluster_known_proxies),
    connections: count(f.connected_clients) + count(f.connected_slaves) + count(f.cluster_connections),
    commandsRun: Number(f.total_commands_processed),
    bytesReceived: Number(f.total_net_input_bytes),
    isShuttingDown: f.shutdown_in_milliseconds !== undefined,
    isReady: f.health_ready === '1',
    /** The codes of its conditions, without the notes. */
    conditions: linesOf(f, /^health_condition(\d+)$/).map(([, { code }]) => code),
    diskChecks: countIfTold(f.health_disk_checks),
    canVerify: f.verify_in_progress !== undefined,
    /** `ok`, `none`, or why the webhook fails. */
    webhook: f.journal_webhook ?? 'none',
  }
}

function isClusterIn({ cluster_enabled, redis_mode, server_mode }: Fields): boolean | null {
  if (cluster_enabled !== undefined) return cluster_enabled === '1'
  return (redis_mode ?? server_mode) === 'cluster' || null
}

function replicationIn(f: Fields) {
  return {
    role: f.role === undefined ? null : f.role === 'master' ? ('primary' as const) : ('replica' as const),
    replicationId: f.master_replid,
    offset: Number(f.master_repl_offset),
    /** How much of its primary's stream a replica has applied. */
    appliedOffset: Number(f.slave_repl_offset),
    priority: countIfTold(f.slave_priority),
    /** Without backups in progress, which `followers` also counts. */
    replicas: listedReplicas(f).map(row => ({
      ...addressIn(row),
      isOnline: row.state === 'online',
      lagSeconds: Number(row.lag),
    })),
    followers: count(f.connected_slaves),
    isSaveAwaited: Object.values(f).some(line => line?.includes(',state=wait_bgsave,')),
    isHandingOver: (f.master_failover_state ?? 'no-failover') !== 'no-failover',
    isInFullSync: f.master_sync_in_progress === '1',
    syncedBytes: count(f.master_sync_read_bytes),
    hasDiverged: f.master_diverged === '1',
    guardsLineage: f.master_lineage_guard === '1',
    hasBacklog: f.repl_backlog_active === '1',
    backlogSize: Number(f.repl_backlog_size),
  }
}

function linkIn(f: Fields) {
  return {
    ...addressIn({ ip: f.master_host, port: f.master_port }),
    isUp: f.master_link_status === 'up',
    /** Why its last attempt has failed, or ''. */
    error: f.master_link_error ?? '',
    /** Why it does not take a full sync, or ''. */
    refusal: f.master_sync_refused ?? '',
  }
}

function dataIn(f: Fields) {
  return {
    isLoading: f.loading === '1',
    loadedBytes: count(f.loading_loaded_bytes),
    withholdsData: f.damage_withholds_data === '1',
    keys: keyCount(f),
    /** Those that have keys, in ascending order. */
    databases: linesOf(f, /^db(\d+)$/).map(([db, row]) => ({
      db: Number(db),
      keys: Number(row.keys),
      expiring: Number(row.expires),
      withExpiringFields: countIfTold(row.subexpiry ?? row.keys_with_volatile_items),
    })),
    libraries: countIfTold(f.number_of_libraries),
    /** Releases before 0.7.0 have none. */
    librariesDigest: f.libraries_digest ?? null,
    indexes: countIfTold(f.search_number_of_indexes),
  }
}

function deploymentIn(f: Fields) {
  return {
    deploymentId: f.deployment_id,
    memberId: f.deployment_member_id,
    /** `encrypt-links`, if the links that it opens are plain. */
    plainLinks: f.deployment_plain_links,
    deploymentState: (f.deployment_state ?? null) as DeploymentState | null,
    /** Also true for a record that this release cannot read. */
    hasRecord: f.deployment_record !== undefined,
    record: readRecord(f.deployment_record),
  }
}

function quorumIn(f: Fields) {
  return {
    state: f.quorum_state as QuorumState,
    isLeader: f.quorum_state === 'leader',
    trouble: f.quorum_trouble,
    memberId: f.quorum_member_id,
    /** 0 without a sync set. */
    generation: count(f.quorum_generation),
    dataEpoch: Number(f.quorum_data_epoch),
    size: count(f.quorum_members),
    needed: count(f.quorum_members_needed),
    members: listedMembers(f).map(each => ({ ...each, confirms: ['leader', 'online'].includes(each.state) })),
  }
}

function siteIn(f: Fields) {
  return {
    role: f.site_role as SiteRole,
    epoch: count(f.site_epoch),
    pair: readSiteRecord(f.site_record),
    doubt: (f.site_doubt ?? '') as Doubt,
    trouble: f.site_trouble ?? '',
    /** The active site's primary as host:port, or '' if it has not been heard lately. */
    primary: f.site_primary ?? '',
    hasData: f.site_has_data === '1',
    /** The higher it is, number by number, the later is the data. */
    dataRank: (f.site_data_rank ?? '0.0.0').split('.').map(Number),
    lastWriteMs: count(f.site_last_write_at),
    following: count(f.site_following),
    lag: { seconds: Number(f.site_lag_seconds), bytes: Number(f.site_lag_bytes) },
    snapshotKeys: count(f.site_snapshot_keys),
    /** The path of the file with the writes that a promotion has left behind. */
    lostWrites: f.site_lost_writes || null,
  }
}

function backupIn(f: Fields) {
  return {
    location: f.backup_location!,
    folder: f.backup_history,
    timeline: f.backup_timeline,
    isWorking: f.backup_status === 'ok',
    problem: f.backup_problem,
    restorableMs: Number(f.backup_restorable_time_ms),
    ageSeconds: Number(f.backup_age_seconds),
  }
}

/** In bytes. */
function memoryIn(f: Fields) {
  return {
    used: Number(f.used_memory),
    /** The part that counts towards `maxmemory`. */
    counted: Number(f.used_memory) - count(f.mem_not_counted_for_evict),
    dataset: Number(f.used_memory_dataset),
    clients: count(f.mem_clients_normal),
    backlog: count(f.mem_replication_backlog),
    indexes: count(f.search_used_memory_indexes),
    /** What it uses without data, clients and backlog. */
    base: count(f.used_memory_startup) + count(f.used_memory_scripts),
    /** `maxmemory`, which is 0 without a limit. */
    max: Number(f.maxmemory),
    policy: f.maxmemory_policy,
    evictedKeys: Number(f.evicted_keys),
    isFreeing: count(f.lazyfree_pending_objects) > 0,
    /** The most that its arena can hold. */
    capacity: countIfTold(f.mem_capacity),
    /** That of its machine or container. */
    limit: count(f.mem_limit) > 0 ? { bytes: count(f.mem_limit), isGiven: f.mem_limit_given === '1' } : null,
  }
}

function filesIn(f: Fields) {
  return {
    hasAof: f.aof_enabled === '1',
    isRewriting: f.aof_rewrite_in_progress === '1',
    isSaving: f.rdb_bgsave_in_progress === '1',
    savedKeys: count(f.current_save_keys_processed),
    hasSaved: f.rdb_last_bgsave_status === 'ok',
    unsavedChanges: Number(f.rdb_changes_since_last_save),
    /** It differs after each save. */
    lastSave: `${f.rdb_saves} ${f.rdb_last_save_time}`,
  }
}

/** The commands in the section `commandstats` that have been called. */
export function callsIn({ raw }: Info): [name: string, calls: number][] {
  return linesOf(raw, /^cmdstat_(.*)$/).flatMap(([name, { calls }]) =>
    count(calls) ? [[name, count(calls)]] : [],
  )
}

/** Only Holdfast names its search indexes. */
export function indexNamesIn({ raw }: Info): string[] {
  const rows = linesOf(raw, /^search_index_(.*)$/).filter(([, { docs }]) => docs !== undefined)
  return rows.map(([name]) => decodeURIComponent(name))
}

/** The reply to CLUSTER INFO. */
export function readClusterInfo(reply: string) {
  const f = parseInfo(reply)
  return {
    isDown: f.cluster_state === 'fail',
    isAlone: f.cluster_known_nodes === '1',
    assignedSlots: count(f.cluster_slots_assigned),
    failingSlots: count(f.cluster_slots_pfail) + count(f.cluster_slots_fail),
    checksBus: f.cluster_bus_auth === '1',
    /** The IDs of the nodes that run a long command, in one text. */
    busyNodes: f.cluster_busy_nodes,
    /** The nodes at whose addresses others answer now. */
    displaced: linesOf(f, /^cluster_displaced_node(\d+)$/).map(([, row]) => ({
      id: row.id ?? '',
      host: row.ip ?? '',
      port: count(row.port),
      tlsPort: count(row['tls-port']),
      primaryId: row.primary ?? '',
    })),
  }
}
