/** Reads the header of an RDB stream: its signature and version. */
import { latin1 } from '../../../shared/bytes/text.ts'
import { isKnownVersion, MAGIC, MAGIC_VALKEY, VERSION_MIN, VERSION_VALKEY } from '../rdb-format.ts'
import type { RdbCursor } from './rdb-cursor.ts'

const HEADER_LENGTH = MAGIC.length + 4
const WRONG_SIGNATURE = 'Wrong signature trying to load DB from file'

/** @throws RdbError unless it is one of the versions that we know, or a later one and `isRelaxed` */
export function readVersion(cursor: RdbCursor, isRelaxed: boolean): number {
  cursor.require(HEADER_LENGTH)
  const text = latin1(cursor.buf, cursor.pos, HEADER_LENGTH)
  const isValkey = text.startsWith(MAGIC_VALKEY)
  if (!isValkey && !text.startsWith(MAGIC))
    cursor.fail('wrong signature of an RDB stream', 0, WRONG_SIGNATURE, 'signature')
  const { length } = isValkey ? MAGIC_VALKEY : MAGIC
  const digits = text.slice(length)
  const version = /^\d+$/.test(digits) ? Number(digits) : -1
  const isPossible = version >= VERSION_MIN && isValkey === version >= VERSION_VALKEY
  if (!isPossible || !(isRelaxed || isKnownVersion(version))) {
    const words = `Can't handle RDB format version ${Number.parseInt(digits, 10) || 0}`
    const unless = isPossible ? " without 'rdb-version-check relaxed'" : ''
    cursor.fail(`can't handle RDB format version '${digits}'${unless}`, length, words, 'version')
  }
  cursor.skip(HEADER_LENGTH)
  return version
}
