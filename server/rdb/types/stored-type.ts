/**
 * The descriptor of a type: how its values are stored in RDB and as commands. Each type has a file in this
 * folder, and `all.ts` lists them.
 *
 * What only the main thread does is an object of its own in the type's file, so that the bundle of the worker
 * thread does not contain it. Constants that readers and walks create are marked as pure for the same reason.
 */
import type { ValueOwner } from '../../values/value-owner.ts'
import type { ValueType } from '../../values/value-type.ts'
import type { Values } from '../../values/values.ts'
import type { Dialect, Features } from '../dialect.ts'
import type { Codecs, RdbEntry } from '../read/rdb-codec.ts'
import type { Reading } from '../read/value-reading.ts'
import type { EntryHead, Shape } from '../write/image.ts'
import type { CommandOutput, RdbOutput } from '../write/outputs.ts'
import type { ValueWalk, WalkTools } from '../write/walk-tools.ts'

/** `owner` has loaded the value's record. Descriptors have all properties in this order: one hidden class. */
export interface StoredType {
  /** The type in memory: name, encoding, digest, size, copying, compacting, freeing. */
  readonly value: ValueType
  /** What the value needs of a dialect. */
  features(values: Values, owner: ValueOwner): Features
  /** The type byte in RDB for a record with this word 0. */
  rdbType(meta: number, dialect: Dialect): number
  /**
   * Writes the value in RDB; or only what precedes the bytes in its record, and then returns true: the caller
   * writes those in pieces.
   */
  writeRdb(out: RdbOutput, owner: ValueOwner): boolean
  /** Writes the commands that create the value, without its expiry. Returns true like `writeRdb`. */
  writeCommands(out: CommandOutput, owner: ValueOwner, head: EntryHead): boolean
  /** Null unless a snapshot writes large values part by part. */
  readonly parts: StoredParts | null
}

/**
 * A part of a large value is a node of a list or stream, or else an element. `values` read it, perhaps from a
 * copy.
 */
export interface StoredParts {
  /** Writes what precedes the number of parts in RDB. */
  beginRdb?(out: RdbOutput, shape: Shape): void
  writeRdb(out: RdbOutput, values: Values, ref: number, shape: Shape): void
  writeCommands(out: CommandOutput, values: Values, ref: number): void
  /** Describes the value that consists of these parts. Without this, each part is one element. */
  shapeOf?(values: Values, head: EntryHead, refs: Int32Array): Shape
}

export interface OnMainThread {
  /** The readers of all forms that any version of RDB has. They call `onValue` for each complete value. */
  codecs(reading: Reading, onValue: (entry: RdbEntry) => void): Codecs
  /**
   * Begins a snapshot's walk over a LARGE value, in its current state; `head` must not change. Null for a
   * type that is never LARGE.
   */
  readonly walk: ((tools: WalkTools, owner: ValueOwner, head: EntryHead) => ValueWalk) | null
}
