/** Replies with the entries of a range, in pieces. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { PIECE_BYTES, PIECE_ELEMENTS, type Producer } from '../../engine/replies/large-replies.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'

export class LargeEntries implements Producer {
  private readonly from: StreamId
  private readonly to: StreamId
  private readonly reverse: boolean
  private left: number

  /** `count` entries of a range; the stream must have that many. */
  constructor(from: StreamId, to: StreamId, reverse: boolean, count: number) {
    this.from = new StreamId()
    this.to = new StreamId()
    this.from.set(from)
    this.to.set(to)
    this.reverse = reverse
    this.left = count
  }

  step({ streams }: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    streams.open(owner)
    const { cursor } = streams
    const { from, to, reverse } = this
    cursor.start(from, to, reverse)
    let bytes = 0
    for (let n = 0; n < PIECE_ELEMENTS && bytes < PIECE_BYTES; n++) {
      if (!cursor.next()) return false
      cursor.reply(reply)
      bytes += cursor.bytes
      if (--this.left === 0) return false
    }
    if (reverse) {
      to.set(cursor.id)
      to.decrement()
    } else {
      from.set(cursor.id)
      from.increment()
    }
    return true
  }
}
