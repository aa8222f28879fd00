/** Commands that many servers never run are loaded at their first use; search-modules.ts explains how. */
import { createRequire } from 'node:module'
import { lazyModule } from '../../shared/io/lazy-module.ts'
import type * as Attach from '../commands/connection/proxy-attach.ts'
import type * as Sites from '../commands/replication/site-orders.ts'
import type * as Debug from '../commands/server/debug/subcommands.ts'
import type * as Series from '../commands/time-series/queries.ts'
import type { NodePorts } from '../node/ports.ts'
import type * as Trunks from '../node/served-trunk.ts'
import type * as Posix from '../values/array/posix-expression.ts'
import type * as Json from '../values/json/code.ts'
import type * as Checks from '../verify/checks.ts'

export const lazyCode: NodePorts['lazyCode'] = {
  checks: lazyModule<typeof Checks>(() => createRequire(import.meta.url)('../verify/checks.ts')),
  debug: lazyModule<typeof Debug>(() =>
    createRequire(import.meta.url)('../commands/server/debug/subcommands.ts'),
  ),
  json: lazyModule<typeof Json>(() => createRequire(import.meta.url)('../values/json/code.ts')),
  posix: lazyModule<typeof Posix>(() =>
    createRequire(import.meta.url)('../values/array/posix-expression.ts'),
  ),
  proxy: lazyModule<typeof Attach>(() =>
    createRequire(import.meta.url)('../commands/connection/proxy-attach.ts'),
  ),
  series: lazyModule<typeof Series>(() =>
    createRequire(import.meta.url)('../commands/time-series/queries.ts'),
  ),
  sites: lazyModule<typeof Sites>(() =>
    createRequire(import.meta.url)('../commands/replication/site-orders.ts'),
  ),
  trunks: lazyModule<typeof Trunks>(() => createRequire(import.meta.url)('../node/served-trunk.ts')),
}
