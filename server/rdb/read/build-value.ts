/**
 * Builds one value at a time from an RDB stream, a DUMP or another value: in a detached record, with the code
 * that commands use, so that this server's conversion limits apply. Clients cannot see it until it is
 * complete; `discard` leaves no trace.
 *
 * Between two elements, commands may run that use the same flyweights: call `resume` before continuing.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Limits } from '../../values/limits.ts'
import { LP_EMPTY, lpInit } from '../../values/packed/listpack.ts'
import type { TypeNumber } from '../../values/type-numbers.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Collection, ValueType } from '../../values/value-type.ts'
import type { Values } from '../../values/values.ts'

/** Where a value is built: a DetachedRecord. */
export interface Workbench extends ValueOwner {
  begin(
    typeNumber: TypeNumber,
    buf: Uint8Array,
    off: number,
    len: number,
    expireAt: number,
    valueLength: number,
  ): void
  discard(): void
}

export class ValueBuilder {
  readonly bench: Workbench
  readonly values: Values
  readonly limits: Limits
  /** Whether the last value came in a form that some peer refuses or crashes at, whatever its version. */
  isDisputed = false
  /** The methods of the value under construction; null for none. */
  private collection: Collection | null = null

  constructor(bench: Workbench, values: Values, limits: Limits) {
    this.bench = bench
    this.values = values
    this.limits = limits
  }

  get isBuilding(): boolean {
    return this.collection !== null
  }

  /**
   * Begins an empty collection for key `buf[off, off + len)`; `expireAt` in ms since 1970, -1 for none.
   * `count` is the expected number of elements: if it is too large for a packed encoding, the collection
   * begins as a large one.
   */
  begin(type: ValueType, buf: Uint8Array, off: number, len: number, expireAt: number, count: number): void {
    assert(this.collection === null, 'one value at a time is built')
    this.values.blocks.arena.demand()
    this.collection = type.collection!
    this.isDisputed = false
    const { bench, values, limits } = this
    bench.begin(type.number, buf, off, len, expireAt, LP_EMPTY)
    lpInit(bench.records.valueBytes, bench.records.valueAt)
    this.collection.begin(values, bench, limits, count)
  }

  /** Opens the value again, after other code has used the flyweights. */
  resume(): void {
    this.collection?.open(this.values, this.bench)
  }

  /** Number of elements so far. */
  length(): number {
    return this.collection!.length(this.values)
  }

  /** Replaces the value by the packed one in `bytes[off, off + len)`. */
  adopt(bytes: Uint8Array, off: number, len: number, encoding: number): void {
    const { bench } = this
    bench.resizeValue(len)
    copyBytes(bytes, off, bench.records.valueBytes, bench.records.valueAt, len)
    bench.setEncoding(encoding)
    this.resume()
  }

  /** The value is complete, in the workbench, from where the caller takes it. */
  finish(): void {
    this.collection = null
  }

  /** Frees the value, if there is one. */
  discard(): void {
    if (this.collection === null) return
    this.collection = null
    this.bench.discard()
  }
}
