/* Buffers are used again, but never while anybody may still read them. */
import { beforeEach, expect, test } from 'vitest'
import { freeSpares, giveSpare, takeSpare } from '../../../shared/bytes/spare-buffers.ts'
import { HeldShares, Shares } from '../../../shared/client/shares.ts'

beforeEach(freeSpares)

test.each([129, 1000, 8193, 60_000, 1_048_577])(
  'one for %i bytes wastes little, and is used again',
  bytes => {
    const spare = takeSpare(bytes)
    expect(spare.length / bytes).toSatisfy(ratio => ratio >= 1 && ratio < 1.25)
    giveSpare(spare)
    expect(takeSpare(bytes)).toBe(spare)
    expect(takeSpare(bytes)).not.toBe(spare)
  },
)

test.each([
  [[true, true], true],
  [[false, true], false],
  [[true], false],
])('when its two holders have sent it for sure (%j), a share is overwritten: %s', (sure, isOverwritten) => {
  const shares = new Shares()
  const share = shares.ofValue(Buffer.alloc(100_000, 'a'))
  const holders = [new HeldShares(), new HeldShares()]
  for (const holder of holders) holder.add(share, 100_000)
  for (const [at, isSure] of sure.entries()) holders[at].after(100_000, isSure)
  shares.ofValue(Buffer.alloc(100_000, 'b'))
  expect(Buffer.from(share.bytes).includes('b')).toBe(isOverwritten)
})
