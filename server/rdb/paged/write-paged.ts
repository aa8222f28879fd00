/**
 * Writes a paged value. That of a module has its ID, items with an opcode before each, and an end; any other
 * has only its items.
 */
import type { Blocks } from '../../values/paged/blocks.ts'
import { type ItemWriter, NO_KEY, type PagedType } from '../../values/paged/paged-type.ts'
import { openPaged, savePaged, typeOfBlocks } from '../../values/paged/paged-types.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import {
  MODULE_OPCODE_DOUBLE,
  MODULE_OPCODE_EOF,
  MODULE_OPCODE_SINT,
  MODULE_OPCODE_STRING,
  MODULE_OPCODE_UINT,
} from '../rdb-format.ts'
import type { RdbWriter } from '../write/rdb-writer.ts'
import { moduleId } from './module-id.ts'

const PIECE_BYTES = 64 * 1024

class Items implements ItemWriter {
  private readonly writer: RdbWriter
  private readonly isModule: boolean

  /** Begins the value. */
  constructor(writer: RdbWriter, type: PagedType) {
    this.writer = writer
    this.isModule = type.native === undefined
    if (this.isModule) writer.length64(moduleId(type))
  }

  integer(n: number | bigint): void {
    this.opcode(MODULE_OPCODE_UINT)
    if (typeof n === 'number') this.writer.length(n)
    else this.writer.length64(n)
  }

  signed(n: number | bigint): void {
    this.opcode(MODULE_OPCODE_SINT)
    if (this.isModule) this.writer.length64(BigInt.asUintN(64, BigInt(n)))
    else if (typeof n === 'number') this.writer.int64LE(n)
    else this.writer.bigInt64LE(n)
  }

  double(n: number): void {
    this.opcode(MODULE_OPCODE_DOUBLE)
    this.writer.binaryDouble(n)
  }

  string(bytes: Uint8Array, off = 0, len = bytes.length - off): void {
    this.opcode(MODULE_OPCODE_STRING)
    this.writer.string(bytes, off, len)
  }

  beginString(length: number): void {
    this.opcode(MODULE_OPCODE_STRING)
    this.writer.beginString(length)
  }

  raw(bytes: Uint8Array): void {
    this.writer.raw(bytes, 0, bytes.length)
  }

  end(): void {
    this.opcode(MODULE_OPCODE_EOF)
  }

  private opcode(opcode: number): void {
    if (this.isModule) this.writer.length(opcode)
  }
}

/** Writes the whole value of the record that `owner` has loaded. */
export function writePaged(writer: RdbWriter, values: Values, owner: ValueOwner, key: Uint8Array): false {
  const items = new Items(writer, openPaged(values, owner))
  savePaged(values, owner, items, key)
  items.end()
  return false
}

/** Writes a value whose blocks stay as they are, and yields after each piece. */
export function* writeBlocks(writer: RdbWriter, blocks: Blocks, key = NO_KEY): Generator<void> {
  const type = typeOfBlocks(blocks)
  const items = new Items(writer, type)
  let until = writer.bytesWritten + PIECE_BYTES
  for (const _ of type.save(blocks, items, key)) {
    if (writer.bytesWritten < until) continue
    yield
    until = writer.bytesWritten + PIECE_BYTES
  }
  items.end()
}
