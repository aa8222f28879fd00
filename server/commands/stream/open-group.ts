/** Finds the consumer group that a command names. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { inError } from './consumer.ts'

/**
 * Opens the stream of argument 1 and its group of argument 2. Returns false if an error has been replied.
 * @param ref what the lookup of the key has returned
 */
export function openGroup(ctx: ServerContext, args: Args, ref: number): boolean {
  if (ref === -1) return false
  if (ref !== 0) {
    const { streams } = ctx.values
    streams.open(ctx.db)
    if (streams.findGroup(args.buf, args.off[2]!, args.len[2]!)) return true
  }
  ctx.reply.error(`NOGROUP No such key '${inError(args, 1)}' or consumer group '${inError(args, 2)}'`)
  return false
}
