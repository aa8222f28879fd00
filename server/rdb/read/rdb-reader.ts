/**
 * Parses an RDB stream that arrives in pieces of any size (a file, a full sync) and calls a handler for its
 * contents. Memory use is bounded by the largest string, or by the largest element for types whose codec
 * reads element by element. Supports versions 1 to 14, Valkey's 80 and all opcodes; skips what is of no use
 * here (slots, a module's auxiliary data and optional metadata).
 *
 * The handler is called only for complete entries, so never for a corrupt one. Errors are `RdbError` with a
 * byte offset; after an error the reader cannot continue. As in Redis, the checksum can be compared only at
 * the end: a handler that must not keep entries of a damaged file waits for `end`.
 */

import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { printable } from '../../../shared/bytes/printable.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import { moduleName, moduleVersion } from '../paged/module-id.ts'
import {
  CHECKSUM_SINCE,
  isKnownForm,
  MAGIC,
  MAGIC_VALKEY,
  OPCODE_AUX,
  OPCODE_EOF,
  OPCODE_EXPIRETIME,
  OPCODE_EXPIRETIME_MS,
  OPCODE_FREQ,
  OPCODE_FUNCTION_PRE_GA,
  OPCODE_FUNCTION2,
  OPCODE_IDLE,
  OPCODE_KEY_META,
  OPCODE_MODULE_AUX,
  OPCODE_RESIZEDB,
  OPCODE_SELECTDB,
  OPCODE_SLOT_INFO,
  TYPE_MODULE,
  TYPE_MODULE_2,
  TYPE_STRING,
  typeName,
  VERSION_MAX,
  VERSION_MIN,
  VERSION_VALKEY,
} from '../rdb-format.ts'
import { INDEX_TYPE, type RedisIndex, readIndexes } from '../search/index-definitions.ts'
import type { RdbTypeCodec, RdbValueRun } from './rdb-codec.ts'
import { ByteSlice, RdbCursor, SHORT } from './rdb-cursor.ts'
import { KeptModuleRun, KeyMetaRun, ModuleRun } from './skip-values.ts'

/**
 * Receives the contents of a stream. Slices and arrays are valid only during the call, unless stated
 * otherwise.
 */
export interface RdbHandler {
  header(version: number): void
  /** An auxiliary field, name and value as latin1 text. */
  aux(name: string, value: string): void
  selectDb(db: number): void
  /** The expected number of keys in the database, and of those that expire: a hint. */
  resizeDb(keys: number, expires: number): void
  /** A string key. `expireAtMs` (unix time), `idleSeconds` and `freq` (LFU counter) are -1 when not given. */
  string(key: ByteSlice, value: ByteSlice, expireAtMs: number, idleSeconds: number, freq: number): void
  /** The code of a function library; the handler may keep the array. */
  functionLibrary(code: Uint8Array): void
  /** The stream is complete and its checksum, if it has one, is right. */
  end(): void
}

/** A key that this server cannot store as it is. */
export interface Unsupported {
  /** The beginning of its name, safe to print. */
  readonly key: string
  /** `array`, the name of a module's type, or `metadata` and the name of its class. */
  readonly type: string
  /** Only a module's metadata is unsupported: the key itself is loaded. */
  readonly isMetadata: boolean
}

export interface RdbReaderOptions {
  /** Takes the keys that cannot be stored, which are skipped; without it, the first one is an error. */
  readonly onUnsupported?: ((found: Unsupported) => void) | undefined
  /** Takes a description of other contents that are skipped. */
  readonly onIgnored?: (what: string) => void
  /** Takes the search indexes that Redis has saved; without it they are skipped. */
  readonly onIndex?: (index: RedisIndex) => void
  /** Codecs by type byte, for all types except plain strings. */
  readonly codecs?: ReadonlyMap<number, RdbTypeCodec>
  /** Whether to compare the checksum at the end; true by default. */
  readonly checksum?: boolean
}

/** The most bytes that are copied into the window at a time. */
const PIECE = 64 * 1024
const HEADER_LENGTH = MAGIC.length + 4
const CHECKSUM_LENGTH = 8
const KEY_SHOWN_MAX = 200
const SLOTS = 16384
const NO_CODECS: ReadonlyMap<number, RdbTypeCodec> = new Map()

export class RdbReader {
  /** Whether the end of the stream has been read; later bytes do not belong to it. */
  done: boolean
  /** The stream's version, 0 before its header has been read. */
  version: number
  private failed: boolean
  private readonly handler: RdbHandler
  private readonly options: RdbReaderOptions
  private readonly codecs: ReadonlyMap<number, RdbTypeCodec>
  private readonly checksum: boolean
  private readonly cursor: RdbCursor
  private readonly crc: Crc64
  /** The checksum covers the stream up to this offset. */
  private summed: number
  /** All entries were read; only the checksum is left, which is not part of itself. */
  private ending: boolean
  private readonly key: ByteSlice
  private readonly value: ByteSlice
  private expireAtMs: number
  private idleSeconds: number
  private freq: number
  /** The metadata of the next entry, or null. */
  private meta: KeyMetaRun | null
  private run: RdbValueRun | null

  constructor(handler: RdbHandler, options: RdbReaderOptions = {}) {
    this.done = false
    this.version = 0
    this.failed = false
    this.handler = handler
    this.options = options
    this.codecs = options.codecs ?? NO_CODECS
    this.checksum = options.checksum ?? true
    this.cursor = new RdbCursor()
    this.crc = new Crc64()
    this.summed = 0
    this.ending = false
    this.key = new ByteSlice()
    this.value = new ByteSlice()
    this.expireAtMs = -1
    this.idleSeconds = -1
    this.freq = -1
    this.meta = null
    this.run = null
  }

  /** Number of bytes parsed so far. */
  get offset(): number {
    return this.cursor.base + this.cursor.mark
  }

  /**
   * Takes the next bytes of the stream and calls the handler for what they complete. Returns how many were
   * taken: all, or fewer when the stream ends among them (`done`). `sum` is the checksum of the stream up to
   * the end of these bytes, if the caller has computed it.
   * @throws RdbError
   */
  push(bytes: Uint8Array, off = 0, len = bytes.length - off, sum?: Crc64): number {
    let taken = 0
    while (taken < len && !this.done) {
      if (this.failed) this.cursor.fail('the RDB stream was already refused', this.offset)
      const piece = Math.min(PIECE, len - taken)
      const ready = this.cursor.append(bytes, off + taken, piece)
      taken += piece
      const known = taken === len ? sum : undefined
      if (ready) this.advance(known !== undefined)
      if (this.done) taken -= this.cursor.end - this.cursor.pos
      else if (known !== undefined && !this.ending) this.skipSum(known)
    }
    return taken
  }

  /**
   * The source has ended.
   * @throws RdbError unless the stream was complete
   */
  finish(): void {
    if (this.done) return
    const { cursor } = this
    cursor.fail('the RDB stream is cut short: unexpected end', cursor.base + cursor.end, '', 'short')
  }

  /** `known`: the checksum is known, unless the stream ends in these bytes. */
  private advance(known: boolean): void {
    const { cursor } = this
    try {
      while (!this.done) {
        this.step()
        if (!this.done) cursor.commit()
      }
    } catch (error) {
      if (error !== SHORT) {
        this.failed = true
        throw error
      }
      cursor.rewind()
      if (!known) this.sum(cursor.mark)
    }
  }

  /** Adds the bytes before window position `to` to the checksum. */
  private sum(to: number): void {
    const { cursor } = this
    const from = this.summed - cursor.base
    if (to <= from) return
    if (this.checksum) this.crc.update(cursor.buf, from, to - from)
    this.summed = cursor.base + to
  }

  /** Takes the known checksum of everything that has arrived. */
  private skipSum({ low, high }: Crc64): void {
    this.crc.set(low, high)
    this.summed = this.cursor.base + this.cursor.end
  }

  /** Reads one opcode with its arguments, one entry, or more of a value. The caller commits. */
  private step(): void {
    const { cursor } = this
    if (this.run !== null) {
      if (this.run.advance(cursor)) this.run = null
    } else if (this.version === 0) {
      this.readHeader()
    } else {
      const at = cursor.offset()
      const opcode = cursor.byte()
      if (opcode === TYPE_STRING) this.readString(at)
      else if (opcode < OPCODE_KEY_META) this.openEntry(opcode, at)
      else this.readOpcode(opcode, at)
    }
  }

  private readHeader(): void {
    const { cursor } = this
    cursor.require(HEADER_LENGTH)
    const text = latin1(cursor.buf, cursor.pos, HEADER_LENGTH)
    const isValkey = text.startsWith(MAGIC_VALKEY)
    if (!isValkey && !text.startsWith(MAGIC))
      cursor.fail('wrong signature of an RDB stream', 0, WRONG_SIGNATURE, 'signature')
    const { length } = isValkey ? MAGIC_VALKEY : MAGIC
    const digits = text.slice(length)
    const version = /^\d+$/.test(digits) ? Number(digits) : -1
    if (isValkey ? version !== VERSION_VALKEY : version < VERSION_MIN || version > VERSION_MAX) {
      const words = `Can't handle RDB format version ${Number.parseInt(digits, 10) || 0}`
      cursor.fail(`can't handle RDB format version '${digits}'`, length, words, 'version')
    }
    cursor.skip(HEADER_LENGTH)
    this.version = version
    this.handler.header(version)
  }

  private readString(at: number): void {
    const { cursor, key, value } = this
    cursor.string(key)
    cursor.string(value)
    if (this.meta !== null) this.dropMeta(this.meta, at)
    this.handler.string(key, value, this.expireAtMs, this.idleSeconds, this.freq)
    this.forgetAttributes()
  }

  private forgetAttributes(): void {
    this.expireAtMs = -1
    this.idleSeconds = -1
    this.freq = -1
    this.meta = null
  }

  /** Begins an entry of a type other than string; its codec continues. */
  private openEntry(type: number, at: number): void {
    const cursor: RdbCursor = this.cursor
    const codec = isKnownForm(type, this.version) ? this.codecs.get(type) : undefined
    if (codec === undefined && typeName(type) === '') this.unknown(type, at)
    cursor.string(this.key)
    if (codec === undefined || codec.takesModule?.(cursor.peekLength64()) === false) {
      this.skipEntry(type, at)
      return
    }
    if (this.meta !== null) this.dropMeta(this.meta, at)
    this.run = codec.open({
      type,
      key: this.key.copy(),
      expireAtMs: this.expireAtMs,
      idleSeconds: this.idleSeconds,
      freq: this.freq,
    })
    this.forgetAttributes()
  }

  /** No version has such a type. */
  private unknown(type: number, at: number): never {
    const words = `Unknown RDB encoding type ${type}`
    this.cursor.fail(`unknown RDB opcode or type ${type}`, at, words, 'type')
  }

  /** Begins to skip the value of a type without a codec, if that is possible and allowed. */
  private skipEntry(type: number, at: number): void {
    const cursor: RdbCursor = this.cursor
    if (type === TYPE_MODULE || type === TYPE_MODULE_2) {
      const name = moduleName(cursor.length64())
      const words = `The RDB file contains module data I can't load: no matching module type '${name}'`
      // Only its own module can find the end of a value in the old form.
      if (type === TYPE_MODULE)
        cursor.fail(
          `the key '${this.shownKey()}' has the module type ${name} in a pre-release form`,
          at,
          words,
        )
      this.unsupported(name, false, at, words)
      this.run = new ModuleRun()
    } else {
      const what = `values of type ${typeName(type)} (${type}) are not supported, key '${this.shownKey()}',`
      cursor.fail(what, at)
    }
    this.forgetAttributes()
  }

  private dropMeta({ required }: KeyMetaRun, at: number): void {
    if (required === null) this.ignore('optional metadata that modules have attached to keys')
    else this.unsupported(`metadata ${required}`, true, at)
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

  private ignore(what: string): void {
    this.options.onIgnored?.(what)
  }

  private readOpcode(opcode: number, at: number): void {
    const cursor: RdbCursor = this.cursor
    const handler = this.handler
    switch (opcode) {
      case OPCODE_EXPIRETIME_MS:
        this.expireAtMs = cursor.int64LE()
        return
      case OPCODE_EXPIRETIME:
        this.expireAtMs = cursor.intLE(4) * 1000
        return
      case OPCODE_IDLE:
        this.idleSeconds = cursor.length()
        return
      case OPCODE_FREQ:
        this.freq = cursor.byte()
        return
      case OPCODE_SELECTDB:
        handler.selectDb(cursor.length())
        return
      case OPCODE_RESIZEDB: {
        const keys = cursor.length()
        handler.resizeDb(keys, cursor.length())
        return
      }
      case OPCODE_AUX:
        cursor.string(this.key)
        cursor.string(this.value)
        handler.aux(this.key.text(), this.value.text())
        return
      case OPCODE_FUNCTION2:
        cursor.string(this.value)
        handler.functionLibrary(this.value.copy())
        return
      case OPCODE_SLOT_INFO:
        for (let i = 0; i < 3; i++) cursor.length() // slot, keys in it, keys with an expiry in it
        return
      case OPCODE_MODULE_AUX:
        this.run = this.openModuleAux(cursor.length64())
        return
      case OPCODE_KEY_META:
        if (this.version === VERSION_VALKEY) this.readSlotImport()
        else {
          this.meta = new KeyMetaRun()
          this.run = this.meta
        }
        return
      case OPCODE_EOF:
        this.readEnd()
        return
      case OPCODE_FUNCTION_PRE_GA:
        cursor.fail(
          'functions in the form of a Redis 7.0 release candidate are not supported',
          at,
          'Pre-release function format not supported.',
        )
        return
      default:
        this.unknown(opcode, at)
    }
  }

  private openModuleAux(id: bigint): RdbValueRun {
    const { onIndex } = this.options
    const [name, version] = [moduleName(id), moduleVersion(id)]
    if (name !== INDEX_TYPE || onIndex === undefined) {
      this.ignore(`the auxiliary data of the module type ${name}`)
      return new ModuleRun()
    }
    return new KeptModuleRun(items => {
      const indexes = items && readIndexes(items, version)
      if (indexes === null) this.ignore(`its search indexes, whose form (${name} ${version}) is not known`)
      for (const index of indexes ?? []) {
        if (index.hasSynonyms) this.ignore(`the synonyms of the search index ${printable(index.name)}`)
        onIndex(index)
      }
    })
  }

  /** Skips the name of an import, and its ranges of slots. */
  private readSlotImport(): void {
    const { cursor } = this
    cursor.string(this.value)
    const at = cursor.offset()
    const ranges = cursor.length()
    if (ranges > SLOTS) cursor.fail(`an import of ${ranges} ranges of slots`, at)
    for (let i = 0; i < 2 * ranges; i++) cursor.length()
    this.ignore('an unfinished import of cluster slots, whose keys may be incomplete')
  }

  private readEnd(): void {
    const { cursor } = this
    if (this.version >= CHECKSUM_SINCE) {
      this.sum(cursor.pos)
      this.ending = true
      cursor.require(CHECKSUM_LENGTH)
      const { buf, pos } = cursor
      const given = buf.subarray(pos, pos + CHECKSUM_LENGTH)
      // Eight zeros mean that the writer did not compute a checksum.
      if (this.checksum && given.some(b => b !== 0) && !this.crc.matches(buf, pos)) {
        const expected = this.crc.text()
        const got = Buffer.from(given).readBigUInt64LE().toString(16)
        const words = `Wrong RDB checksum expected: (${expected}) but got (${got}). Aborting now.`
        cursor.fail('wrong RDB checksum', cursor.offset(), words, 'checksum')
      }
      cursor.pos += CHECKSUM_LENGTH
    }
    cursor.commit()
    this.done = true
    this.handler.end()
  }
}

const WRONG_SIGNATURE = 'Wrong signature trying to load DB from file'
