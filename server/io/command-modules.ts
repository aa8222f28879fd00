/** Commands that many servers never run are loaded at their first use; search-modules.ts explains how. */
import { createRequire } from 'node:module'
import { lazyModule } from '../../shared/io/lazy-module.ts'
import type * as Arrays from '../commands/array/queries.ts'
import type * as Cluster from '../commands/cluster/code.ts'
import type * as Attach from '../commands/connection/proxy-attach.ts'
import type * as Geo from '../commands/geo/search.ts'
import type * as Sort from '../commands/keys/sort-key.ts'
import type * as Rare from '../commands/rare.ts'
import type * as Sites from '../commands/replication/site-orders.ts'
import type * as Functions from '../commands/scripting/function-code.ts'
import type * as Debug from '../commands/server/debug/subcommands.ts'
import type * as MemoryStats from '../commands/server/memory/reply-stats.ts'
import type * as Combine from '../commands/sorted-set/combine.ts'
import type * as StreamInfo from '../commands/stream/info/reply-stream.ts'
import type * as ReadLimits from '../commands/stream/read-limits.ts'
import type * as Xnack from '../commands/stream/xnack-code.ts'
import type * as Increx from '../commands/string/increx-code.ts'
import type * as Lcs from '../commands/string/reply-common.ts'
import type * as Series from '../commands/time-series/queries.ts'
import type * as Similar from '../commands/vector-set/reply-similar.ts'
import type * as Xxh from '../commands/xxh.ts'
import type * as Migrate from '../migration/migrations.ts'
import type { NodePorts } from '../node/ports.ts'
import type * as Trunks from '../node/served-trunk.ts'
import type * as CommandFile from '../persistence/commands/command-file.ts'
import type * as Posix from '../values/array/posix-expression.ts'
import type * as Json from '../values/json/code.ts'
import type * as Checks from '../verify/checks.ts'

export const lazyCode: NodePorts['lazyCode'] = {
  arrays: lazyModule<typeof Arrays>(() => createRequire(import.meta.url)('../commands/array/queries.ts')),
  checks: lazyModule<typeof Checks>(() => createRequire(import.meta.url)('../verify/checks.ts')),
  cluster: lazyModule<typeof Cluster>(() => createRequire(import.meta.url)('../commands/cluster/code.ts')),
  combine: lazyModule<typeof Combine>(() =>
    createRequire(import.meta.url)('../commands/sorted-set/combine.ts'),
  ),
  commandFile: lazyModule<typeof CommandFile>(() =>
    createRequire(import.meta.url)('../persistence/commands/command-file.ts'),
  ),
  debug: lazyModule<typeof Debug>(() =>
    createRequire(import.meta.url)('../commands/server/debug/subcommands.ts'),
  ),
  functions: lazyModule<typeof Functions>(() =>
    createRequire(import.meta.url)('../commands/scripting/function-code.ts'),
  ),
  geo: lazyModule<typeof Geo>(() => createRequire(import.meta.url)('../commands/geo/search.ts')),
  increx: lazyModule<typeof Increx>(() =>
    createRequire(import.meta.url)('../commands/string/increx-code.ts'),
  ),
  json: lazyModule<typeof Json>(() => createRequire(import.meta.url)('../values/json/code.ts')),
  lcs: lazyModule<typeof Lcs>(() => createRequire(import.meta.url)('../commands/string/reply-common.ts')),
  memoryStats: lazyModule<typeof MemoryStats>(() =>
    createRequire(import.meta.url)('../commands/server/memory/reply-stats.ts'),
  ),
  migrations: lazyModule<typeof Migrate>(() => createRequire(import.meta.url)('../migration/migrations.ts')),
  posix: lazyModule<typeof Posix>(() =>
    createRequire(import.meta.url)('../values/array/posix-expression.ts'),
  ),
  proxy: lazyModule<typeof Attach>(() =>
    createRequire(import.meta.url)('../commands/connection/proxy-attach.ts'),
  ),
  rare: lazyModule<typeof Rare>(() => createRequire(import.meta.url)('../commands/rare.ts')),
  readLimits: lazyModule<typeof ReadLimits>(() =>
    createRequire(import.meta.url)('../commands/stream/read-limits.ts'),
  ),
  series: lazyModule<typeof Series>(() =>
    createRequire(import.meta.url)('../commands/time-series/queries.ts'),
  ),
  sites: lazyModule<typeof Sites>(() =>
    createRequire(import.meta.url)('../commands/replication/site-orders.ts'),
  ),
  similar: lazyModule<typeof Similar>(() =>
    createRequire(import.meta.url)('../commands/vector-set/reply-similar.ts'),
  ),
  sort: lazyModule<typeof Sort>(() => createRequire(import.meta.url)('../commands/keys/sort-key.ts')),
  streamInfo: lazyModule<typeof StreamInfo>(() =>
    createRequire(import.meta.url)('../commands/stream/info/reply-stream.ts'),
  ),
  trunks: lazyModule<typeof Trunks>(() => createRequire(import.meta.url)('../node/served-trunk.ts')),
  xnack: lazyModule<typeof Xnack>(() => createRequire(import.meta.url)('../commands/stream/xnack-code.ts')),
  xxh: lazyModule<typeof Xxh>(() => createRequire(import.meta.url)('../commands/xxh.ts')),
}
