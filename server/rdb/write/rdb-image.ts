/** The image as RDB, through a writer that has written the header; the owner writes the end. */

import type { Blocks } from '../../values/paged/blocks.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { writeBlocks } from '../paged/write-paged.ts'
import { OPCODE_KEY_NOEVICT } from '../rdb-format.ts'
import { GRAPH_FIELD } from '../search/graph-field.ts'
import type { StreamSink } from '../stream/stream-sink.ts'
import { storedType } from '../types/all.ts'
import type { EntryHead, Image, ImageForm, ImageSink, Shape } from './image.ts'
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

  constructor(writer: RdbWriter, values: Values) {
    this.writer = writer
    this.values = values
    this.value = new ValueWriter(values, writer)
    this.streams = this.value.streams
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
    if (head.isBlessed && writer.dialect.hasLaterForms) writer.byte(OPCODE_KEY_NOEVICT)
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

  open(shape: Shape): void {
    storedType(shape.head.meta).parts!.beginRdb?.(this.value, shape)
    this.writer.length(shape.parts)
  }

  rest(): void {}

  close(): void {}

  alone(): void {}

  part(shape: Shape, values: Values, ref: number): void {
    storedType(shape.head.meta).parts!.writeRdb(this.value, values, ref, shape)
  }

  graph(piece: Uint8Array): void {
    this.writer.beginAux(GRAPH_FIELD)
    this.writer.length(piece.length)
    this.writer.raw(piece, 0, piece.length)
  }

  paged(head: EntryHead, blocks: Blocks): Iterator<void> {
    return writeBlocks(this.writer, blocks, keyOf(head))
  }
}
