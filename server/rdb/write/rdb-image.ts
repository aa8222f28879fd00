/** The image as RDB, through a writer that has written the header; the owner writes the end. */
import type { Hashes } from '../../values/hash/hash.ts'
import type { QuicklistNode } from '../../values/list/quicklist-node.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import type { Slice } from '../../values/slice.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { writeBlocks } from '../paged/write-paged.ts'
import type { StreamSink } from '../stream/stream-sink.ts'
import { type EntryHead, type Image, type ImageForm, type ImageSink, type Shape, UNTIMED } from './image.ts'
import type { RdbWriter } from './rdb-writer.ts'
import { rdbType, ValueWriter } from './write-value.ts'

/** The image form that uses `writer`. */
export function rdbForm(writer: RdbWriter): ImageForm {
  return values => new RdbImage(writer, values)
}

function keyOf({ bytes, keyAt, keyLength }: EntryHead): Uint8Array {
  return bytes.subarray(keyAt, keyAt + keyLength)
}

class RdbImage implements Image {
  private readonly writer: RdbWriter
  private readonly values: Values
  private readonly value: ValueWriter
  readonly streams: StreamSink
  /** `earliest` of the open collection. */
  private earliest: number

  constructor(writer: RdbWriter, values: Values) {
    this.writer = writer
    this.values = values
    this.value = new ValueWriter(values, writer)
    this.streams = this.value.streams
    this.earliest = UNTIMED
  }

  get bytesWritten(): number {
    return this.writer.bytesWritten
  }

  flush(): void {
    this.writer.flush()
  }

  raw(bytes: Uint8Array, off: number, len: number): void {
    this.writer.raw(bytes, off, len)
  }

  sibling(sink: ImageSink): Image {
    return new RdbImage(this.writer.sibling(sink), this.values)
  }

  resizeDb(keys: number, expires: number): void {
    this.writer.resizeDb(keys, expires)
  }

  select(db: number): void {
    this.writer.selectDb(db)
  }

  head(head: EntryHead, idleSeconds: number, freq: number): void {
    const { writer } = this
    if (head.expireAt >= 0) writer.expireMs(head.expireAt)
    if (idleSeconds >= 0) writer.idle(idleSeconds)
    if (freq >= 0) writer.freq(freq)
    writer.key(rdbType(head.meta, writer.dialect), head.bytes, head.keyAt, head.keyLength)
    if (typeOf(head.meta) === type.module) this.value.key = keyOf(head)
  }

  write(owner: ValueOwner): void {
    this.value.write(owner)
  }

  begin(owner: ValueOwner): boolean {
    return this.value.begin(owner)
  }

  step(owner: ValueOwner): boolean {
    return this.value.step(owner)
  }

  open({ earliest, parts }: Shape): void {
    this.earliest = earliest
    this.value.elements.earliest(earliest)
    this.writer.length(parts)
  }

  rest(): void {}

  close(): void {}

  alone({ earliest }: Shape): void {
    this.earliest = earliest
  }

  paged(head: EntryHead, blocks: Blocks): Iterator<void> {
    return writeBlocks(this.writer, blocks, keyOf(head))
  }

  member(member: Slice): void {
    this.value.elements.member(member)
  }

  item(item: SortedSets): void {
    this.value.elements.item(item)
  }

  field(field: Hashes): void {
    this.value.elements.field(field, this.earliest)
  }

  node(node: QuicklistNode): void {
    this.value.elements.node(node)
  }
}
