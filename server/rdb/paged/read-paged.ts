/** Reads the value of a module's type with the `load` of its descriptor. */
import type { ItemReader, PagedType, Source } from '../../values/paged/paged-type.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import {
  MODULE_OPCODE_DOUBLE,
  MODULE_OPCODE_EOF,
  MODULE_OPCODE_SINT,
  MODULE_OPCODE_STRING,
  MODULE_OPCODE_UINT,
} from '../rdb-format.ts'
import type { ValueBuilder } from '../read/build-value.ts'
import { ByteSlice, type RdbCursor, SHORT } from '../read/rdb-cursor.ts'
import type { RdbEntry, RdbTypeCodec, RdbValueRun } from '../read/rdb-reader.ts'
import { moduleName, moduleVersion, typeOfModule } from './module-id.ts'

class ModuleSource implements Source, ItemReader {
  readonly version: number
  readonly owner: ValueOwner
  readonly values: Values
  private readonly cursor: RdbCursor
  private readonly type: PagedType

  constructor(cursor: RdbCursor, { bench, values }: ValueBuilder, type: PagedType, version: number) {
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

  double(): number {
    this.expect(MODULE_OPCODE_DOUBLE, 'a double')
    return this.cursor.binaryDouble()
  }

  string(): Uint8Array {
    this.expect(MODULE_OPCODE_STRING, 'a string')
    const slice = new ByteSlice()
    this.cursor.string(slice)
    return slice.bytes.subarray(slice.off, slice.off + slice.len)
  }

  private expectInteger(): void {
    const opcode = this.cursor.length()
    if (opcode !== MODULE_OPCODE_UINT && opcode !== MODULE_OPCODE_SINT) this.fail('expected an integer')
  }

  private expect(opcode: number, what: string): void {
    if (this.cursor.length() !== opcode) this.fail(`expected ${what}`)
  }
}

export function moduleCodec(builder: ValueBuilder, onValue: (entry: RdbEntry) => void): RdbTypeCodec {
  function begin(cursor: RdbCursor, { key, expireAtMs }: RdbEntry): Iterator<void> {
    const id = cursor.length64()
    const type = typeOfModule(id) ?? cursor.fail(`the unsupported type ${moduleName(id)}`)
    cursor.commit()
    builder.begin(type.number, key, 0, key.length, expireAtMs, 0)
    return new ModuleSource(cursor, builder, type, moduleVersion(id)).whole()
  }
  function open(entry: RdbEntry): RdbValueRun {
    let loading: Iterator<void> | undefined
    return {
      advance(cursor) {
        loading ??= begin(cursor, entry)
        if (loading.next().done !== true) throw SHORT
        builder.finish()
        onValue(entry)
        return true
      },
    }
  }
  return { takesModule: id => typeOfModule(id) !== undefined, open }
}
