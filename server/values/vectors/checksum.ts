/** The checksum of a vector, and of a piece of a saved graph. */
import { Crc64 } from '../../../shared/bytes/crc64.ts'

export function checksumOf(bytes: Uint8Array): number {
  const sum = new Crc64()
  sum.update(bytes)
  return sum.low
}
