/* What the proxy of a cluster means to `up`, `init` and the library alike (docs/shards.md). */

type Line = readonly [name: string, value: string]

/** From the first node's port. It is one less than with sentinels, because the bus has that place. */
export const SHARD_PROXY_OFFSET = 9999

/** For the nodes of a new cluster with a proxy. Otherwise one shard that is down stops the clients of all. */
export const PARTIAL_COVERAGE: Line = ['cluster-require-full-coverage', 'no']

/** For the proxy of a cache, whose libraries write many keys at once. */
export const SPANNING_WRITES: Line = ['cross-shard-writes', 'yes']

/** Whether a directive that the user gives for the servers is meant for the proxy instead. */
export function isOfShardProxy(name: string): boolean {
  return /^(cross-shard-writes|pipeline-order)$/i.test(name)
}
