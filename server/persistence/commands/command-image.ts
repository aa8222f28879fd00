/**
 * The data as the commands that recreate it: the base of an append only file without `aof-use-rdb-preamble`.
 * An entry is one command, or one for each 64 of its elements, then PEXPIREAT if the key expires. Fields that
 * expire have commands of their own, as in Redis 7.4. Idle times and frequencies of use have no command and
 * are omitted. A paged value is one RESTORE.
 */

import { dumpBlocks, dumpValue } from '../../rdb/dump-payload.ts'
import { writeStreamParts } from '../../rdb/stream/stream-parts.ts'
import {
  type EntryHead,
  type Image,
  type ImageForm,
  type ImageSink,
  type Shape,
  UNTIMED,
} from '../../rdb/write/image.ts'
import type { Hashes } from '../../values/hash/hash.ts'
import type { QuicklistNode } from '../../values/list/quicklist-node.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import type { Slice } from '../../values/slice.ts'
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import { VARIANT, type ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { CommandWriter } from './command-writer.ts'
import { ElementCommands } from './element-commands.ts'
import { StreamCommands } from './stream-commands.ts'

/** Size in bytes of a piece of a string. */
const PIECE_BYTES = 64 * 1024
/** Strings of at least this many bytes are written in pieces. */
const LONG_STRING = 256 * 1024

/** The image form that uses `writer`. */
export function commandForm(writer: CommandWriter): ImageForm {
  return values => new CommandImage(writer, values)
}

class CommandImage implements Image {
  private readonly writer: CommandWriter
  private readonly values: Values
  private readonly elements: ElementCommands
  readonly streams: StreamCommands
  /** The entry whose value comes next. */
  private current: EntryHead | null
  /** The database whose SELECT must be written first; -1 for none. */
  private selecting: number
  /** How many bytes of the current long string have been written. */
  private position: number

  constructor(writer: CommandWriter, values: Values) {
    this.writer = writer
    this.values = values
    this.elements = new ElementCommands(writer)
    this.streams = new StreamCommands(writer, values.streams)
    this.current = null
    this.selecting = -1
    this.position = 0
  }

  get bytesWritten(): number {
    return this.writer.bytesWritten
  }

  flush(): void {
    this.selectNow()
    this.writer.flush()
  }

  raw(bytes: Uint8Array, off: number, len: number): void {
    this.selectNow()
    this.writer.raw(bytes, off, len)
  }

  sibling(sink: ImageSink): Image {
    return new CommandImage(this.writer.sibling(sink), this.values)
  }

  resizeDb(): void {}

  select(db: number): void {
    this.selecting = db
  }

  head(head: EntryHead): void {
    this.selectNow()
    this.current = head
  }

  private selectNow(): void {
    if (this.selecting < 0) return
    this.writer.request(2, 'SELECT')
    this.writer.integer(this.selecting)
    this.selecting = -1
  }

  write(owner: ValueOwner): void {
    let more = this.begin(owner)
    while (more) more = this.step(owner)
  }

  begin(owner: ValueOwner): boolean {
    const head = this.current!
    if (this.beginValue(owner, head)) return true
    this.expiry(head)
    return false
  }

  /** Writes the value's commands; for a long string only what precedes its bytes, and then returns true. */
  private beginValue(owner: ValueOwner, head: EntryHead): boolean {
    switch (typeOf(head.meta)) {
      case type.list:
        return this.list(owner, head)
      case type.set:
        return this.set(owner, head)
      case type.zset:
        return this.sortedSet(owner, head)
      case type.hash:
        return this.hash(owner, head)
      case type.module:
      case type.array:
        return this.restore(owner, head)
      case type.stream:
        return this.stream(owner, head)
      case type.string:
        return this.string(owner, head)
    }
  }

  private string({ records }: ValueOwner, head: EntryHead): boolean {
    const { writer } = this
    const { valueBytes, valueAt, valueLength } = records
    writer.request(3, 'SET')
    writer.bytes(head.bytes, head.keyAt, head.keyLength)
    writer.begin(valueLength)
    this.position = 0
    if (valueLength >= LONG_STRING) return true
    writer.raw(valueBytes, valueAt, valueLength)
    writer.end()
    return false
  }

  step({ records }: ValueOwner): boolean {
    const { current, position, writer } = this
    const size = Math.min(records.valueLength - position, PIECE_BYTES)
    writer.raw(records.valueBytes, records.valueAt + position, size)
    this.position = position + size
    if (this.position < records.valueLength) return true
    writer.end()
    this.expiry(current!)
    return false
  }

  private list(owner: ValueOwner, head: EntryHead): boolean {
    const { lists } = this.values
    lists.open(owner)
    this.elements.begin(head, lists.length())
    lists.seekEnd(true)
    do {
      lists.read()
      this.elements.listElement(lists.element)
    } while (lists.next())
    return false
  }

  private set(owner: ValueOwner, head: EntryHead): boolean {
    const { sets } = this.values
    sets.open(owner)
    this.elements.begin(head, sets.length())
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) this.elements.member(sets.element)
    return false
  }

  private sortedSet(owner: ValueOwner, head: EntryHead): boolean {
    const { zsets } = this.values
    zsets.open(owner)
    this.elements.begin(head, zsets.length())
    for (let p = zsets.walk(0); p >= 0; p = zsets.walk(p)) this.elements.item(zsets)
    return false
  }

  private hash(owner: ValueOwner, head: EntryHead): boolean {
    const { hashes } = this.values
    hashes.open(owner)
    if ((head.meta & VARIANT) === 0) this.elements.begin(head, hashes.length())
    else this.elements.alone(head)
    for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) this.elements.field(hashes)
    return false
  }

  private restore(owner: ValueOwner, head: EntryHead): boolean {
    const payload = dumpValue(this.values, owner, false)
    this.beginRestore(head, payload.length)
    this.writer.raw(payload, 0, payload.length)
    this.writer.end()
    return false
  }

  /** The payload is made twice, because its length precedes it. */
  *paged(head: EntryHead, blocks: Blocks): Iterator<void> {
    let total = 0
    yield* dumpBlocks(head.meta, blocks, (_chunk, length) => (total += length))
    this.beginRestore(head, total)
    yield* dumpBlocks(head.meta, blocks, (chunk, length) => this.writer.raw(chunk, 0, length))
    this.writer.end()
    this.expiry(head)
  }

  private beginRestore({ bytes, keyAt, keyLength }: EntryHead, payloadLength: number): void {
    const { writer } = this
    writer.request(4, 'RESTORE')
    writer.bytes(bytes, keyAt, keyLength)
    writer.integer(0)
    writer.begin(payloadLength)
  }

  private stream(owner: ValueOwner, head: EntryHead): boolean {
    const { streams } = this.values
    streams.open(owner)
    this.streams.head = head
    writeStreamParts(streams, this.streams)
    return false
  }

  private expiry({ expireAt, bytes, keyAt, keyLength }: EntryHead): void {
    if (expireAt < 0) return
    this.writer.request(3, 'PEXPIREAT')
    this.writer.bytes(bytes, keyAt, keyLength)
    this.writer.integer(expireAt)
  }

  open({ head }: Shape): void {
    this.streams.head = head
  }

  rest(shape: Shape, left: number): void {
    if (shape.earliest === UNTIMED) this.elements.begin(shape.head, left)
    else this.elements.alone(shape.head)
  }

  close({ head }: Shape): void {
    this.expiry(head)
  }

  alone({ head }: Shape): void {
    this.elements.alone(head)
  }

  member(member: Slice): void {
    this.elements.member(member)
  }

  item(item: SortedSets): void {
    this.elements.item(item)
  }

  field(field: Hashes): void {
    this.elements.field(field)
  }

  node(node: QuicklistNode): void {
    this.elements.node(node)
  }
}
