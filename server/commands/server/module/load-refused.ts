/** MODULE LOAD and LOADEX: the error for a module file that Redis would load and this process cannot. */
import type { Args } from '../../../../shared/resp/args.ts'
import type { ServerContext } from '../../../engine/context.ts'

export function refuseModule(ctx: ServerContext, args: Args): void {
  const path = args.text(2)
  ctx.server.logger.warning(`Module ${path} failed to load: this server cannot run modules made for Redis`)
  ctx.reply.error('ERR Error loading the extension. Please check the server logs.')
}
