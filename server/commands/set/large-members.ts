/** Replies with the members of a very large set, in pieces. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { PIECE_BYTES, PIECE_ELEMENTS, type Producer } from '../../engine/replies/large-replies.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { openAsSeen } from './open-set.ts'

export class LargeMembers implements Producer {
  private position: number
  private readonly seenAt: number

  /** @param seenAt members that have expired at this time are left out */
  constructor(seenAt: number) {
    this.seenAt = seenAt
    this.position = 0
  }

  step({ sets }: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    openAsSeen(sets, owner, this.seenAt)
    const { element } = sets
    let p = sets.walk(this.position)
    for (let n = 0, bytes = 0; p !== -1; p = sets.walk(p)) {
      reply.bulk(element.bytes, element.off, element.len)
      this.position = p
      bytes += element.len
      if (++n === PIECE_ELEMENTS || bytes >= PIECE_BYTES) return true
    }
    return false
  }
}
