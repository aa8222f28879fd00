/**
 * Directives of redis.conf (Redis 8.12, Valkey 9.2) that have no effect in a sentinel, each with its aliases
 * and the reason. A test compares the lists with the server's table.
 */
import { wordsOf } from '../../shared/bytes/ascii.ts'

const data = `
hash-min-template-entries hash-max-template-entries hash-rdb-load-min-template-entries
hash-rdb-load-max-template-entries hash-rdb-load-template-disassembly-threshold backup-sealed-ttl
backupdirname forkless-infrastructure-enabled forkless-policy reported-redis-version
repl-compression repl-compression-max-latency repl-throttling-enabled stream-stats bitmap-default-roaring
preload-file maxmemory-scripts cluster-replica-priority cluster-bus-port-protected-mode
hotkeys-sampling-percentage hotkeys-top-k hotkeys-window-seconds
repl-mptcp rdma-bind rdma-port rdma-rx-size rdma-completion-vector databases maxmemory maxmemory-policy
maxmemory-samples maxmemory-eviction-tenacity lfu-log-factor lfu-decay-time lazyfree-lazy-eviction
lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush
jemalloc-bg-thread activedefrag active-defrag-ignore-bytes active-defrag-threshold-lower
active-defrag-threshold-upper active-defrag-cycle-min active-defrag-cycle-max active-defrag-cycle-us
active-defrag-max-scan-fields replicaof/slaveof masterauth/primaryauth masteruser/primaryuser
shared-config shared-config-state-file shared-config-same-files journal-file
backup-s3-addressing backup-s3-auth cache-mode cache-first-shards
backup-to backup-s3-endpoint backup-s3-region backup-credentials-file backup-key-file
backup-snapshot-interval backup-retention backup-max-size backup-buffer-size backup-spool-size
replica-serve-stale-data/slave-serve-stale-data replica-read-only/slave-read-only
replica-ignore-maxmemory/slave-ignore-maxmemory replica-lazy-flush/slave-lazy-flush
replica-priority/slave-priority replica-announced replica-announce-ip/slave-announce-ip
replica-announce-port/slave-announce-port replica-ignore-disk-write-errors
min-replicas-to-write/min-slaves-to-write min-replicas-max-lag/min-slaves-max-lag repl-timeout
repl-ping-replica-period/repl-ping-slave-period repl-backlog-size repl-backlog-ttl repl-disable-tcp-nodelay
repl-diskless-sync repl-diskless-sync-delay repl-diskless-sync-max-replicas repl-diskless-load
rdb-del-sync-files propagation-error-behavior dual-channel-replication-enabled repl-rdb-channel
replica-full-sync-buffer-limit import-mode availability-zone dbfilename save rdbcompression rdbchecksum
rdb-save-incremental-fsync rdb-version-check stop-writes-on-bgsave-error sanitize-dump-payload appendonly
appendfilename appenddirname appendfsync no-appendfsync-on-rewrite auto-aof-rewrite-percentage scrub-interval
auto-aof-rewrite-min-size aof-load-truncated aof-use-rdb-preamble aof-timestamp-enabled
aof-rewrite-incremental-fsync aof-disable-auto-gc rdb-key-save-delay key-load-delay
loading-process-events-interval-bytes hash-max-listpack-entries/hash-max-ziplist-entries
hash-max-listpack-value/hash-max-ziplist-value list-max-listpack-size/list-max-ziplist-size
list-compress-depth set-max-intset-entries set-max-listpack-entries set-max-listpack-value
zset-max-listpack-entries/zset-max-ziplist-entries zset-max-listpack-value/zset-max-ziplist-value
hll-sparse-max-bytes stream-node-max-bytes stream-node-max-entries notify-keyspace-events cluster-enabled
cluster-config-file cluster-port cluster-node-timeout cluster-ping-interval
cluster-replica-validity-factor/cluster-slave-validity-factor
cluster-replica-no-failover/cluster-slave-no-failover cluster-migration-barrier
cluster-allow-replica-migration cluster-require-full-coverage cluster-allow-reads-when-down
cluster-allow-pubsubshard-when-down cluster-link-sendbuf-limit cluster-announce-ip
cluster-announce-client-ipv4 cluster-announce-client-ipv6 cluster-announce-client-port
cluster-announce-client-tls-port cluster-announce-hostname cluster-announce-human-nodename
cluster-announce-port cluster-announce-tls-port cluster-announce-bus-port cluster-preferred-endpoint-type
cluster-config-save-behavior cluster-message-gossip-perc cluster-slot-migration-log-max-len
cluster-slot-migration-handoff-max-lag-bytes cluster-slot-migration-max-archived-tasks
cluster-slot-migration-sync-buffer-drain-timeout cluster-slot-migration-write-pause-timeout
slot-migration-max-failover-repl-bytes array-slice-size array-sparse-kmax array-sparse-kmin
vset-force-single-threaded-execution hash-seed lazyexpire-nested-arbitrary-keys key-memory-histograms
aof-load-corrupt-tail-max-size stream-idmp-duration stream-idmp-maxsize
bf-error-rate bf-initial-size bf-expansion-factor cf-initial-size cf-bucket-size cf-max-iterations
cf-expansion-factor cf-max-expansions
ts-retention-policy ts-chunk-size-bytes ts-duplicate-policy ts-ignore-max-time-diff ts-ignore-max-val-diff
cluster-blacklist-ttl cluster-manual-failover-timeout cluster-slot-stats-enabled cluster-databases
cluster-fast-failover cluster-secret cluster-compatibility-sample-ratio active-expire-effort activerehashing
primary-port shutdown-successor replica-lineage-guard-seconds replica-promote-diverged warm-up
verify-interval
cluster-bus-auth rdb-dialect repl-dialect skip-unsupported-keys
deployment-id deployment-domain site-backlog-size quorum-after-power-loss
quorum-writes quorum-min-servers quorum-lease quorum-timeout quorum-state-file disk-stall-timeout busy-limit
`

const serving = `
unixsocketgroup socket-mark-id max-new-connections-per-cycle max-new-tls-connections-per-cycle mptcp
io-threads-client-types off-cpu-tracking config-rewrite-source-aware priority-subnets maxclients-reserved
priority-preemptive-poll-interval-us
hide-user-data-from-log locale-collate ignore-warnings
shutdown-timeout shutdown-on-sigint shutdown-on-sigterm crash-log-enabled crash-memcheck-enabled
use-exit-on-panic enable-debug-assert watchdog-period oom-score-adj oom-score-adj-values disable-thp
server_cpulist/server-cpulist bio_cpulist/bio-cpulist aof_rewrite_cpulist/aof-rewrite-cpulist
bgsave_cpulist/bgsave-cpulist maxmemory-clients client-output-buffer-limit tracking-table-max-keys
client-buffer-budget
enable-protected-configs enable-debug-command enable-module-command
slowlog-log-slower-than/commandlog-execution-slower-than slowlog-max-len/commandlog-slow-execution-max-len
commandlog-request-larger-than commandlog-large-request-max-len commandlog-reply-larger-than
commandlog-large-reply-max-len latency-monitor-threshold latency-tracking latency-tracking-info-percentiles
busy-reply-threshold/lua-time-limit hz dynamic-hz io-threads io-threads-do-reads events-per-io-thread
prefetch-batch-max-size min-io-threads-avoid-copy-reply lua-enable-deprecated-api lua-enable-insecure-api
extended-redis-compatibility debug-context io-threads-always-active lookahead slowlog-entry-max-argc
slowlog-entry-max-string-len min-string-size-avoid-copy-reply min-string-size-avoid-copy-reply-threaded
search-timeout search-default-dialect search-on-timeout search-default-scorer search-bm25std-tanh-factor
search-min-prefix search-max-prefix-expansions search-max-search-results search-max-aggregate-results
search-multi-text-slop
`

/** Values that Redis's own files contain or that it writes itself: no warning is logged for them. */
const USUAL: Readonly<Record<string, string>> = {
  'latency-tracking-info-percentiles': '50 99 99.9',
}

export interface Idle {
  readonly names: readonly [string, ...string[]]
  readonly usual: string
  readonly reason: string
}

function idle(words: string, reason: string): Idle[] {
  return wordsOf(words).map(word => {
    const names = word.split('/') as [string, ...string[]]
    return { names, usual: USUAL[names[0]] ?? '', reason }
  })
}

export const serverDirectives: readonly Idle[] = [
  ...idle(data, 'a sentinel holds no data'),
  ...idle(serving, 'it is for servers; this sentinel does without'),
]
