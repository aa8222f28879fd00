/* Our CRC32 against zlib's. */
import { createHash } from 'node:crypto'
import { crc32 as zlib } from 'node:zlib'
import { expect, test } from 'vitest'
import { crc32 } from '../../../shared/bytes/crc32.ts'

test('every length around the limits has the same sum, whatever precedes it', () => {
  const bytes = createHash('shake128', { outputLength: 70_000 }).digest()
  const lengths = [66_000, 1, 1200, 17_600, 16_300].flatMap(from =>
    Array.from({ length: 200 }, (_, i) => from + i),
  )
  const sums = (sum: typeof crc32) =>
    lengths.map(n => sum(bytes.subarray(n % 7, (n % 7) + n), bytes.readUInt32LE(n)))
  expect(sums(crc32)).toEqual(sums(zlib))
})
