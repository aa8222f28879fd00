/*
 * Every differential file runs again with PROXY=quorum, except those named here by reason.
 * Single tests that cannot pass a proxy are declared with `direct` (test/support/servers.ts).
 */
function files(byReason: Record<string, string>): string[] {
  return Object.values(byReason).flatMap(names =>
    names.split(' ').map(name => `test/differential/${name}.test.ts`),
  )
}

/** The others pass the proxy in the release suite. */
export const inLongSuite = files({
  'they have every form of request and reply, and the state of a connection':
    'conversations key-commands later-commands protocol script-debugger peers/accounts',
})

/** These run with PROXY=yes. */
export const withoutQuorum = files({
  'a sync set refuses Redis and Valkey as replicas':
    'later-commands renamed-eval stream-later-state stream-replicas sync-under-load peers/accounts',
  'WAIT and CLIENT KILL would count the members': 'key-commands conversations',
  'a member keeps its directory and its role': 'config-set-world oom-score',
  'the members would bring back what a crash is to lose': 'debug',
  'the peers would have to read the directives of quorum writes': 'peers/files',
  'a subscriber to all channels would hear of busy members': 'peers/settings',
})

export const withoutProxy = files({
  'they send no request to a Holdfast server':
    'config damaged-files incrbyfloat oracles rdb-file sentinel-commands sentinel-events',
  'they start clusters': 'cluster-routing own-words shards',
  'Holdfast is a replica, or the client is':
    'boundaries.long dialects every-write file-exchange replicas replication-stream',
  "they look at the server's own sockets, or count their bytes": 'info-fields push-order tls-directives',
})

/** These also run with PROXY=shards. `shards.test.ts` has the random streams of requests. */
export const withShards = files({
  'they hold for any number of servers':
    'conversations protocol scripts script-values generated-scripts scan-iteration vector-sets',
})
