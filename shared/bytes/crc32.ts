/** CRC32 as in gzip, for the bytes of files. zlib computes it with vector instructions, unlike our CRC64. */
import { crc32 as native } from 'node:zlib'

/** `before` is the sum of the bytes that precede these. */
export function crc32(bytes: Uint8Array, before = 0): number {
  // zlib takes an empty buffer without memory for a request to begin again.
  return bytes.length === 0 ? before : native(bytes, before)
}
