/**
 * The longest common subsequence by the textbook table (Wagner and Fischer), traced back from the end. A cell
 * is one bit, which is 0 where the length exceeds that of the cell to its left, so one addition computes a
 * word of cells. If several subsequences have the same length, the one that is found is visible to clients:
 * like Redis's, the trace goes back in the second string first.
 */
interface Match {
  aAt: number
  bAt: number
  length: number
}

export interface CommonSubsequence {
  length: number
  /** The runs of bytes that are contiguous in both strings, the last one first. */
  matches: Match[]
}

/** The table is made of strips of so many columns, with a word per row; its next bit is the carry. */
const STRIP = 30
const CELLS = 2 ** STRIP - 1

/** For each byte, the columns of the current strip that have it. */
const columns = new Int32Array(256)
/** Allocating a table would take longer than comparing short strings. */
const smallTable = new Int32Array(512)

export function longestCommonSubsequence(a: Uint8Array, b: Uint8Array): CommonSubsequence {
  const words = a.length * Math.ceil(b.length / STRIP)
  const table = words <= smallTable.length ? smallTable : new Int32Array(words)
  for (let from = 0, at = 0; at < words; from += STRIP) {
    const to = Math.min(from + STRIP, b.length)
    for (let j = from; j < to; j++) columns[b[j]!]! |= 1 << (j - from)
    for (let i = 0, row = CELLS; i < a.length; i++, at++) {
      const equal = columns[a[i]!]!
      const carry = from === 0 ? 0 : table[at - a.length]! >> STRIP
      const word = (row + (row & equal) + carry) | (row & ~equal)
      table[at] = word
      row = word & CELLS
    }
    for (let j = from; j < to; j++) columns[b[j]!] = 0
  }
  const matches = trace(a, b, table)
  return { length: matches.reduce((sum, { length }) => sum + length, 0), matches }
}

function trace(a: Uint8Array, b: Uint8Array, table: Int32Array): Match[] {
  const matches: Match[] = []
  let i = a.length
  let j = b.length
  let length = 0
  while (i > 0 && j > 0) {
    if (a[i - 1] === b[j - 1]) {
      i--
      j--
      length++
      continue
    }
    if (length > 0) matches.push({ aAt: i, bAt: j, length })
    length = 0
    const word = table[Math.floor((j - 1) / STRIP) * a.length + i - 1]!
    if ((word & (1 << ((j - 1) % STRIP))) === 0) i--
    else j--
  }
  if (length > 0) matches.push({ aAt: i, bAt: j, length })
  return matches
}
