/**
 * The configuration as fields, for code that runs too often to look up directives by name. The store updates
 * them on every change; nothing else writes them.
 *
 * Sizes are bytes; names end with the unit. Paths and host names are JavaScript text (UTF-8).
 */

import type { ConfigStore } from '../../shared/config/store.ts'

/** Output limits of one class of clients. 0 means no limit. */
interface OutputBufferLimit {
  readonly hardBytes: number
  readonly softBytes: number
  readonly softSeconds: number
}

interface SavePoint {
  readonly seconds: number
  readonly changes: number
}

export const QUORUM_MODES = ['no', 'optional', 'receipt', 'durable', 'fsync'] as const
export type QuorumMode = (typeof QUORUM_MODES)[number]

/** As in Redis and Valkey, any `maxmemory-clients` leaves room for the client that corrects it. */
const CLIENTS_BYTES_MIN = 128 * 1024
/** Nor does an output limit apply to what fits their fixed reply buffer. */
const OUTPUT_BYTES_MIN = 16 * 1024

const UNLIMITED: OutputBufferLimit = { hardBytes: 0, softBytes: 0, softSeconds: 0 }

export class Settings {
  // Limits
  maxclients = 0
  maxmemoryBytes = 0
  /** The most bytes that all connections together may use; 0: unlimited. */
  maxmemoryClientsBytes = 0
  /** As configured, and what the system allows. */
  #wanted = { clientsBytes: 0, replicaLimit: UNLIMITED }
  #possibleBytes = 0
  maxmemoryPolicy = ''
  maxmemorySamples = 0
  maxmemoryEvictionTenacity = 0
  lfuLogFactor = 0
  lfuDecayTimeMinutes = 0
  protoMaxBulkLen = 0
  clientQueryBufferLimitBytes = 0
  normalLimit: OutputBufferLimit = UNLIMITED
  replicaLimit: OutputBufferLimit = UNLIMITED
  pubsubLimit: OutputBufferLimit = UNLIMITED
  timeoutSeconds = 0
  // Freeing
  lazyfreeLazyEviction = false
  lazyfreeLazyExpire = false
  lazyfreeLazyServerDel = false
  lazyfreeLazyUserDel = false
  activeExpireEffort = 0
  hz = 0
  diskStallTimeoutMillis = 0
  // Replication
  replicaServeStaleData = false
  replicaReadOnly = false
  replicaIgnoreMaxmemory = false
  replicaPriority = 0
  /** 0 also with `min-replicas-max-lag 0`, which switches the check off. */
  minReplicasToWrite = 0
  minReplicasMaxLagSeconds = 0
  replTimeoutSeconds = 0
  replicaLineageGuardSeconds = 0
  replPingReplicaPeriodSeconds = 0
  replBacklogSizeBytes = 0
  replBacklogTtlSeconds = 0
  quorumWrites: QuorumMode = 'no'
  quorumTimeoutMillis = 0
  quorumLeaseMillis = 0
  // Persistence
  savePoints: readonly SavePoint[] = []
  appendfsync = ''
  aofTimestampEnabled = false
  // Small collections
  hashMaxListpackEntries = 0
  hashMaxListpackValue = 0
  listMaxListpackSize = 0
  listCompressDepth = 0
  setMaxIntsetEntries = 0
  setMaxListpackEntries = 0
  setMaxListpackValue = 0
  zsetMaxListpackEntries = 0
  zsetMaxListpackValue = 0
  hllSparseMaxBytes = 0
  streamNodeMaxBytes = 0
  streamNodeMaxEntries = 0
  streamIdmpDuration = 0
  streamIdmpMaxsize = 0
  // New filters
  bfErrorRate = 0
  bfInitialSize = 0
  bfExpansionFactor = 0
  cfInitialSize = 0
  cfBucketSize = 0
  cfMaxIterations = 0
  cfExpansionFactor = 0
  cfMaxExpansions = 0
  arraySparseKmax = 0
  arraySparseKmin = 0
  // Watching
  slowlogLogSlowerThanMicros = 0
  slowlogMaxLen = 0
  slowlogEntryMaxArgc = 0
  slowlogEntryMaxStringBytes = 0
  commandlogRequestLargerThanBytes = 0
  commandlogLargeRequestMaxLen = 0
  commandlogReplyLargerThanBytes = 0
  commandlogLargeReplyMaxLen = 0
  latencyMonitorThresholdMillis = 0
  latencyTracking = false
  notifyKeyspaceEvents = ''
  busyReplyThresholdMillis = 0

  constructor(store: ConfigStore) {
    const refresh = () => {
      this.#limits(store)
      this.#freeing(store)
      this.#replication(store)
      this.#persistence(store)
      this.#collections(store)
      this.#filters(store)
      this.#watching(store)
    }
    refresh()
    store.onCommit(refresh)
  }

  /** The system has only so many bytes for clients or a replica, whatever is configured; 0: unlimited. */
  limitClients(bytes: number): void {
    const { clientsBytes, replicaLimit } = this.#wanted
    const within = (limit: number): number => Math.min(limit || bytes, bytes || limit)
    this.#possibleBytes = bytes
    this.maxmemoryClientsBytes = within(clientsBytes)
    this.replicaLimit = { ...replicaLimit, hardBytes: within(replicaLimit.hardBytes) }
  }

  #limits(store: ConfigStore): void {
    this.maxclients = store.number('maxclients')
    this.maxmemoryBytes = store.number('maxmemory')
    const clients = store.number('maxmemory-clients')
    const ofClients = clients < 0 ? Math.floor((this.maxmemoryBytes * -clients) / 100) : clients
    const clientsBytes = ofClients === 0 ? 0 : Math.max(ofClients, CLIENTS_BYTES_MIN)
    this.maxmemoryPolicy = store.text('maxmemory-policy')
    this.maxmemorySamples = store.number('maxmemory-samples')
    this.maxmemoryEvictionTenacity = store.number('maxmemory-eviction-tenacity')
    this.lfuLogFactor = store.number('lfu-log-factor')
    this.lfuDecayTimeMinutes = store.number('lfu-decay-time')
    this.protoMaxBulkLen = store.number('proto-max-bulk-len')
    this.clientQueryBufferLimitBytes = store.number('client-query-buffer-limit')
    const limits = store.list('client-output-buffer-limit')
    this.normalLimit = limitAt(limits, 0, OUTPUT_BYTES_MIN)
    this.#wanted = { clientsBytes, replicaLimit: limitAt(limits, 1) }
    this.limitClients(this.#possibleBytes)
    this.pubsubLimit = limitAt(limits, 2)
    this.timeoutSeconds = store.number('timeout')
  }

  #freeing(store: ConfigStore): void {
    this.lazyfreeLazyEviction = store.bool('lazyfree-lazy-eviction')
    this.lazyfreeLazyExpire = store.bool('lazyfree-lazy-expire')
    this.lazyfreeLazyServerDel = store.bool('lazyfree-lazy-server-del')
    this.lazyfreeLazyUserDel = store.bool('lazyfree-lazy-user-del')
    this.activeExpireEffort = store.number('active-expire-effort')
    this.hz = store.number('hz')
    this.diskStallTimeoutMillis = store.number('disk-stall-timeout')
  }

  #replication(store: ConfigStore): void {
    this.replicaServeStaleData = store.bool('replica-serve-stale-data')
    this.replicaReadOnly = store.bool('replica-read-only')
    this.replicaIgnoreMaxmemory = store.bool('replica-ignore-maxmemory')
    this.replicaPriority = store.number('replica-priority')
    this.minReplicasMaxLagSeconds = store.number('min-replicas-max-lag')
    this.minReplicasToWrite = this.minReplicasMaxLagSeconds === 0 ? 0 : store.number('min-replicas-to-write')
    this.replTimeoutSeconds = store.number('repl-timeout')
    this.replicaLineageGuardSeconds = store.number('replica-lineage-guard-seconds')
    this.replPingReplicaPeriodSeconds = store.number('repl-ping-replica-period')
    this.replBacklogSizeBytes = store.number('repl-backlog-size')
    this.replBacklogTtlSeconds = store.number('repl-backlog-ttl')
    this.quorumWrites = store.text('quorum-writes') as QuorumMode
    this.quorumLeaseMillis = store.number('quorum-lease')
    this.quorumTimeoutMillis = store.number('quorum-timeout')
  }

  #persistence(store: ConfigStore): void {
    this.savePoints = savePointsOf(store.list('save'))
    this.appendfsync = store.text('appendfsync')
    this.aofTimestampEnabled = store.bool('aof-timestamp-enabled')
  }

  #collections(store: ConfigStore): void {
    this.hashMaxListpackEntries = store.number('hash-max-listpack-entries')
    this.hashMaxListpackValue = store.number('hash-max-listpack-value')
    this.listMaxListpackSize = store.number('list-max-listpack-size')
    this.listCompressDepth = store.number('list-compress-depth')
    this.setMaxIntsetEntries = store.number('set-max-intset-entries')
    this.setMaxListpackEntries = store.number('set-max-listpack-entries')
    this.setMaxListpackValue = store.number('set-max-listpack-value')
    this.zsetMaxListpackEntries = store.number('zset-max-listpack-entries')
    this.arraySparseKmax = store.number('array-sparse-kmax')
    this.arraySparseKmin = store.number('array-sparse-kmin')
    this.zsetMaxListpackValue = store.number('zset-max-listpack-value')
    this.hllSparseMaxBytes = store.number('hll-sparse-max-bytes')
    this.streamNodeMaxBytes = store.number('stream-node-max-bytes')
    this.streamNodeMaxEntries = store.number('stream-node-max-entries')
    this.streamIdmpDuration = store.number('stream-idmp-duration')
    this.streamIdmpMaxsize = store.number('stream-idmp-maxsize')
  }

  #filters(store: ConfigStore): void {
    this.bfErrorRate = store.number('bf-error-rate')
    this.bfInitialSize = store.number('bf-initial-size')
    this.bfExpansionFactor = store.number('bf-expansion-factor')
    this.cfInitialSize = store.number('cf-initial-size')
    this.cfBucketSize = store.number('cf-bucket-size')
    this.cfMaxIterations = store.number('cf-max-iterations')
    this.cfExpansionFactor = store.number('cf-expansion-factor')
    this.cfMaxExpansions = store.number('cf-max-expansions')
  }

  #watching(store: ConfigStore): void {
    this.slowlogLogSlowerThanMicros = store.number('slowlog-log-slower-than')
    this.slowlogMaxLen = store.number('slowlog-max-len')
    this.slowlogEntryMaxArgc = store.number('slowlog-entry-max-argc')
    // A string cannot hold the longest argument.
    this.slowlogEntryMaxStringBytes = Math.min(store.number('slowlog-entry-max-string-len'), 2 ** 28)
    this.commandlogRequestLargerThanBytes = store.number('commandlog-request-larger-than')
    this.commandlogLargeRequestMaxLen = store.number('commandlog-large-request-max-len')
    this.commandlogReplyLargerThanBytes = store.number('commandlog-reply-larger-than')
    this.commandlogLargeReplyMaxLen = store.number('commandlog-large-reply-max-len')
    this.latencyMonitorThresholdMillis = store.number('latency-monitor-threshold')
    this.latencyTracking = store.bool('latency-tracking')
    this.notifyKeyspaceEvents = store.text('notify-keyspace-events')
    this.busyReplyThresholdMillis = store.number('busy-reply-threshold')
  }
}

/** The limits of class number `index` (normal, replica, pubsub) in the directive's arguments. */
function limitAt(args: readonly string[], index: number, leastBytes = 0): OutputBufferLimit {
  const bytes = (arg?: string) => Number(arg) && Math.max(Number(arg), leastBytes)
  const at = 4 * index
  return {
    hardBytes: bytes(args[at + 1]),
    softBytes: bytes(args[at + 2]),
    softSeconds: Number(args[at + 3]),
  }
}

function savePointsOf(args: readonly string[]): SavePoint[] {
  const points: SavePoint[] = []
  for (let i = 0; i + 1 < args.length; i += 2) {
    points.push({ seconds: Number(args[i]), changes: Number(args[i + 1]) })
  }
  return points
}
