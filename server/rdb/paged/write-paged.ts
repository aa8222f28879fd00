/** Writes a paged value as that of a module: its ID, items with an opcode before each, and an end. */
import type { Blocks } from '../../values/paged/blocks.ts'
import type { ItemWriter } from '../../values/paged/paged-type.ts'
import { openPaged, savePaged, typeOfBlocks } from '../../values/paged/paged-types.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import {
  MODULE_OPCODE_DOUBLE,
  MODULE_OPCODE_EOF,
  MODULE_OPCODE_STRING,
  MODULE_OPCODE_UINT,
} from '../rdb-format.ts'
import type { RdbWriter } from '../write/rdb-writer.ts'
import { moduleId } from './module-id.ts'

const PIECE_BYTES = 64 * 1024

class ModuleItems implements ItemWriter {
  private readonly writer: RdbWriter

  constructor(writer: RdbWriter) {
    this.writer = writer
  }

  integer(n: number | bigint): void {
    this.writer.length(MODULE_OPCODE_UINT)
    if (typeof n === 'number') this.writer.length(n)
    else this.writer.length64(n)
  }

  double(n: number): void {
    this.writer.length(MODULE_OPCODE_DOUBLE)
    this.writer.binaryDouble(n)
  }

  string(bytes: Uint8Array): void {
    this.writer.length(MODULE_OPCODE_STRING)
    this.writer.string(bytes, 0, bytes.length)
  }

  beginString(length: number): void {
    this.writer.length(MODULE_OPCODE_STRING)
    this.writer.beginString(length)
  }

  raw(bytes: Uint8Array): void {
    this.writer.raw(bytes, 0, bytes.length)
  }
}

/** Writes the whole value of the record that `owner` has loaded. */
export function writePaged(writer: RdbWriter, values: Values, owner: ValueOwner): false {
  writer.length64(moduleId(openPaged(values, owner)))
  savePaged(values, owner, new ModuleItems(writer))
  writer.length(MODULE_OPCODE_EOF)
  return false
}

/** Writes a value whose blocks stay as they are, and yields after each piece. */
export function* writeBlocks(writer: RdbWriter, blocks: Blocks): Generator<void> {
  const type = typeOfBlocks(blocks)
  writer.length64(moduleId(type))
  let until = writer.bytesWritten + PIECE_BYTES
  for (const _ of type.save(blocks, new ModuleItems(writer))) {
    if (writer.bytesWritten < until) continue
    yield
    until = writer.bytesWritten + PIECE_BYTES
  }
  writer.length(MODULE_OPCODE_EOF)
}
