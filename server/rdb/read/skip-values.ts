/**
 * Reads past what other modules wrote: values, auxiliary data, metadata of keys. Each is read element by
 * element, so memory use does not depend on its size.
 */

import { LETTERS } from '../paged/module-id.ts'
import {
  MODULE_OPCODE_DOUBLE,
  MODULE_OPCODE_EOF,
  MODULE_OPCODE_FLOAT,
  MODULE_OPCODE_SINT,
  MODULE_OPCODE_STRING,
  MODULE_OPCODE_UINT,
} from '../rdb-format.ts'
import { ByteSlice, type RdbCursor } from './rdb-cursor.ts'

/** Redis has room for this many classes of metadata. */
const META_CLASSES_MAX = 7
/** The bit of a class with which its module allows a server to load the key without it. */
const META_OPTIONAL = 1

const skipped = new ByteSlice()

/** The four letters of a class of metadata, in the upper 24 bits. */
function metaName(spec: number): string {
  let name = ''
  for (let shift = 26; shift >= 8; shift -= 6) name += `${LETTERS}_-`[(spec >>> shift) & 63]!
  return name
}

/** What a module wrote, after its ID. */
export class ModuleRun {
  advance(cursor: RdbCursor): boolean {
    for (;;) {
      const at = cursor.offset()
      const opcode = cursor.length()
      if (opcode === MODULE_OPCODE_EOF) return true
      if (opcode === MODULE_OPCODE_SINT || opcode === MODULE_OPCODE_UINT) this.found(cursor.length())
      else if (opcode === MODULE_OPCODE_FLOAT) cursor.skip(4)
      else if (opcode === MODULE_OPCODE_DOUBLE) this.found(cursor.binaryDouble())
      else if (opcode === MODULE_OPCODE_STRING) {
        cursor.string(skipped)
        this.found(skipped)
      } else cursor.fail(`unknown module opcode ${opcode}`, at)
      cursor.commit()
    }
  }

  protected found(_item: number | ByteSlice): void {}
}

/** An integer or a double, or a string as Latin-1. */
export type ModuleItem = number | string

/** The most memory that the items of a `KeptModuleRun` may take, and what one takes beyond its text. */
const KEPT_BYTES_MAX = 64 * 2 ** 20
const ITEM_BYTES = 16

/** A `ModuleRun` that keeps the items. At its end `take` gets them, or null if they were too many. */
export class KeptModuleRun extends ModuleRun {
  private readonly take: (items: ModuleItem[] | null) => void
  private readonly items: ModuleItem[] = []
  private room = KEPT_BYTES_MAX

  constructor(take: (items: ModuleItem[] | null) => void) {
    super()
    this.take = take
  }

  override advance(cursor: RdbCursor): boolean {
    super.advance(cursor)
    this.take(this.room < 0 ? null : this.items)
    return true
  }

  protected override found(item: number | ByteSlice): void {
    this.room -= ITEM_BYTES + (typeof item === 'number' ? 0 : item.len)
    if (this.room >= 0) this.items.push(typeof item === 'number' ? item : item.text())
  }
}

/** The metadata that modules have attached to the next key, after its opcode. */
export class KeyMetaRun {
  /** The first class without which the key must not be loaded, or null. */
  required: string | null = null
  /** Number of classes still to come; -1 before the count. */
  private left = -1
  private value: ModuleRun | null = null

  advance(cursor: RdbCursor): boolean {
    if (this.left < 0) {
      const at = cursor.offset()
      const count = cursor.length()
      if (count > META_CLASSES_MAX) cursor.fail(`${count} classes of metadata for one key`, at)
      this.left = count
      cursor.commit()
    }
    for (; this.left > 0; this.left--) {
      if (this.value === null) {
        const spec = cursor.intLE(4)
        if ((spec & META_OPTIONAL) === 0) this.required ??= metaName(spec)
        this.value = new ModuleRun()
        cursor.commit()
      }
      this.value.advance(cursor)
      this.value = null
      cursor.commit()
    }
    return true
  }
}
