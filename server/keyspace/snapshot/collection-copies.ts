/**
 * Copies of large collections, made together with the buckets that lead to them: the snapshot's thread reads
 * collections this way while the main thread may be changing them. Each is copied element by element
 * (`Collection.copyBlocks`) and written from the copies once the claim of its bucket has proved them
 * consistent.
 */
import type { Arena } from '../../memory/arena.ts'
import { BlockCopies } from '../../memory/block-copies.ts'
import { type EntryHead, type Image, type Shape, UNTIMED } from '../../rdb/write/image.ts'
import { partWriter } from '../../rdb/write/write-part.ts'
import { defaultLimits } from '../../values/limits.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import { collectionType } from '../../values/types.ts'
import { readRoot } from '../../values/value-owner.ts'
import { Values } from '../../values/values.ts'
import { isTimedHash, type Records } from '../records.ts'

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
    if (!collectionType(typeOf(meta)).copyBlocks(blocks, readRoot(valueBytes, valueAt))) return -1
    blocks.refs[at] = blocks.count - at - 1
    return at
  }

  /** Discards all copies and copies parts of a collection instead; false when they cannot be copied. */
  take(meta: number, refs: Int32Array): boolean {
    const { blocks } = this
    blocks.clear()
    const { copyPart } = collectionType(typeOf(meta))
    return refs.every(ref => copyPart(blocks, ref))
  }

  /** Writes what `take` copied; `shape` describes the collection that the parts belong to. */
  writeTaken(image: Image, shape: Shape): void {
    const { blocks, values } = this
    const write = partWriter(typeOf(shape.head.meta))
    image.alone(shape)
    for (let i = 0; i < blocks.count; i++) write(values, image, blocks.refs[i]!)
  }

  /** Writes the value at index `at`; its entry's head has been written. */
  write(image: Image, head: EntryHead, at: number): void {
    const { blocks, values } = this
    const write = partWriter(typeOf(head.meta))
    const shape = this.shapeOf(head, at)
    image.open(shape)
    image.rest(shape, shape.elements)
    for (let i = at + 1; i <= at + shape.parts; i++) write(values, image, blocks.refs[i]!)
    image.close(shape)
  }

  private shapeOf(head: EntryHead, at: number): Shape {
    const { blocks, values } = this
    const parts = blocks.refs[at]!
    const isList = typeOf(head.meta) === type.list
    const isTimed = isTimedHash(head.meta)
    let elements = isList ? 0 : parts
    let earliest = Infinity
    for (let i = at + 1; i <= at + parts && (isList || isTimed); i++) {
      const ref = blocks.refs[i]!
      if (isList) {
        values.lists.quicklist.node.skim(ref)
        elements += values.lists.quicklist.node.count
      } else {
        values.hashes.visit(ref)
        if (values.hashes.expiry !== 0) earliest = Math.min(earliest, values.hashes.expiry)
      }
    }
    if (earliest === Infinity) earliest = 0
    return { head, parts, elements, earliest: isTimed ? earliest : UNTIMED }
  }
}
