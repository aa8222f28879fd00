// The table of bits finds the same subsequence as a table of lengths.
import { expect, test } from 'vitest'
import { longestCommonSubsequence } from '../../../server/commands/string/longest-common.ts'
import { Dice } from '../keyspace/world.ts'

/** The positions of the common bytes, the last first. */
function byLengths(a: Uint8Array, b: Uint8Array): string[] {
  const table = [new Int32Array(b.length + 1)]
  for (const byte of a) {
    const above = table.at(-1)!
    const row = new Int32Array(b.length + 1)
    for (let j = 0; j < b.length; j++)
      row[j + 1] = byte === b[j] ? above[j]! + 1 : Math.max(above[j + 1]!, row[j]!)
    table.push(row)
  }
  const pairs: string[] = []
  for (let i = a.length, j = b.length; i > 0 && j > 0;) {
    if (a[i - 1] === b[j - 1]) pairs.push(`${--i} ${--j}`)
    else if (table[i - 1]![j]! > table[i]![j - 1]!) i--
    else j--
  }
  return pairs
}

test.each([1, 2, 5, 256])('strings of %i different bytes', letters => {
  const dice = new Dice(letters)
  const strings = () =>
    [0, 1, 29, 30, 31, 60, 61, 200].map(length => Uint8Array.from({ length }, () => dice.below(letters)))
  for (const a of strings()) {
    for (const b of strings()) {
      const found = longestCommonSubsequence(a, b)
      const pairs = found.matches.flatMap(({ aAt, bAt, length }) =>
        Array.from({ length }, (_, i) => `${aAt + i} ${bAt + i}`).reverse(),
      )
      expect(pairs).toEqual(byLengths(a, b))
      expect(found.length).toBe(pairs.length)
    }
  }
})
