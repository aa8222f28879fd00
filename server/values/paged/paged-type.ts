/**
 * The descriptor of a type whose values are `Blocks`. Its `save` and `load` are all that RDB, DUMP,
 * snapshots, append only files, slot migration and DEBUG DIGEST need of it.
 */
import type { Slice } from '../slice.ts'
import type { TypeNumber } from '../type-numbers.ts'
import type { ValueOwner } from '../value-owner.ts'
import type { Values } from '../values.ts'
import type { Blocks } from './blocks.ts'
import type { Kind } from './kinds.ts'

export const NO_KEY: Uint8Array = new Uint8Array(0)

export interface PagedType {
  readonly number: TypeNumber
  readonly kind: Kind
  /** In TYPE's reply, and for a module's type its nine letters in RDB. */
  readonly name: string
  /** The versions of the stored form that `load` reads. `save` writes the first. */
  readonly versions: readonly [number, ...number[]]
  /** Only for a type that Redis has outside its modules. */
  readonly native?: NativeForm
  /**
   * Writes the same items for equal values, and changes nothing. It yields after each block or so. Commands
   * run then, so it must not keep a flyweight that they use; `blocks` stays as it is. `key` is the value's
   * key in RDB. It is empty in a payload and a digest, which do not depend on it.
   */
  save(blocks: Blocks, out: ItemWriter, key: Uint8Array): Iterable<void>
  /**
   * Builds a value in `source.owner`. It trusts nothing, allocates only for what has arrived, and does its
   * work as the items arrive, not at their end.
   */
  load(source: Source): Iterable<void>
  /** Adds the value to a digest of DEBUG DIGEST. Without this, the items of `save` are added. */
  digest?(digest: Uint8Array, blocks: Blocks): void
}

/** How Redis stores and shows a type of its own. Its items have no ID before them, no opcodes and no end. */
interface NativeForm {
  /** The type byte in RDB, and the oldest version of RDB that has it. */
  readonly rdbType: number
  readonly rdbVersion: number
  /** For OBJECT ENCODING. */
  readonly encoding: string
}

/** Takes the items of a stored value. Those of a module's type get their opcodes. */
export interface ItemWriter {
  /** Unsigned, of up to 64 bits. */
  integer(n: number | bigint): void
  /** Of up to 64 bits. */
  signed(n: number | bigint): void
  double(n: number): void
  string(bytes: Uint8Array, off?: number, len?: number): void
  /** Begins a string of `length` bytes, which follow as `raw` pieces. */
  beginString(length: number): void
  raw(bytes: Uint8Array): void
}

export interface ItemReader {
  /** Above 2^53 its low bits are lost. */
  integer(): number
  integer64(): bigint
  signed(): bigint
  double(): number
  /** Valid until the next `take`. */
  string(): Uint8Array
  /** `string` without an allocation, valid only until the next item. */
  stringInto(slice: Slice): void
}

/** A stored value that is arriving. */
export interface Source {
  readonly version: number
  /** A new record that no table holds. It is freed if the load fails. */
  readonly owner: ValueOwner
  /** Commands use these flyweights during a `take`. */
  readonly values: Values
  /**
   * `yield* source.take(items => ...)` reads the next few items. While they are incomplete, `read` is
   * interrupted and later called again, so it must change nothing.
   */
  take<T>(read: (items: ItemReader) => T): Generator<void, T>
  /** Begins a string that may be long, and returns its length. All its bytes must follow from `piece`. */
  beginString(): Generator<void, number>
  /** The next bytes of that string, valid until the next call. It waits like `take`. */
  piece(length: number): Generator<void, Uint8Array>
  /** Refuses the value as damaged. */
  fail(what: string): never
}
