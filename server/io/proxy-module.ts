/** Loads the code for the connections of proxies at its first use; search-modules.ts explains the form. */
import { createRequire } from 'node:module'
import type * as Code from '../commands/connection/proxy-attach.ts'

let code: typeof Code | undefined

export const runProxy: typeof Code.runProxy = (ctx, args) => {
  code ??= createRequire(import.meta.url)('../commands/connection/proxy-attach.ts') as typeof Code
  code.runProxy(ctx, args)
}
