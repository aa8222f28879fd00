/** Logs the state of streams that servers before Redis 8.8 lack; see `log/optional-commands.ts`. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { CommandBuffer } from '../../log/command-buffer.ts'
import { OPTIONAL } from '../../log/optional-commands.ts'
import type { Streams } from '../../values/stream/stream.ts'

/** `ctx.logAs` for such a command, up to its key, which is argument 1 of the request. */
export function logOptional(
  ctx: ServerContext,
  name: string,
  args: Args,
  script = OPTIONAL,
): CommandBuffer | null {
  return ctx.logAs('EVAL')?.text(script).number(0).text(name).arg(args, 1) ?? null
}

/** Logs both settings of the open stream. */
export function logSettings(ctx: ServerContext, args: Args, { idmpDuration, idmpMaxsize }: Streams): void {
  const log = logOptional(ctx, 'XCFGSET', args)
  log?.text('IDMP-DURATION').number(idmpDuration).text('IDMP-MAXSIZE').number(idmpMaxsize)
}

/** Whether the command comes from our primary or an append only file, which state results. */
export function isFromLog({ server }: ServerContext): boolean {
  const { state } = server.keyspace
  return state.applying || state.loading
}
