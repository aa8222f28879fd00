/** Logs the state of streams that servers before Redis 8.8 lack; see `log/optional-commands.ts`. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import type { Word } from '../../log/control-records.ts'
import { OPTIONAL, wrapOptional } from '../../log/optional-commands.ts'
import { mayLogEval } from '../../log/renamed-commands.ts'
import type { Streams } from '../../values/stream/stream.ts'

/** `ctx.logAs` for such a command. @param script null if only Holdfast reads the command */
export function logOptional(
  ctx: ServerContext,
  command: readonly Word[],
  script: string | null = OPTIONAL,
): void {
  ctx.logAs()?.words(wrapOptional(mayLogEval(ctx.server.store) ? script : null, command))
}

/** Logs both settings of the open stream. */
export function logSettings(ctx: ServerContext, args: Args, { idmpDuration, idmpMaxsize }: Streams): void {
  const settings = ['IDMP-DURATION', String(idmpDuration), 'IDMP-MAXSIZE', String(idmpMaxsize)]
  logOptional(ctx, ['XCFGSET', args.view(1), ...settings])
}

/** Whether the command comes from a log, which states results: a primary's, a file's or a growth's. */
export function isFromLog({ server }: ServerContext): boolean {
  const { state } = server.keyspace
  if (state.applying || state.loading) return true
  return state.importing?.() === 'source' && server.metadata.get('restore', 'source') !== undefined
}
