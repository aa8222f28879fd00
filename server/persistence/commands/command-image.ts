/**
 * The data as the commands that recreate it: the base of an append only file without `aof-use-rdb-preamble`.
 * An entry is one command, or one for each 64 of its elements, then PEXPIREAT if the key expires. Fields that
 * expire have commands of their own, as in Redis 7.4. Idle times and frequencies of use have no command: a
 * file omits them, and a migration has `use-notes.ts`. Paged values are in `paged-commands.ts`.
 */

import { dumpValue } from '../../rdb/dump-payload.ts'
import { storedType } from '../../rdb/types/all.ts'
import { storedString } from '../../rdb/types/string.ts'
import {
  type EntryHead,
  type Image,
  type ImageForm,
  type ImageSink,
  type Shape,
  UNTIMED,
} from '../../rdb/write/image.ts'
import type { CommandOutput } from '../../rdb/write/outputs.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { CommandWriter } from './command-writer.ts'
import { ElementCommands } from './element-commands.ts'
import { restoreBlocks, restorePayload } from './paged-commands.ts'
import { StreamCommands } from './stream-commands.ts'
import { writeNote } from './use-notes.ts'

/** Size in bytes of a piece of a string. */
const PIECE_BYTES = 64 * 1024

/** The image form that uses `writer`. */
export function commandForm(writer: CommandWriter, hasNotes = false): ImageForm {
  return values => new CommandImage(writer, values, hasNotes)
}

class CommandImage implements Image, CommandOutput {
  readonly writer: CommandWriter
  readonly values: Values
  readonly elements: ElementCommands
  readonly streams: StreamCommands
  /** The entry whose value comes next. */
  private current: EntryHead | null
  /** Its idle time and frequency of use, for its note. */
  private idle = -1
  private freq = -1
  private readonly hasNotes: boolean
  /** The database whose SELECT must be written first; -1 for none. */
  private selecting: number
  /** How many bytes of the current long string have been written. */
  private position: number

  constructor(writer: CommandWriter, values: Values, hasNotes: boolean) {
    this.hasNotes = hasNotes
    this.writer = writer
    this.values = values
    this.elements = new ElementCommands(writer)
    this.streams = new StreamCommands(writer, values.streams, hasNotes)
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
    return new CommandImage(this.writer.sibling(sink), this.values, this.hasNotes)
  }

  resizeDb(): void {}

  select(db: number): void {
    this.selecting = db
  }

  head(head: EntryHead, idle: number, freq: number): void {
    this.selectNow()
    this.idle = idle
    this.freq = freq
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
    this.finish(head)
    return false
  }

  /** Writes the value's commands; for a long string only what precedes its bytes, and then returns true. */
  private beginValue(owner: ValueOwner, head: EntryHead): boolean {
    this.position = 0
    // A call of its own, which V8 inlines however many other types the data has.
    if (typeOf(head.meta) === type.string) return storedString.writeCommands(this, owner, head)
    return storedType(head.meta).writeCommands(this, owner, head)
  }

  step({ records }: ValueOwner): boolean {
    const { current, position, writer } = this
    const size = Math.min(records.valueLength - position, PIECE_BYTES)
    writer.raw(records.valueBytes, records.valueAt + position, size)
    this.position = position + size
    if (this.position < records.valueLength) return true
    writer.end()
    this.finish(current!)
    return false
  }

  restore(owner: ValueOwner, head: EntryHead): boolean {
    restorePayload(this.writer, head, dumpValue(this.values, owner, false))
    return false
  }

  *paged(head: EntryHead, blocks: Blocks): Iterator<void> {
    yield* restoreBlocks(this.writer, head, blocks)
    this.finish(head)
  }

  /** Writes what follows the value of an entry. */
  private finish(head: EntryHead): void {
    const { writer } = this
    if (head.expireAt >= 0) {
      writer.request(3, 'PEXPIREAT')
      writer.bytes(head.bytes, head.keyAt, head.keyLength)
      writer.integer(head.expireAt)
    }
    if (head.isBlessed) {
      writer.request(4, 'BLESS')
      writer.text('SET')
      writer.bytes(head.bytes, head.keyAt, head.keyLength)
      writer.text('NO-EVICT')
    }
    if (this.hasNotes) writeNote(writer, 'USED', head, [], this.idle, this.freq)
  }

  open({ head }: Shape): void {
    this.streams.head = head
  }

  rest(shape: Shape, left: number): void {
    if (shape.earliest === UNTIMED) this.elements.begin(shape.head, left)
    else this.elements.alone(shape.head)
  }

  close({ head }: Shape): void {
    this.finish(head)
  }

  alone({ head }: Shape): void {
    this.elements.alone(head)
  }

  part({ head }: Shape, values: Values, ref: number): void {
    storedType(head.meta).parts!.writeCommands(this, values, ref)
  }
}
