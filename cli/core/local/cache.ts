/* What the switch for a cache means to `up`, `init` and the library alike (docs/cache.md). */

/** The user's directives follow these. */
export const CACHE_LINES: readonly (readonly [name: string, value: string])[] = [
  ['cache-mode', 'yes'],
  ['appendonly', 'no'],
  ['save', ''],
  ['maxmemory', '256mb'],
  ['maxmemory-policy', 'allkeys-lru'],
]

/** When a shard has lost its sync set, the primaries of the other shards elect a successor. */
const SHARDS_MIN = 3

interface Shape {
  readonly quorumWrites?: string | undefined
  /** 0 with sentinels. */
  readonly shards?: number | undefined
  readonly standbyOf?: unknown
}

/** Why such a deployment cannot be a cache, or undefined. */
export function cacheConflict({ quorumWrites, shards = 0, standbyOf }: Shape): string | undefined {
  if (standbyOf !== undefined) return 'A cache cannot be a standby; give the other site a cache of its own.'
  if (quorumWrites === 'fsync') return 'A cache has no data files, which the mode fsync needs.'
  if (shards > 0 && shards < SHARDS_MIN)
    return `A cache needs ${SHARDS_MIN} shards or more to fail over; without shards it has sentinels.`
  return undefined
}

export function describeCache(limit: string, policy: string): string[] {
  return [
    `This is a cache: each server holds ${limit} (--maxmemory), and then evicts keys by ${policy}.`,
    'It has no data files and no undo. If most of its servers stop, it comes back empty by itself.',
    'Keep nothing in it that you cannot make again.',
  ]
}
