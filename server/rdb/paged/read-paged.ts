/** Reads a paged value with the `load` of its descriptor. */

import { moduleType, nativeType } from '../../values/paged/module-type.ts'
import type { ItemReader, PagedType, Source } from '../../values/paged/paged-type.ts'
import { pagedTypes } from '../../values/paged/paged-types.ts'
import type { Slice } from '../../values/slice.ts'
import { sortedType } from '../../values/sorted-set/sorted-type.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import {
  ENCODED,
  MODULE_OPCODE_DOUBLE,
  MODULE_OPCODE_EOF,
  MODULE_OPCODE_SINT,
  MODULE_OPCODE_STRING,
  MODULE_OPCODE_UINT,
  TYPE_MODULE_2,
} from '../rdb-format.ts'
import type { ValueBuilder } from '../read/build-value.ts'
import type { RdbEntry, RdbTypeCodec, RdbValueRun } from '../read/rdb-codec.ts'
import { ByteSlice, type RdbCursor, SHORT } from '../read/rdb-cursor.ts'
import type { Reading } from '../read/value-reading.ts'
import { isSuggestions, readSuggestions, SUGGESTIONS_TYPE } from '../search/read-suggestions.ts'
import { moduleName, moduleVersion, typeOfModule } from './module-id.ts'

type Loader = Pick<PagedType, 'name' | 'native' | 'load'>

class PagedSource implements Source, ItemReader {
  readonly version: number
  readonly owner: ValueOwner
  readonly values: Values
  private readonly cursor: RdbCursor
  private readonly type: Loader
  private readonly reused = new ByteSlice()
  /** What is left of the string from `beginString`, if that is compressed or an integer. */
  private decoded: Uint8Array | null = null

  constructor(cursor: RdbCursor, { bench, values }: ValueBuilder, type: Loader, version: number) {
    this.cursor = cursor
    this.owner = bench
    this.values = values
    this.type = type
    this.version = version
  }

  *whole(): Generator<void> {
    yield* this.type.load(this)
    yield* this.take(() => this.expect(MODULE_OPCODE_EOF, 'its end'))
  }

  *take<T>(read: (items: ItemReader) => T): Generator<void, T> {
    this.values.blocks.arena.demand()
    for (;;) {
      try {
        const result = read(this)
        this.cursor.commit()
        return result
      } catch (error) {
        if (error !== SHORT) throw error
      }
      yield
    }
  }

  beginString(): Generator<void, number> {
    const { cursor } = this
    return this.take(() => {
      this.expect(MODULE_OPCODE_STRING, 'a string')
      cursor.require(1)
      this.decoded = cursor.buf[cursor.pos]! >= ENCODED ? this.wholeString() : null
      return this.decoded?.length ?? cursor.length()
    })
  }

  *piece(length: number): Generator<void, Uint8Array> {
    const { cursor, decoded } = this
    if (decoded !== null) {
      this.values.blocks.arena.demand()
      this.decoded = decoded.subarray(length)
      return decoded.subarray(0, length)
    }
    yield* this.take(() => cursor.skip(length))
    return cursor.buf.subarray(cursor.pos - length, cursor.pos)
  }

  fail(what: string): never {
    return this.cursor.fail(`a damaged value of the type ${this.type.name} (${what})`)
  }

  integer(): number {
    this.expectInteger()
    return this.cursor.length()
  }

  integer64(): bigint {
    this.expectInteger()
    return this.cursor.length64()
  }

  signed(): bigint {
    return this.type.native === undefined ? BigInt.asIntN(64, this.integer64()) : this.cursor.bigInt64LE()
  }

  double(): number {
    this.expect(MODULE_OPCODE_DOUBLE, 'a double')
    return this.cursor.binaryDouble()
  }

  string(): Uint8Array {
    this.expect(MODULE_OPCODE_STRING, 'a string')
    return this.wholeString()
  }

  private wholeString(): Uint8Array {
    const slice = new ByteSlice()
    this.cursor.string(slice)
    return slice.bytes.subarray(slice.off, slice.off + slice.len)
  }

  stringInto(slice: Slice): void {
    const { reused } = this
    this.expect(MODULE_OPCODE_STRING, 'a string')
    this.cursor.string(reused)
    slice.set(reused.bytes, reused.off, reused.len)
  }

  private expectInteger(): void {
    if (this.type.native !== undefined) return
    const opcode = this.cursor.length()
    if (opcode !== MODULE_OPCODE_UINT && opcode !== MODULE_OPCODE_SINT) this.fail('expected an integer')
  }

  private expect(opcode: number, what: string): void {
    if (this.type.native === undefined && this.cursor.length() !== opcode) this.fail(`expected ${what}`)
  }
}

/** Reads what precedes the items of a value. */
type ReadHead = (cursor: RdbCursor) => readonly [type: PagedType, version: number]

const readModuleId: ReadHead = cursor => {
  const id = cursor.length64()
  return [typeOfModule(id) ?? cursor.fail(`the unsupported type ${moduleName(id)}`), moduleVersion(id)]
}

/** The codecs of all paged types, by type byte. */
export function pagedCodecs(
  builder: ValueBuilder,
  onValue: (entry: RdbEntry) => void,
): Map<number, RdbTypeCodec> {
  function begin(cursor: RdbCursor, { key, expireAtMs }: RdbEntry, readHead: ReadHead): Iterator<void> {
    const [type, version] = readHead(cursor)
    cursor.commit()
    builder.begin(
      type.native === undefined ? moduleType : nativeType(type),
      key,
      0,
      key.length,
      expireAtMs,
      0,
    )
    return new PagedSource(cursor, builder, type, version).whole()
  }
  function open(entry: RdbEntry, readHead: ReadHead): RdbValueRun {
    let loading: Iterator<void> | undefined
    return {
      advance(cursor) {
        loading ??= begin(cursor, entry, readHead)
        if (loading.next().done !== true) throw SHORT
        builder.finish()
        onValue(entry)
        return true
      },
    }
  }
  const codecs = new Map<number, RdbTypeCodec>().set(TYPE_MODULE_2, {
    takesModule: id => typeOfModule(id) !== undefined,
    open: entry => open(entry, readModuleId),
  })
  for (const type of pagedTypes) {
    if (type.native === undefined) continue
    codecs.set(type.native.rdbType, { open: entry => open(entry, () => [type, type.versions[0]]) })
  }
  return codecs
}

/** `pagedCodecs`, and the one type of a module that is no paged value here. */
export function moduleCodecs(
  reading: Reading,
  onValue: (entry: RdbEntry) => void,
): Map<number, RdbTypeCodec> {
  const codecs = pagedCodecs(reading.builder, onValue)
  const paged = codecs.get(TYPE_MODULE_2)!
  return codecs.set(TYPE_MODULE_2, {
    takesModule: id => paged.takesModule!(id) || isSuggestions(id),
    open(entry) {
      let run: RdbValueRun | undefined
      return {
        advance(cursor) {
          run ??= isSuggestions(cursor.peekLength64()) ? suggestionsRun(cursor, entry) : paged.open(entry)
          return run.advance(cursor)
        },
      }
    },
  })

  function suggestionsRun(cursor: RdbCursor, entry: RdbEntry): RdbValueRun {
    const { builder } = reading
    const loader: Loader = { name: SUGGESTIONS_TYPE, load: readSuggestions }
    const loading = new PagedSource(cursor, builder, loader, moduleVersion(cursor.length64())).whole()
    cursor.commit()
    builder.begin(sortedType, entry.key, 0, entry.key.length, entry.expireAtMs, 0)
    return {
      advance() {
        builder.resume()
        if (loading.next().done !== true) throw SHORT
        if (builder.length() === 0) return reading.passOver(cursor, cursor.offset(), entry)
        builder.finish()
        onValue(entry)
        return true
      },
    }
  }
}
