/**
 * The payload of DUMP and RESTORE: a value as in an RDB file (type byte, object), then two bytes of RDB
 * version and a CRC64 over everything before, both little-endian. Equal strings produce the same bytes as in
 * Redis.
 */

import { copyBytes } from '../../shared/bytes/copy.ts'
import { Crc64 } from '../../shared/bytes/crc64.ts'
import { viewedBuffer } from '../../shared/bytes/view.ts'
import type { Allowance } from '../memory/allowance.ts'
import type { Blocks } from '../values/paged/blocks.ts'
import { typeOfBlocks } from '../values/paged/paged-types.ts'
import type { ValueOwner } from '../values/value-owner.ts'
import type { Values } from '../values/values.ts'
import { type Dialect, dialectFor, dialectOf, isSameDialect, TARGETS, type Target } from './dialect.ts'
import { featuresOfValue } from './features.ts'
import { moduleName, typeOfModule } from './paged/module-id.ts'
import { writeBlocks } from './paged/write-paged.ts'
import { RdbError } from './rdb-error.ts'
import {
  isKnownForm,
  isKnownVersion,
  OPCODE_KEY_META,
  TYPE_MODULE_2,
  VERSION_TEMPLATES,
  VERSION_VALKEY,
  VERSION_WRITTEN,
} from './rdb-format.ts'
import { lackedType } from './read/lacked-types.ts'
import { ByteSlice, RdbCursor, SHORT } from './read/rdb-cursor.ts'
import { KeyMetaRun } from './read/skip-values.ts'
import { isSuggestions } from './search/read-suggestions.ts'
import { BUFFER_SIZE, type RdbSink, RdbWriter } from './write/rdb-writer.ts'
import { rdbType, ValueWriter } from './write/write-value.ts'

/** Size of version and checksum in bytes. */
export const FOOTER = 10
export const WRONG_FOOTER = 'ERR DUMP payload version or checksum are wrong'

/** Used for one payload after the other: a new buffer costs many times as much as a small payload. */
const buffer = viewedBuffer(BUFFER_SIZE)

/** Makes a payload of that version; `write` writes the value, beginning with its type byte. */
export function dumpPayload(
  write: (writer: RdbWriter) => void,
  compression: boolean,
  version = VERSION_WRITTEN,
): Uint8Array {
  const payloads = new Payloads(dialectOf(version), compression)
  write(payloads.writer)
  return payloads.take()
}

/** Turns what its writer gets into one payload after the other. */
class Payloads {
  readonly writer: RdbWriter
  readonly compression: boolean
  private chunks: Uint8Array[] = []

  constructor(dialect: Dialect, compression: boolean) {
    const sink: RdbSink = (chunk, length) => {
      const copy = Buffer.allocUnsafe(length)
      copyBytes(chunk, 0, copy, 0, length)
      this.chunks.push(copy)
    }
    this.writer = new RdbWriter(
      sink,
      { compression, checksum: false, lzfMaxLength: Infinity, dialect },
      buffer,
    )
    this.compression = compression
  }

  take(): Uint8Array {
    const { writer, chunks } = this
    writer.byte(writer.dialect.version & 255)
    writer.byte(writer.dialect.version >>> 8)
    // Room for the checksum.
    writer.int64LE(0)
    writer.flush()
    this.chunks = []
    const payload = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks)
    const crc = new Crc64()
    crc.update(payload, 0, payload.length - 8)
    crc.writeTo(payload, payload.length - 8)
    return payload
  }
}

/** Writers that wait for the next value: creating them costs more than a small payload. */
const idle = new WeakMap<Values, { payloads: Payloads; out: ValueWriter } | null>()
/** After a longer payload they may hold much memory, and are dropped. */
const REUSED_MAX = 16 * 1024

/** The payload for the value of the record that `owner` has loaded. */
export function dumpValue(
  values: Values,
  owner: ValueOwner,
  compression = true,
  target: Target = TARGETS.auto,
): Uint8Array {
  const { meta } = owner.records
  const dialect = dialectFor(target, featuresOfValue(values, owner))
  let writers = idle.get(values)
  if (writers?.payloads.compression !== compression || !isSameDialect(writers.out.writer.dialect, dialect)) {
    const payloads = new Payloads(dialect, compression)
    writers = { payloads, out: new ValueWriter(values, payloads.writer) }
  }
  // An exception would leave a part of the value in them.
  idle.set(values, null)
  writers.out.writer.byte(rdbType(meta, dialect))
  writers.out.write(owner)
  const payload = writers.payloads.take()
  if (payload.length <= REUSED_MAX) idle.set(values, writers)
  return payload
}

/**
 * Passes the payload for a paged value to `sink`, and yields after each piece. `meta` is word 0 of its
 * record.
 */
export function* dumpBlocks(meta: number, blocks: Blocks, sink: RdbSink): Generator<void> {
  const dialect = dialectOf(typeOfBlocks(blocks).native?.rdbVersion ?? VERSION_WRITTEN)
  const writer = new RdbWriter(sink, { compression: false, dialect })
  writer.byte(rdbType(meta, dialect))
  yield* writeBlocks(writer, blocks)
  writer.byte(dialect.version & 255)
  writer.byte(dialect.version >>> 8)
  writer.writeChecksum()
}

/**
 * Whether `bytes[off, off + len)` is a payload of a version that we support, with the right checksum.
 * Otherwise RESTORE replies "DUMP payload version or checksum are wrong". The checksum can be ignored, and
 * with `isRelaxed` the version.
 */
export function verifyDumpPayload(
  bytes: Uint8Array,
  off: number,
  len: number,
  checksum = true,
  isRelaxed = false,
): boolean {
  if (len < FOOTER) return false
  const footer = off + len - FOOTER
  const version = versionAt(bytes, footer)
  if (!isRelaxed && !isKnownVersion(version)) return false
  if (!checksum) return true
  // Redis 8.10 passes HIMPORT on as a RESTORE without a checksum.
  const mayLackIt = version >= VERSION_TEMPLATES && version < VERSION_VALKEY
  if (mayLackIt && bytes.subarray(footer + 2, footer + FOOTER).every(byte => byte === 0)) return true
  const crc = new Crc64()
  crc.update(bytes, off, len - 8)
  return crc.matches(bytes, footer + 2)
}

/**
 * The type byte of a verified payload's value; -1 when it has no value, or one of a type that we do not
 * support.
 */
export function dumpType(bytes: Uint8Array, off: number, len: number): number {
  return len > FOOTER && isKnownForm(bytes[off]!, versionAt(bytes, off + len - FOOTER)) ? bytes[off]! : -1
}

/** The version of a verified payload. */
export function dumpVersion(bytes: Uint8Array, off: number, len: number): number {
  return versionAt(bytes, off + len - FOOTER)
}

/**
 * The metadata that modules of Redis have put before the value of a verified payload: its size in bytes, and
 * the name of a class that must not be dropped, or null.
 * @throws RdbError
 */
export function dumpMetadata(
  bytes: Uint8Array,
  off: number,
  len: number,
): [size: number, required: string | null] {
  if (dumpType(bytes, off, len) !== OPCODE_KEY_META) return [0, null]
  return readDumpPayload(bytes, off, len, cursor => {
    const meta = new KeyMetaRun()
    meta.advance(cursor)
    return [1 + cursor.offset(), meta.required]
  })
}

/** The name of the value's type if it is one that a peer has and this server lacks; otherwise null. */
export function unsupportedType(bytes: Uint8Array, off: number, len: number): string | null {
  try {
    const [size] = dumpMetadata(bytes, off, len)
    const type = dumpType(bytes, off + size, len - size)
    if (len - size <= FOOTER) return null
    if (type !== TYPE_MODULE_2)
      return lackedType(bytes[off + size]!, dumpVersion(bytes, off, len))?.name ?? null
    const id = readDumpPayload(bytes, off + size, len - size, cursor => cursor.length64())
    return typeOfModule(id) === undefined && !isSuggestions(id) ? moduleName(id) : null
  } catch (error) {
    if (error instanceof RdbError) return null
    throw error
  }
}

function versionAt(bytes: Uint8Array, footer: number): number {
  return bytes[footer]! | (bytes[footer + 1]! << 8)
}

/**
 * Runs `read` on a verified payload's value, after its type byte. As in Redis, extra bytes after the value
 * are ignored.
 * @throws RdbError when the value is corrupt or truncated ("Bad data format")
 */
export function readDumpPayload<T>(
  bytes: Uint8Array,
  off: number,
  len: number,
  read: (cursor: RdbCursor) => T,
): T {
  const length = Math.max(0, len - FOOTER - 1)
  try {
    return read(RdbCursor.over(bytes, off + 1, length))
  } catch (error) {
    if (error === SHORT) throw new RdbError('the value is cut short', length, 'short')
    throw error
  }
}

/**
 * The string in a verified payload of type string, valid as long as `bytes`.
 * @throws RdbError
 */
export function readDumpString(
  bytes: Uint8Array,
  off: number,
  len: number,
  allowance: Allowance | null = null,
): ByteSlice {
  return readDumpPayload(bytes, off, len, cursor => {
    const slice = new ByteSlice()
    cursor.allowance = allowance
    cursor.string(slice)
    return slice
  })
}
