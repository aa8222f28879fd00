/** Replies with a range of a very long list, in pieces. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { PIECE_BYTES, PIECE_ELEMENTS, type Producer } from '../../engine/replies/large-replies.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'

export class LargeElements implements Producer {
  private position: number
  private left: number

  /** `count` elements from a position on; the list must have that many. */
  constructor(position: number, count: number) {
    this.position = position
    this.left = count
  }

  step({ lists }: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    lists.open(owner)
    const { element } = lists
    for (let n = 0, bytes = 0; n < PIECE_ELEMENTS && bytes < PIECE_BYTES; n++) {
      this.position = lists.walk(this.position)
      reply.bulk(element.bytes, element.off, element.len)
      bytes += element.len
      if (--this.left === 0) return false
    }
    return true
  }
}
