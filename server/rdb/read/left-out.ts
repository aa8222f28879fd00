/**
 * Decides about contents of an RDB stream that this server cannot store or has no use for: each is refused,
 * or skipped and reported.
 */

import { latin1 } from '../../../shared/bytes/text.ts'
import { moduleName, moduleVersion } from '../paged/module-id.ts'
import { TYPE_MODULE, TYPE_MODULE_2, typeName } from '../rdb-format.ts'
import {
  DICTIONARY_TYPE,
  INDEX_TYPE,
  type RedisDictionary,
  type RedisIndex,
  readDictionaries,
  readIndexes,
} from '../search/index-definitions.ts'
import { type LackedType, sharesCommands } from './lacked-types.ts'
import type { RdbValueRun } from './rdb-codec.ts'
import type { ByteSlice, RdbCursor } from './rdb-cursor.ts'
import { KeptModuleRun, type KeyMetaRun, type ModuleItem, ModuleRun } from './skip-values.ts'

/** A key that this server cannot store as it is. */
export interface Unsupported {
  /** The beginning of its name, safe to print. */
  readonly key: string
  /** The name of a later type or of a module's, or `metadata` and the name of its class. */
  readonly type: string
  /** Only a module's metadata is unsupported: the key itself is loaded. */
  readonly isMetadata: boolean
}

export interface LeftOutOptions {
  /** Takes the keys that cannot be stored, which are skipped; without it, the first one is an error. */
  readonly onUnsupported?: ((found: Unsupported) => void) | undefined
  /** Whether a primary's stream or an append only file goes on from this data. */
  readonly commandsFollow?: boolean
  /** Takes a description of other contents that are skipped. */
  readonly onIgnored?: (what: string) => void
  /** Takes the search indexes that Redis has saved; without it they are skipped. */
  readonly onIndex?: (index: RedisIndex) => void
  readonly onDictionary?: (dictionary: RedisDictionary) => void
}

const KEY_SHOWN_MAX = 200
const SLOTS = 16384

export class LeftOut {
  private readonly cursor: RdbCursor
  /** The reader's current key. */
  private readonly key: ByteSlice
  private readonly options: LeftOutOptions

  constructor(cursor: RdbCursor, key: ByteSlice, options: LeftOutOptions) {
    this.cursor = cursor
    this.key = key
    this.options = options
  }

  /** Begins to skip the value of a type without a codec, if that is possible and allowed. */
  value(type: number, at: number): RdbValueRun {
    const cursor: RdbCursor = this.cursor
    if (type !== TYPE_MODULE && type !== TYPE_MODULE_2)
      cursor.fail(
        `values of type ${typeName(type)} (${type}) are not supported, key '${this.shownKey()}',`,
        at,
      )
    const name = moduleName(cursor.length64())
    const words = `The RDB file contains module data I can't load: no matching module type '${name}'`
    // Only its own module can find the end of a value in the old form.
    if (type === TYPE_MODULE)
      cursor.fail(`the key '${this.shownKey()}' has the module type ${name} in a pre-release form`, at, words)
    this.unsupported(name, false, at, words)
    return new ModuleRun()
  }

  /** The same for a type of a later Redis or Valkey. */
  laterValue({ name, skip }: LackedType, at: number): RdbValueRun {
    const cursor: RdbCursor = this.cursor
    if (skip === undefined || (this.options.commandsFollow && sharesCommands(name)))
      cursor.fail(`the key '${this.shownKey()}' has the unsupported type ${name}`, at, undefined, 'later')
    this.unsupported(name, false, at)
    return skip()
  }

  /** Drops the metadata of the current key, if that is allowed. */
  metadata({ required }: KeyMetaRun, at: number): void {
    if (required === null) this.ignore('optional metadata that modules have attached to keys')
    else this.unsupported(`metadata ${required}`, true, at)
  }

  /** Begins to read a module's auxiliary data, of which only search indexes and dictionaries are kept. */
  moduleAux(id: bigint): RdbValueRun {
    const { onIndex, onDictionary } = this.options
    const [name, version] = [moduleName(id), moduleVersion(id)]
    const keep = <Each>(
      what: string,
      read: (items: ModuleItem[], version: number) => Each[] | null,
      take: (each: Each) => void,
    ): RdbValueRun =>
      new KeptModuleRun(items => {
        const all = items && read(items, version)
        if (all === null) this.ignore(`its ${what}, whose form (${name} ${version}) is not known`)
        for (const each of all ?? []) take(each)
      })
    if (name === INDEX_TYPE && onIndex) return keep('search indexes', readIndexes, onIndex)
    if (name === DICTIONARY_TYPE && onDictionary) return keep('dictionaries', readDictionaries, onDictionary)
    this.ignore(`the auxiliary data of the module type ${name}`)
    return new ModuleRun()
  }

  /** Skips the name of an import, and its ranges of slots. */
  slotImport(): void {
    const { cursor } = this
    cursor.string(this.key)
    const at = cursor.offset()
    const ranges = cursor.length()
    if (ranges > SLOTS) cursor.fail(`an import of ${ranges} ranges of slots`, at)
    for (let i = 0; i < 2 * ranges; i++) cursor.length()
    this.ignore('an unfinished import of cluster slots, whose keys may be incomplete')
  }

  /** Reports the current key, or fails. */
  private unsupported(type: string, isMetadata: boolean, at: number, words?: string): void {
    const key = this.shownKey()
    const { onUnsupported } = this.options
    if (onUnsupported !== undefined) onUnsupported({ key, type, isMetadata })
    else {
      const what = `the key '${key}' has the unsupported ${isMetadata ? 'module' : 'type'} ${type}`
      this.cursor.fail(what, at, words, 'unsupported')
    }
  }

  private shownKey(): string {
    const { bytes, off, len } = this.key
    const text = latin1(bytes, off, Math.min(len, KEY_SHOWN_MAX))
    const escaped = text.replace(
      /[^\x20-\x7e]|['\\]/g,
      c => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`,
    )
    return len > KEY_SHOWN_MAX ? `${escaped}...` : escaped
  }

  ignore(what: string): void {
    this.options.onIgnored?.(what)
  }
}
