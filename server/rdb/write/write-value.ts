/**
 * Writes the value of a record in RDB format, in the dialect of the writer (`dialect.ts`), through the
 * descriptor of its type. The caller writes the type byte, `rdbType`, before the key. A long string can be
 * written in pieces if it does not change meanwhile: `begin`, then `step` until it returns false. In between,
 * other values need another writer.
 *
 * Strings have calls of their own, which V8 inlines however many other types the data has.
 */

import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { NO_KEY } from '../../values/paged/paged-type.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { Dialect } from '../dialect.ts'
import { StreamWriter } from '../stream/write-stream.ts'
import { storedType } from '../types/all.ts'
import { storedString } from '../types/string.ts'
import type { RdbOutput } from './outputs.ts'
import type { RdbWriter } from './rdb-writer.ts'

/** Size of a piece in bytes. */
const PIECE_BYTES = 64 * 1024
/** A scratch buffer of this size is kept: it holds the listpack of a list's largest ordinary node. */
const SCRATCH_KEPT = 64 * 1024 + 64

/** The type byte for a value. */
export function rdbType(meta: number, dialect: Dialect): number {
  if (typeOf(meta) === type.string) return storedString.rdbType(meta, dialect)
  return storedType(meta).rdbType(meta, dialect)
}

/** Writes one value at a time. */
export class ValueWriter implements RdbOutput {
  readonly writer: RdbWriter
  readonly values: Values
  readonly streams: StreamWriter
  key: Uint8Array = NO_KEY
  private buffer: Uint8Array
  /** How many bytes of the current string have been written. */
  private position: number

  constructor(values: Values, writer: RdbWriter) {
    this.writer = writer
    this.values = values
    this.streams = new StreamWriter(writer)
    this.buffer = new Uint8Array(0)
    this.position = 0
  }

  /** Writes the whole value of the record that `owner` has loaded. */
  write(owner: ValueOwner): void {
    let more = this.begin(owner)
    while (more) more = this.step(owner)
  }

  /** Writes the value; for a long string only what precedes its bytes, and then returns true. */
  begin(owner: ValueOwner): boolean {
    const { meta } = owner.records
    this.position = 0
    if (typeOf(meta) === type.string) return storedString.writeRdb(this, owner)
    return storedType(meta).writeRdb(this, owner)
  }

  /** Writes the next piece of a long string, which must not have changed; true when there is more. */
  step({ records }: ValueOwner): boolean {
    const { position } = this
    const size = Math.min(records.valueLength - position, PIECE_BYTES)
    this.writer.raw(records.valueBytes, records.valueAt + position, size)
    this.position = position + size
    return this.position < records.valueLength
  }

  scratch(size: number): Uint8Array {
    if (this.buffer.length < size || this.buffer.length > SCRATCH_KEPT)
      this.buffer = viewedBuffer(Math.max(size, SCRATCH_KEPT))
    return this.buffer
  }
}
