/** The names of active channels that match a glob: the reply to PUBSUB CHANNELS and SHARDCHANNELS. */
import { nameMatcher } from '../../bytes/name-matcher.ts'
import { latin1 } from '../../bytes/text.ts'
import type { ReplyWriter } from '../../resp/reply-writer.ts'

/** `pattern` null: all of them. */
export function replyChannels(reply: ReplyWriter, names: Iterable<string>, pattern: Uint8Array | null): void {
  const found: string[] = []
  const matches = pattern === null ? null : nameMatcher(latin1(pattern), false)
  for (const name of names) if (matches === null || matches(name)) found.push(name)
  reply.array(found.length)
  for (const name of found) reply.bulkText(name)
}
