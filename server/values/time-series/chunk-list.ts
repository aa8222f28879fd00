/**
 * The chunks of a series in the order of their times: one block with their numbers. Retention removes chunks
 * at the front, which moves nothing; the gap is closed when the block is full.
 */
import type { Blocks } from '../paged/blocks.ts'
import type { Chunk } from './chunk.ts'
import { field, type Head } from './head.ts'

const LIST_BLOCK = 1

export class ChunkList {
  private readonly blocks: Blocks
  private readonly head: Head
  private readonly chunk: Chunk

  /** `chunk` is the flyweight that its methods open. */
  constructor(blocks: Blocks, head: Head, chunk: Chunk) {
    this.blocks = blocks
    this.head = head
    this.chunk = chunk
  }

  /** Adds the block, which follows the head. */
  create(): void {
    this.blocks.add(8)
  }

  get length(): number {
    return this.head.integer(field.chunks)
  }

  at(index: number): Chunk {
    return this.chunk.open(this.idAt(index))
  }

  last(): Chunk {
    return this.chunk.open(this.head.integer(field.lastChunk))
  }

  /** The index of the last chunk that does not begin after `time`, or else of the first. */
  find(time: number): number {
    let first = 0
    for (let last = this.length - 1; first < last;) {
      const middle = (first + last + 1) >> 1
      if (this.at(middle).firstTime <= time) first = middle
      else last = middle - 1
    }
    return first
  }

  /** Stores a new chunk, and puts it at `index`. */
  insert(index: number, chunk: Chunk): void {
    const { blocks, head, length } = this
    chunk.store()
    if (4 * (head.integer(field.firstPlace) + length) === blocks.size(LIST_BLOCK)) {
      this.move(0, length, -head.integer(field.firstPlace))
      head.set(field.firstPlace, 0)
      blocks.resize(LIST_BLOCK, 4 * (length + 2 + (length >> 2)))
    }
    const at = this.move(index, length, 1)
    blocks.words[at] = chunk.id
    this.setLength(length + 1)
  }

  /** Destroys the chunks from index `from` to before `to`, which are not all. */
  remove(from: number, to: number): void {
    const { head, length } = this
    for (let index = from; index < to; index++) this.at(index).destroy()
    if (from === 0) head.set(field.firstPlace, head.integer(field.firstPlace) + to)
    else this.move(to, length, from - to)
    this.setLength(length - (to - from))
  }

  private idAt(index: number): number {
    const place = this.head.integer(field.firstPlace) + index
    const w = this.blocks.read(LIST_BLOCK) >> 2
    return this.blocks.words[w + place]!
  }

  /** Moves entries by some places, and returns where the first was in `blocks.words`. */
  private move(from: number, to: number, by: number): number {
    const place = this.head.integer(field.firstPlace)
    const w = (this.blocks.edit(LIST_BLOCK) >> 2) + place
    this.blocks.words.copyWithin(w + from + by, w + from, w + to)
    return w + from
  }

  private setLength(length: number): void {
    this.head.set(field.chunks, length)
    this.head.set(field.lastChunk, this.idAt(length - 1))
  }
}
