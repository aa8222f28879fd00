/** The names of a hash template (hash-templates.ts), in one buffer: a payload may have millions of them. */
import type { Slice } from '../../values/slice.ts'
import { ByteSlice, type RdbCursor } from './rdb-cursor.ts'

const LENGTH_BYTES = 4
const BYTES_MAX = 2 ** 30

const name = /* @__PURE__ */ new ByteSlice()

export class FieldNames {
  readonly count: number
  /** The position after the last name; the first is at 0. */
  end = 0
  private added = 0
  private bytes: Buffer = Buffer.allocUnsafe(64)

  constructor(cursor: RdbCursor, count: number) {
    if (count === 0) cursor.fail('a hash template without fields')
    this.count = count
  }

  /** Reads the names that are still missing. */
  advance(cursor: RdbCursor): boolean {
    while (this.added < this.count) {
      cursor.string(name)
      this.add(cursor, name)
      cursor.commit()
    }
    return true
  }

  add(cursor: RdbCursor, { bytes, off, len }: ByteSlice | Slice): void {
    const end = this.end + LENGTH_BYTES + len
    if (end > BYTES_MAX) cursor.fail('the names of a hash template take more than 1 GiB')
    if (end > this.bytes.length) {
      cursor.allowance?.demand(end)
      this.bytes = Buffer.concat([this.bytes], Math.max(end, 2 * this.bytes.length))
    }
    this.bytes.set(bytes.subarray(off, off + len), this.bytes.writeUInt32LE(len, this.end))
    this.end = end
    this.added++
  }

  /** Points `into` to the name at a position; returns that of the next. */
  read(at: number, into: Slice): number {
    into.set(this.bytes, at + LENGTH_BYTES, this.bytes.readUInt32LE(at))
    return into.off + into.len
  }
}
