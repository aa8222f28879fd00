/** The names of active channels that match a glob: the reply to PUBSUB CHANNELS and SHARDCHANNELS. */
import { visibleChannels } from '../../acl/reach.ts'
import { nameMatcher } from '../../bytes/name-matcher.ts'
import { latin1 } from '../../bytes/text.ts'
import type { CommandContext } from '../../command/context.ts'

/** `pattern` null: all that the user may use. */
export function replyChannels(
  ctx: CommandContext,
  names: Iterable<string>,
  pattern: Uint8Array | null,
): void {
  const { reply } = ctx
  const isVisible = visibleChannels(ctx)
  const found: string[] = []
  const matches = pattern === null ? null : nameMatcher(latin1(pattern), false)
  for (const name of names) if (matches?.(name) !== false && isVisible?.(name) !== false) found.push(name)
  reply.array(found.length)
  for (const name of found) reply.bulkText(name)
}
