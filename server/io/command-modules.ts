/** Commands that many servers never run are loaded at their first use; search-modules.ts explains how. */
import { createRequire } from 'node:module'
import type * as Attach from '../commands/connection/proxy-attach.ts'
import type * as Debug from '../commands/server/debug/subcommands.ts'
import type * as Series from '../commands/time-series/queries.ts'
import type { LazyCode } from '../subsystems.ts'
import type * as Json from '../values/json/code.ts'

export const lazyCode: LazyCode = {
  debug: once<typeof Debug>(() => createRequire(import.meta.url)('../commands/server/debug/subcommands.ts')),
  json: once<typeof Json>(() => createRequire(import.meta.url)('../values/json/code.ts')),
  proxy: once<typeof Attach>(() => createRequire(import.meta.url)('../commands/connection/proxy-attach.ts')),
  series: once<typeof Series>(() => createRequire(import.meta.url)('../commands/time-series/queries.ts')),
}

function once<Module>(load: () => Module): () => Module {
  let loaded: Module | undefined
  return () => (loaded ??= load())
}
