/**
 * The modules of Redis 8 whose commands and types are part of the server. MODULE LIST and INFO name them,
 * because libraries look there before they use them.
 */

interface BuiltInModule {
  readonly name: string
  readonly version: number
  /** The groups of its commands. */
  readonly groups: readonly string[]
  /** The files from which Redis and Valkey load it. */
  readonly files: readonly string[]
}

const REDIS_8_8 = 80800

export const BUILT_IN_MODULES: readonly BuiltInModule[] = [
  { name: 'ReJSON', version: REDIS_8_8, groups: ['json'], files: ['rejson.so', 'libjson.so'] },
  { name: 'search', version: REDIS_8_8, groups: ['search'], files: ['redisearch.so', 'libsearch.so'] },
  { name: 'vectorset', version: 1, groups: ['module'], files: [] },
  {
    name: 'bf',
    version: REDIS_8_8,
    groups: ['bf', 'cf', 'cms', 'topk', 'tdigest'],
    files: ['redisbloom.so'],
  },
  { name: 'timeseries', version: REDIS_8_8, groups: ['timeseries'], files: ['redistimeseries.so'] },
]
