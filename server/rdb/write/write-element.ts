/** Writes single elements of collections in RDB format, for DUMP and for walks over big values. */
import type { Hashes } from '../../values/hash/hash.ts'
import type { QuicklistNode } from '../../values/list/quicklist-node.ts'
import type { Slice } from '../../values/slice.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { NODE_PACKED } from '../rdb-format.ts'
import { UNTIMED } from './image.ts'
import type { RdbWriter } from './rdb-writer.ts'

/** The listpack of a node is assembled in a buffer of this size, which is kept. */
const NODE_KEPT = 64 * 1024 + 64

export class ElementWriter {
  readonly writer: RdbWriter
  private listpack: Uint8Array

  constructor(writer: RdbWriter) {
    this.writer = writer
    this.listpack = new Uint8Array(0)
  }

  member({ bytes, off, len }: Slice): void {
    this.writer.string(bytes, off, len)
  }

  /** Writes the current item. */
  item({ element, score }: SortedSets): void {
    this.writer.string(element.bytes, element.off, element.len)
    this.writer.binaryDouble(score)
  }

  /** Writes what precedes a hash in Redis's form: when its first field expires. */
  earliest(earliest: number): void {
    if (earliest !== UNTIMED && this.writer.dialect.fieldTimes === 'redis') this.writer.int64LE(earliest)
  }

  /**
   * Writes the current field. In Redis's form its time comes first and is relative to `earliest`, 0 for none;
   * in Valkey's it comes last, -1 for none.
   */
  field({ element, value, expiry }: Hashes, earliest: number): void {
    const { writer } = this
    const times = writer.dialect.fieldTimes
    const timed = earliest !== UNTIMED
    if (timed && times === 'redis') writer.length(expiry === 0 ? 0 : expiry - earliest + 1)
    writer.string(element.bytes, element.off, element.len)
    writer.string(value.bytes, value.off, value.len)
    if (timed && times === 'valkey') writer.int64LE(expiry === 0 ? -1 : expiry)
  }

  /** Writes the current node as the listpack it represents; a compressed node is copied as it is. */
  node(node: QuicklistNode): void {
    const { writer } = this
    const { size, packedLength } = node
    writer.length(NODE_PACKED)
    if (packedLength > 0) {
      node.exposeBody()
      writer.packedString(node.bytes, node.base, packedLength, size)
      return
    }
    node.load(node.ref)
    if (this.listpack.length < size || this.listpack.length > NODE_KEPT)
      this.listpack = new Uint8Array(Math.max(size, NODE_KEPT))
    node.writeListpack(this.listpack, 0)
    writer.string(this.listpack, 0, size)
  }
}
