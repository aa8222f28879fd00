/**
 * The payload of FUNCTION DUMP and RESTORE: the libraries as in an RDB file, opcode and code, then version
 * and checksum as in the payload of a value.
 */
import { dumpPayload, dumpVersion, FOOTER, verifyDumpPayload } from './dump-payload.ts'
import { RdbError } from './rdb-error.ts'
import { OPCODE_FUNCTION2, VERSION_WRITTEN } from './rdb-format.ts'
import { ByteSlice, RdbCursor, SHORT } from './read/rdb-cursor.ts'

export function dumpLibraries(codes: readonly Uint8Array[]): Uint8Array {
  return dumpPayload(writer => {
    for (const code of codes) writer.functionLibrary(code)
  }, true)
}

/** A valid payload in the version that every replica accepts, for the log. */
export function portableLibraries(payload: Uint8Array): Uint8Array {
  if (dumpVersion(payload, 0, payload.length) <= VERSION_WRITTEN) return payload
  return dumpPayload(writer => writer.raw(payload, 0, payload.length - FOOTER), false)
}

/** The code of each library in `bytes[off, off + length)`, or an error text without its error code. */
export function readLibraries(
  bytes: Uint8Array,
  off: number,
  length: number,
  isRelaxed: boolean,
): Uint8Array[] | string {
  if (!verifyDumpPayload(bytes, off, length, true, isRelaxed))
    return 'DUMP payload version or checksum are wrong'
  const codes: Uint8Array[] = []
  const end = length - FOOTER
  const cursor = RdbCursor.over(bytes, off, end)
  const slice = new ByteSlice()
  try {
    while (cursor.offset() < end) {
      if (cursor.byte() !== OPCODE_FUNCTION2) return 'given type is not a function'
      cursor.string(slice)
      codes.push(slice.copy())
    }
  } catch (error) {
    if (error === SHORT || error instanceof RdbError) return 'failed loading the given functions payload'
    throw error
  }
  return codes
}
