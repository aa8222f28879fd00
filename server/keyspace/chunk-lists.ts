/** The names of the lists that RESTORE-CHUNK fills. */
import { sameBytes } from '../../shared/bytes/copy.ts'
import { latin1Bytes } from '../../shared/bytes/text.ts'

/** Begins the names of the lists that our servers and tools send. */
export const CHUNK_LISTS = 'holdfast:chunks:'
const PREFIX = latin1Bytes(CHUNK_LISTS)

/** Each server gives such a list an expiry time by its own clock, because PEXPIREAT would end its reader. */
export function isChunkList(key: Uint8Array, off: number, len: number): boolean {
  return len >= PREFIX.length && sameBytes(key, off, PREFIX, 0, PREFIX.length)
}
