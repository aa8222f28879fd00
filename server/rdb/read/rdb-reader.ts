/**
 * Parses an RDB stream that arrives in pieces of any size (a file, a full sync) and calls a handler for its
 * contents. Memory use is bounded by the largest string, or by the largest element for types whose codec
 * reads element by element. Supports versions 1 to 17, and Valkey's 80 and 81; `left-out.ts` deals with
 * what cannot be stored or is of no use here.
 *
 * The handler is called only for complete entries, so never for a corrupt one. Errors are `RdbError` with a
 * byte offset; after an error the reader cannot continue. As in Redis, the checksum can be compared only at
 * the end: a handler that must not keep entries of a damaged file waits for `end`.
 */

import type { Crc64 } from '../../../shared/bytes/crc64.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import {
  CHECKSUM_SINCE,
  isKnownForm,
  MAGIC_COMPRESSED,
  OPCODE_AUX,
  OPCODE_EOF,
  OPCODE_EXPIRETIME,
  OPCODE_EXPIRETIME_MS,
  OPCODE_FREQ,
  OPCODE_FUNCTION_PRE_GA,
  OPCODE_FUNCTION2,
  OPCODE_HASH_TEMPLATE,
  OPCODE_IDLE,
  OPCODE_KEY_META,
  OPCODE_KEY_NOEVICT,
  OPCODE_MODULE_AUX,
  OPCODE_RAM_LRU,
  OPCODE_RESIZEDB,
  OPCODE_SELECTDB,
  OPCODE_SLOT_INFO,
  OPCODE_SLOT_NUM,
  TYPE_STRING,
  typeName,
  VERSION_COMMANDS,
  VERSION_NACK,
  VERSION_TEMPLATES,
  VERSION_VALKEY,
} from '../rdb-format.ts'
import { CommandRun } from './command-run.ts'
import { Compressed } from './compressed.ts'
import { FieldNames } from './field-names.ts'
import { lackedType } from './lacked-types.ts'
import { LeftOut, type LeftOutOptions } from './left-out.ts'
import type { RdbTypeCodec, RdbValueRun } from './rdb-codec.ts'
import { ByteSlice, RdbCursor, SHORT } from './rdb-cursor.ts'
import { readVersion } from './read-version.ts'
import { KeyMetaRun } from './skip-values.ts'
import { StreamChecksum } from './stream-checksum.ts'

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
  string(
    key: ByteSlice,
    value: ByteSlice,
    expireAtMs: number,
    idleSeconds: number,
    freq: number,
    isBlessed: boolean,
  ): void
  /** The code of a function library; the handler may keep the array. */
  functionLibrary(code: Uint8Array): void
  /** The stream is complete and its checksum, if it has one, is right. */
  end(): void
}

export interface RdbReaderOptions extends LeftOutOptions {
  /** Codecs by type byte, for all types except plain strings. */
  readonly codecs?: ReadonlyMap<number, RdbTypeCodec>
  /** Whether to compare the checksum at the end; true by default. */
  readonly checksum?: boolean
  /** Whether to try a later version than we know: `rdb-version-check relaxed`. */
  readonly isRelaxed?: boolean
  /** Runs a command between the keys, in the selected database. Without it, the first one is an error. */
  readonly onCommand?: ((words: Uint8Array[]) => void) | undefined
}

const HAS_COMMANDS =
  "only a server's start, or a restore under a name that ends in .aof, runs the command that Valkey put"

/** The most bytes that are copied into the window at a time. */
const PIECE = 64 * 1024
/** They are kept on the heap. */
const TEMPLATES_MAX = 2 ** 22
const NO_CODECS: ReadonlyMap<number, RdbTypeCodec> = new Map()

export class RdbReader {
  /** Whether the end of the stream has been read; later bytes do not belong to it. */
  done = false
  /** The stream's version, 0 before its header has been read. */
  version = 0
  /** Whether the end of the RDB data has been read, after which a compressed stream has a few more bytes. */
  private ended = false
  private failed = false
  private compressed: Compressed | null = null
  private readonly onCommand: RdbReaderOptions['onCommand']
  private readonly handler: RdbHandler
  private readonly codecs: ReadonlyMap<number, RdbTypeCodec>
  private readonly cursor: RdbCursor = new RdbCursor()
  private readonly checksum: StreamChecksum
  private readonly leftOut: LeftOut
  private readonly isRelaxed: boolean
  private readonly templates = new Map<number, FieldNames>()
  private readonly key = new ByteSlice()
  private readonly value = new ByteSlice()
  private expireAtMs = -1
  private idleSeconds = -1
  private freq = -1
  private isBlessed = false
  /** The metadata of the next entry, or null. */
  private meta: KeyMetaRun | null = null
  private run: RdbValueRun | null = null

  constructor(handler: RdbHandler, options: RdbReaderOptions = {}) {
    this.handler = handler
    this.onCommand = options.onCommand
    this.codecs = options.codecs ?? NO_CODECS
    this.checksum = new StreamChecksum(this.cursor, options.checksum ?? true)
    this.isRelaxed = options.isRelaxed ?? false
    this.leftOut = new LeftOut(this.cursor, this.key, options)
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
    if (this.done || len === 0) return 0
    if (this.failed) this.cursor.fail('the RDB stream was already refused', this.offset)
    this.failed = true
    if (this.version === 0) this.compressed ??= this.compressionOf(bytes, off, len)
    const taken = this.compressed?.push(bytes.subarray(off, off + len)) ?? this.parse(bytes, off, len, sum)
    if (this.compressed?.done ?? this.ended) {
      this.done = this.ended
      this.finish()
      this.handler.end()
    }
    this.failed = false
    return taken
  }

  /** Looks at the stream's first bytes, of which some may be in the window already. */
  private compressionOf(bytes: Uint8Array, off: number, len: number): Compressed | null {
    const { cursor } = this
    const head =
      latin1(cursor.buf, 0, cursor.end) + latin1(bytes, off, Math.min(len, MAGIC_COMPRESSED.length))
    if (!head.startsWith(MAGIC_COMPRESSED)) return null
    const compressed = new Compressed(contents => this.parse(contents, 0, contents.length))
    compressed.push(cursor.buf.subarray(0, cursor.end))
    cursor.end = 0
    this.checksum.restart()
    return compressed
  }

  private parse(bytes: Uint8Array, off: number, len: number, sum?: Crc64): number {
    let taken = 0
    while (taken < len && !this.ended) {
      const piece = Math.min(PIECE, len - taken)
      const ready = this.cursor.append(bytes, off + taken, piece)
      taken += piece
      const known = taken === len ? sum : undefined
      if (ready) this.advance(known !== undefined)
      if (this.ended) taken -= this.cursor.end - this.cursor.pos
      else if (known !== undefined) this.checksum.adopt(known)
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
    cursor.fail(
      'the RDB stream is cut short: unexpected end',
      this.compressed?.offset ?? cursor.base + cursor.end,
      '',
      'short',
    )
  }

  /** `known`: the checksum is known, unless the stream ends in these bytes. */
  private advance(known: boolean): void {
    const { cursor } = this
    try {
      while (!this.ended) {
        this.step()
        if (!this.ended) cursor.commit()
      }
    } catch (error) {
      if (error !== SHORT) throw error
      cursor.rewind()
      if (!known) this.checksum.addUpTo(cursor.mark)
    }
  }

  /** Reads one opcode with its arguments, one entry, or more of a value. The caller commits. */
  private step(): void {
    const { cursor } = this
    if (this.run !== null) {
      if (this.run.advance(cursor)) this.run = null
    } else if (this.version === 0) {
      this.version = readVersion(cursor, this.isRelaxed)
      this.handler.header(this.version)
    } else {
      const at = cursor.offset()
      const opcode = cursor.byte()
      if (opcode === TYPE_STRING) this.readString(at)
      else if (opcode === OPCODE_RAM_LRU || opcode === OPCODE_SLOT_NUM) cursor.length()
      else if (opcode === OPCODE_HASH_TEMPLATE && this.version >= VERSION_COMMANDS) this.openCommand(at)
      else if (opcode < OPCODE_KEY_NOEVICT) this.openEntry(opcode, at)
      else this.readOpcode(opcode, at)
    }
  }

  private readString(at: number): void {
    const { cursor, key, value } = this
    cursor.string(key)
    cursor.string(value)
    if (this.meta !== null) this.leftOut.metadata(this.meta, at)
    this.handler.string(key, value, this.expireAtMs, this.idleSeconds, this.freq, this.isBlessed)
    this.forgetAttributes()
  }

  private forgetAttributes(): void {
    this.expireAtMs = -1
    this.idleSeconds = -1
    this.freq = -1
    this.isBlessed = false
    this.meta = null
  }

  /** Begins an entry of a type other than string; its codec continues. */
  private openEntry(type: number, at: number): void {
    const cursor: RdbCursor = this.cursor
    const codec = isKnownForm(type, this.version) ? this.codecs.get(type) : undefined
    const lacked = codec === undefined ? lackedType(type, this.version) : null
    if (codec === undefined && lacked === null && typeName(type) === '') this.unknown(type, at)
    cursor.string(this.key)
    if (codec === undefined || codec.takesModule?.(cursor.peekLength64()) === false) {
      this.run = lacked === null ? this.leftOut.value(type, at) : this.leftOut.laterValue(lacked, at)
      this.forgetAttributes()
      return
    }
    if (this.meta !== null) this.leftOut.metadata(this.meta, at)
    this.run = codec.open({
      type,
      key: this.key.copy(),
      expireAtMs: this.expireAtMs,
      idleSeconds: this.idleSeconds,
      freq: this.freq,
      isBlessed: this.isBlessed,
      templates: this.templates,
    })
    this.forgetAttributes()
  }

  private openCommand(at: number): void {
    const cursor: RdbCursor = this.cursor
    if (this.onCommand === undefined) cursor.fail(HAS_COMMANDS, at, undefined, 'later')
    this.run = new CommandRun(cursor, this.onCommand)
  }

  /** No version has such a type. */
  private unknown(type: number, at: number): never {
    const words = `Unknown RDB encoding type ${type}`
    this.cursor.fail(`unknown RDB opcode or type ${type}`, at, words, 'type')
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
        this.run = this.leftOut.moduleAux(cursor.length64())
        return
      case OPCODE_KEY_META:
        if (this.version >= VERSION_VALKEY) this.leftOut.slotImport()
        else {
          this.meta = new KeyMetaRun()
          this.run = this.meta
        }
        return
      case OPCODE_HASH_TEMPLATE:
      case OPCODE_KEY_NOEVICT:
        this.readLaterOpcode(opcode, at)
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

  /** Those that only Redis has, from 8.10 on. */
  private readLaterOpcode(opcode: number, at: number): void {
    const { cursor, templates, version } = this
    const since = VERSION_TEMPLATES + (opcode === OPCODE_KEY_NOEVICT ? 1 : 0)
    // A file of ours that is rebuilt from backups may have the mark too (`Dialect.hasLaterForms`).
    const isRebuilt = opcode === OPCODE_KEY_NOEVICT && version === VERSION_NACK
    if ((version < since && !isRebuilt) || version >= VERSION_VALKEY) this.unknown(opcode, at)
    if (opcode === OPCODE_KEY_NOEVICT) {
      this.isBlessed = true
      return
    }
    const id = cursor.length()
    const names = new FieldNames(cursor, cursor.length())
    if (templates.has(id)) cursor.fail(`a second hash template ${id}`, at)
    if (templates.size === TEMPLATES_MAX) cursor.fail(`more than ${TEMPLATES_MAX} hash templates`, at)
    templates.set(id, names)
    this.run = names
  }

  private readEnd(): void {
    const { cursor } = this
    if (this.version >= CHECKSUM_SINCE) this.checksum.compare()
    cursor.commit()
    this.templates.clear()
    this.ended = true
  }
}
