/*
 * Tests of Valkey that fail here (`peer-tests.ts`). A test may be listed for one of four kinds of reason: its
 * feature is not built; Redis behaves as we do; it looks at something that no client or operator depends on;
 * or we depart from both on purpose. Every other failure is a fault.
 */
import { hasOracles } from './oracles.ts'

type Reasons = Record<string, readonly string[]>

const notBuilt: Reasons = {
  'not built for cluster mode, or not run in it': [
    'nstance has cluster support disabled',
    'Executing test client: key "pid" not known in dictionary.',
  ],
}

const asRedis: Reasons = {
  'XINFO STREAM has the fields of Redis 8.8': ['XINFO FULL output'],
  'the words of errors are those of Redis': [
    "Test command check in aof won't crash",
    'CLIENT KILL with illegal arguments',
    'CLIENT LIST with illegal arguments',
    'EVAL - redis.call variant raises a Lua error on Redis cmd error (1)',
    'LUA test pcall with non string/integer arg',
    'Shebang support for lua engine',
    'Script ACL check',
    'Test scripting debug protocol parsing',
    'Test scripting debug lua stack overflow',
    'Scripts can handle commands with incorrect arity',
  ],
  'as in Redis 7, the range is read only if the key exists: fewer requests are refused': [
    'BITCOUNT against non-integer value',
    'BITCOUNT with illegal arguments',
    'BITPOS against non-integer value',
    'BITPOS will illegal arguments',
  ],
  'as in Redis, a nested MULTI leaves the transaction intact': ['Nested MULTI are not allowed'],
  'as in Redis, SCAN accepts any type and expires the keys that it passes': [
    '{standalone} SCAN unknown type',
    '{standalone} SCAN with expired keys with TYPE filter',
  ],
  'as in Redis, a time in the past deletes a key and is no expiry': [
    'EXPIRE / EXPIREAT / PEXPIRE / PEXPIREAT Expiration time is already expired',
  ],
  'errors are counted as in Redis': [
    'BLPOP followed by role change, issue #2473',
    'errorstats: blocking commands',
    'errorstats: limit errors will not increase indefinitely',
  ],
  'as in Redis, the lag of a group counts the entries that are there': [
    'Consumer group lag with XADD trimming',
    'Consumer group lag with XTRIM',
  ],
  'as in Redis, a payload of an unknown version is refused': [
    'RESTORE key with future RDB version, relaxed version check',
  ],
  'as in Redis, MEMORY MALLOC-STATS and PURGE wait for the end of a load': [
    'MEMORY commands during loading',
    'dis is loading the dataset in memory',
  ],
  'as in Redis, a client without capabilities has no field capa': ['CLIENT INFO', 'CLIENT LIST'],
}

const internal: Reasons = {
  'a replica logs its rank only if it stands for election': [
    'Make sure the replicas always get the different ranks',
  ],
  'it waits for async_loading, and a full sync is no loading here': [
    'Main db not affected when fail to diskless load',
  ],
  'it looks at the size of a buffer for requests': [
    'avoid client eviction when client is freed by output buffer limit',
    'evict clients in right order (large to small)',
    'query buffer resized correctly',
    'query buffer resized correctly when not idle',
    'query buffer resized correctly with fat argv',
  ],
  'it needs DEBUG CLIENT-ENFORCE-REPLY-LIST to fill a buffer for replies': [
    'For once authenticated clients output buffer is NOT limited',
    'For unauthenticated clients output buffer is limited',
  ],
  'it looks at the blocks of the backlog, which have 256 KB here': [
    'Replication buffer will become smaller when no replica uses dualchannel no',
  ],
  'it looks into the tables, the stack or the vector code of a server in C': [
    "Don't rehash if used memory exceeds maxmemory after rehash",
    'PFMERGE results with simd',
    'Crash report generated on SIGABRT',
    'replica can handle EINTR if use diskless load',
    'Stacktraces generated on SIGALRM',
    'Config hide-user-data-from-log is off',
    'Config hide-user-data-from-log is on',
    'memory: database and pubsub overhead and rehashing dict count',
  ],
  'it looks for a child process, or relies on rdb-key-save-delay to keep one busy': [
    'BGREWRITEAOF is delayed if BGSAVE is in progress',
    'Kill rdb child process if its dumping RDB is not useful',
    'diskless replication child being killed is collected',
    'diskless replication read pipe cleanup',
    "ed to parse argument: 'none'",
    'Temp rdb will be deleted if we use bg_unlink when shutdown',
    'Temp rdb will be deleted in signal handle',
    'Replica could use replication buffer (beyond backlog config) for partial resynchronization  dualchannel no',
    'Replication backlog memory will become smaller if disconnecting with replica dualchannel no',
    'Replication backlog size can outgrow the backlog limit config dualchannel no',
    'Test child sending info',
    'Turning off AOF kills the background writing child if any',
  ],
  'it looks for the log line of a rewrite that waits for the end of a transaction': [
    'MULTI with config set appendonly',
  ],
  'it looks at a sentinel between a reset and its next INFO, which follows at once here': [
    'SENTINEL RESET can resets the primary',
  ],
  'files have other numbers because of the tests that are left out': [
    "AOF rewrite doesn't open new aof when AOF turn off",
    'AOF can produce consecutive sequence number after reload',
    'AOF enable/disable auto gc',
  ],
}

const onPurpose: Reasons = {
  'a manifest that was edited may have blank lines': [
    "Multi Part AOF can't load data when there are blank lines in the manifest file",
  ],
  'a replica serves its old data during a full sync, so CLUSTER SLOTS still lists it': [
    'Replica in loading state is hidden',
  ],
  'the keys of a lost slot are deleted when a pause has ended, not during it': [
    'Primary lost a slot during the shutdown waiting',
    'Primary lost a slot during the client pause command',
  ],
  'only the gossip of a known node adds nodes, not that in a MEET': [
    'Handshake eventually succeeds after node handshake timeout on both sides with inconsistent view of the cluster',
  ],
  'a target does not take a slot that its source has given up, which may have gone to a third node': [
    'Slot is auto-claimed by target after source relinquishes ownership',
    'Slot migration is ok when the replicas are down',
  ],
  'an election that is not won within 200 ms is repeated, and that is logged': [
    'Make sure there is no failover timeout',
    'Primaries will not time out then they are elected in the same epoch',
  ],
  'after the first takeover has restored a majority, the other replicas are elected at once': [
    'Use takeover to bring slaves back',
  ],
  'SETSLOT does not wait for replicas': ['CLUSTER SETSLOT with an explicit timeout'],
  'DEBUG RELOAD NOFLUSH replaces the libraries of functions by those of the file': [
    'FUNCTION - test debug reload different options',
    'FUNCTION - test debug reload with nosave and noflush',
  ],
  'the limit counts what waits, so a longer reply reaches a client that reads it, as a GET does in Valkey 9':
    ['stats: client input and output buffer limit disconnections'],
  'a sentinel that cannot write its file keeps its state elsewhere': [
    'Sentinel Set with other error situations',
  ],
  'a full sync needs no file on the replica, so it does not fail for want of one': [
    'Replica keep the old data if RDB file save fails in disk-based replication',
  ],
  'a script in an append only file, which only Redis 6 and older write, is not interrupted for LOADING errors':
    ['EVAL timeout with slow verbatim Lua script from AOF'],
}

/** Without the oracles, the tests of clusters also run with Debian's redis-cli. */
const withoutOracles: Reasons = {
  "it tests a feature of valkey-cli that Debian's redis-cli does not have": [
    'Create 1 node cluster',
    'Create 2 node cluster',
    'use previous hostip in "cluster-preferred-endpoint-type unknown-endpoint" mode',
    'valkey-cli -4 --cluster create using 127.0.0.1 with cluster-port',
    'valkey-cli -4 --cluster add-node using 127.0.0.1 with cluster-port',
    'valkey-cli -4 --cluster create using localhost with cluster-port',
    'valkey-cli -4 --cluster add-node using localhost with cluster-port',
  ],
}

const atUrl: Reasons = {
  'CLIENT KILL also counts the two replicas, which connected_clients leaves out': [
    'CLIENT KILL SKIPME YES/NO will kill all clients',
  ],
  'an appliance has further directives that cannot be set while it runs, such as journal': ['CONFIG sanity'],
}

/** The reason why a test fails, by its name. */
export const differences: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    ...notBuilt,
    ...asRedis,
    ...internal,
    ...onPurpose,
    ...(process.env.AT === 'url' ? atUrl : {}),
    ...(hasOracles ? {} : withoutOracles),
  }).flatMap(([reason, names]) => names.map(name => [name, reason])),
)

/** Tests that are left out, because they would wait for ever or make others fail. */
export const skipped: readonly string[] = [
  // As in Redis, a time in the past causes the event `del`.
  'Keyspace notification: expired event (Expiration time is already expired)',
  // It stops the ticks to delay a signal, which needs no tick here.
  'SHUTDOWN ABORT can cancel SIGTERM',
  // They wait for a child process that they have killed.
  'failed bgsave prevents writes',
  'WAITAOF local if AOFRW was postponed',
  'AOF multiple rewrite failures will open multiple INCR AOFs',
  'AOF enable during BGSAVE will not write data util AOFRW finish',
  'AOF will trigger limit when AOFRW fails many times',
  'AOF will open a temporary INCR AOF to accumulate data until the first AOFRW success when AOF is dynamically enabled',
]
