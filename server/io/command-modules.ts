/** Commands that many servers never run are loaded at their first use; search-modules.ts explains how. */
import { createRequire } from 'node:module'
import type * as Attach from '../commands/connection/proxy-attach.ts'
import type * as Debug from '../commands/server/debug/subcommands.ts'
import type * as Series from '../commands/time-series/queries.ts'
import type { LazyCode } from '../subsystems.ts'
import type * as Posix from '../values/array/posix-expression.ts'
import type * as Json from '../values/json/code.ts'
import type * as Checks from '../verify/checks.ts'
import { lazyModule } from './lazy-module.ts'

export const lazyCode: LazyCode = {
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
}
