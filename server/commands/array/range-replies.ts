/** The replies that list a range of an array. A large one is made in pieces. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import { PIECE_BYTES, PIECE_ELEMENTS, type Producer } from '../../engine/replies/large-replies.ts'
import type { Position } from '../../values/array/position.ts'
import type { Span } from '../../values/array/ring.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { replyElement, replyPosition } from './open-array.ts'

/** Limits replies that may consist of nulls. */
export const POSITIONS_MAX = 1_000_000
export const TOO_MANY_POSITIONS: string = `ERR range exceeds maximum of ${POSITIONS_MAX} items`

/** Replies with a list of `count` items, which the producer makes from the open array. */
export function replyList(ctx: ServerContext, count: number, producer: Producer): void {
  const { values, db, reply } = ctx
  reply.array(count)
  if (ctx.mayReplyInPieces(count, values.arrays.count)) ctx.replyInPieces(producer)
  else while (producer.step(values, db, reply));
}

/** Each position of some spans, with a null for a gap. */
export class AllPositions implements Producer {
  /** Those still to come, the next one last. */
  private readonly spans: Span[]
  private readonly direction: number
  private position!: Position
  private left = 0

  /** Takes the spans over. With the direction -1 the list is reversed. */
  constructor(spans: Span[], direction: 1 | -1) {
    this.spans = direction > 0 ? spans.reverse() : spans
    this.direction = direction
  }

  step(values: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    const { direction, spans } = this
    if (this.left === 0) {
      const { first, count } = spans.pop()!
      this.position = direction > 0 ? first : first.add(count - 1)
      this.left = count
    }
    const { position, left } = this
    const cursor = values.arrays
      .open(owner)
      .cursor.open(position, position.clone().add(direction * (left - 1)))
    let hasElement = cursor.next()
    let done = 0
    for (let bytes = 0; done < left && done < PIECE_ELEMENTS && bytes < PIECE_BYTES; done++) {
      if (hasElement && cursor.position.minus(position) === 0) {
        const text = cursor.text()
        reply.bulk(text.bytes, text.off, text.len)
        bytes += text.len
        hasElement = cursor.next()
      } else reply.null()
      position.add(direction)
    }
    this.left -= done
    return this.left > 0 || spans.length > 0
  }
}

/** The first `count` elements from one index towards another, each with its index. */
export class IndexedElements implements Producer {
  private readonly from: Position
  private readonly to: Position
  private left: number

  /** Takes the positions over. */
  constructor(from: Position, to: Position, count: number) {
    this.from = from
    this.to = to
    this.left = count
  }

  step(values: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    const cursor = values.arrays.open(owner).cursor.open(this.from, this.to)
    const most = Math.min(this.left, PIECE_ELEMENTS)
    let done = 0
    for (let bytes = 0; done < most && bytes < PIECE_BYTES && cursor.next(); done++) {
      const text = cursor.text()
      reply.array(2)
      replyPosition(reply, cursor.position)
      replyElement(reply, text)
      bytes += text.len
    }
    this.from.set(cursor.position).add(cursor.step)
    this.left -= done
    return this.left > 0
  }
}
