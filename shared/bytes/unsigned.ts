/** Parses unsigned 64-bit integers as Redis does for the IDs of streams and the indexes of arrays. */

const UINT64_MAX = 2n ** 64n - 1n
const INT64_MAX = 2n ** 63n - 1n
const NUMBER = /^[ \t\n\v\f\r]*([+-]?)(\d+)$/
const CANONICAL = /^(0|-?[1-9]\d*)$/

/** Like C's strtoull, which accepts spaces and signs; but null for a negative int64 in canonical form. */
export function parseUnsigned(text: string): bigint | null {
  if (CANONICAL.test(text)) {
    const n = BigInt(text)
    if (n >= -INT64_MAX - 1n && n <= INT64_MAX) return n < 0n ? null : n
  }
  const found = NUMBER.exec(text)
  if (found === null) return null
  const n = BigInt(found[2]!)
  if (n > UINT64_MAX) return null
  return found[1] === '-' ? BigInt.asUintN(64, -n) : n
}
