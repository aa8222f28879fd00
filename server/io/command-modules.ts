/** Commands that many servers never run are loaded at their first use; search-modules.ts explains how. */
import { createRequire } from 'node:module'
import type * as Attach from '../commands/connection/proxy-attach.ts'
import type * as Debug from '../commands/server/debug/subcommands.ts'
import type * as Paths from '../values/json/code.ts'

let attach: typeof Attach | undefined
let debug: typeof Debug | undefined
let parsePath: typeof Paths.parsePath | undefined

export const runProxy: typeof Attach.runProxy = (ctx, args) => {
  attach ??= createRequire(import.meta.url)('../commands/connection/proxy-attach.ts') as typeof Attach
  attach.runProxy(ctx, args)
}

export const runDebug: typeof Debug.runDebug = (ctx, args) => {
  debug ??= createRequire(import.meta.url)('../commands/server/debug/subcommands.ts') as typeof Debug
  debug.runDebug(ctx, args)
}

export const parseJsonPath: typeof Paths.parsePath = (source, mayProject) => {
  parsePath ??= (createRequire(import.meta.url)('../values/json/code.ts') as typeof Paths).parsePath
  return parsePath(source, mayProject)
}
