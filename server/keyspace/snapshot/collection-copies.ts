/**
 * Copies of large collections, made together with the buckets that lead to them: the snapshot's thread reads
 * collections this way while the main thread may be changing them. Each is copied element by element
 * (`Collection.copyBlocks`) and written from the copies once the claim of its bucket has proved them
 * consistent.
 */

import type { Arena } from '../../memory/arena.ts'
import { BlockCopies } from '../../memory/block-copies.ts'
import { collectionType, storedType } from '../../rdb/types/all.ts'
import { type EntryHead, type Image, type Shape, shapeOfElements } from '../../rdb/write/image.ts'
import { defaultLimits } from '../../values/limits.ts'
import { layoutOf } from '../../values/type-numbers.ts'
import { readRoot } from '../../values/value-owner.ts'
import { Values } from '../../values/values.ts'
import type { Records } from '../records.ts'

export class CollectionCopies {
  /** Flyweights that read the copies. */
  readonly values: Values
  private readonly blocks: BlockCopies

  constructor(source: Arena, goesOn: () => boolean) {
    this.blocks = new BlockCopies(source, goesOn)
    this.values = new Values(this.blocks.arena, defaultLimits)
  }

  get used(): number {
    return this.blocks.used
  }

  clear(): void {
    this.blocks.clear()
  }

  free(): void {
    this.blocks.free()
  }

  /** Copies the LARGE value of the loaded record; returns its index here, or -1 when it cannot be copied. */
  add({ meta, valueBytes, valueAt }: Records): number {
    const { blocks } = this
    const at = blocks.count
    // Reserves an entry for the number of parts, which is not known yet.
    blocks.list(0)
    if (!collectionType(layoutOf(meta)).copyBlocks(blocks, readRoot(valueBytes, valueAt))) return -1
    blocks.refs[at] = blocks.count - at - 1
    return at
  }

  /** Discards all copies and copies parts of a collection instead; false when they cannot be copied. */
  take(meta: number, refs: Int32Array): boolean {
    const { blocks } = this
    blocks.clear()
    const { copyPart } = collectionType(layoutOf(meta))
    return refs.every(ref => copyPart(blocks, ref))
  }

  /** Writes what `take` copied; `shape` describes the collection that the parts belong to. */
  writeTaken(image: Image, shape: Shape): void {
    const { blocks, values } = this
    image.alone(shape)
    for (let i = 0; i < blocks.count; i++) image.part(shape, values, blocks.refs[i]!)
  }

  /** Writes the value at index `place`; its entry's head has been written. */
  write(image: Image, head: EntryHead, place: number): void {
    const { blocks, values } = this
    const refs = blocks.refs.subarray(place + 1, place + 1 + blocks.refs[place]!)
    const shape =
      storedType(head.meta).parts!.shapeOf?.(values, head, refs) ?? shapeOfElements(head, refs.length)
    image.open(shape)
    image.rest(shape, shape.elements)
    for (let i = 0; i < refs.length; i++) image.part(shape, values, refs[i]!)
    image.close(shape)
  }
}
