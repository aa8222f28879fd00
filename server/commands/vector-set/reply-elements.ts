/** Replies with the elements of a vector set; long ones are made in pieces. */
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import type { ServerContext } from '../../engine/context.ts'
import { PIECE_BYTES, PIECE_ELEMENTS, type Producer } from '../../engine/replies/large-replies.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { VectorSet } from '../../values/vector-set/vector-set.ts'

/** Returns the length of the name. */
export function replyName(reply: ReplyWriter, { elements }: VectorSet, element: number): number {
  const length = elements.nameLength(element)
  const at = elements.nameAt(element)
  reply.bulk(elements.bytes, at, length)
  return length
}

/** Returns the length of the attributes. */
export function replyAttributes(reply: ReplyWriter, { elements }: VectorSet, element: number): number {
  const length = elements.attributesLength(element)
  const at = elements.attributesAt(element)
  if (length === 0) reply.null()
  else reply.bulk(elements.bytes, at, length)
  return length
}

/** Writes an item, and returns about how many bytes it has. */
type WriteItem<Item> = (reply: ReplyWriter, set: VectorSet, item: Item) => number

/** The items of a reply whose header is written. */
export class Items<Item> implements Producer {
  private readonly items: readonly Item[]
  private readonly write: WriteItem<Item>
  private next = 0

  constructor(items: readonly Item[], write: WriteItem<Item>) {
    this.items = items
    this.write = write
  }

  step({ vectorSets }: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    const set = vectorSets.open(owner)
    const end = Math.min(this.items.length, this.next + PIECE_ELEMENTS)
    for (let bytes = 0; this.next < end && bytes < PIECE_BYTES;)
      bytes += this.write(reply, set, this.items[this.next++]!)
    return this.next < this.items.length
  }
}

/** Makes the first piece of a reply now, and the others later if the set is large and the client can wait. */
export function produce(ctx: ServerContext, { size }: VectorSet, producer: Producer): void {
  const { values, db, reply } = ctx
  if (!producer.step(values, db, reply)) return
  if (ctx.mayReplyInPieces(size)) ctx.replyInPieces(producer)
  else while (producer.step(values, db, reply));
}

export function replyNames(ctx: ServerContext, set: VectorSet, elements: readonly number[]): void {
  ctx.reply.array(elements.length)
  produce(ctx, set, new Items(elements, replyName))
}
