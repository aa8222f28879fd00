/** Replies with members of a set as bulk strings, without copying them first. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { Sets } from '../../values/set/set.ts'

/** Replies with all members; the caller writes the array header. */
export function replyMembers(reply: ReplyWriter, sets: Sets): void {
  for (let p = sets.walk(0); p !== -1; p = sets.walk(p)) replyMember(reply, sets)
}

/** Replies with an array of the members at these places. */
export function replyMembersAt(reply: ReplyWriter, sets: Sets, places: readonly number[]): void {
  reply.set(places.length)
  for (const place of places) {
    sets.show(place)
    replyMember(reply, sets)
  }
}

/** Replies with the current member. */
export function replyMember(reply: ReplyWriter, sets: Sets): void {
  const { element } = sets
  reply.bulk(element.bytes, element.off, element.len)
}
