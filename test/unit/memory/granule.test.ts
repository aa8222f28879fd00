// Each granule has room for the maxmemory that chooses it.
import { afterEach, expect, test } from 'vitest'
import { Arena } from '../../../server/memory/arena.ts'
import { capacityAdvice, granuleFor, setGranule } from '../../../server/memory/granule.ts'
import * as reference from '../../../server/memory/reference.ts'
import { leaves } from '../../../server/memory/reserve.ts'
import { classSize } from '../../../server/memory/size-classes.ts'

const MIB = 2 ** 20
const GIB = 2 ** 30

afterEach(() => setGranule(8))

test('the smallest is chosen', () => {
  const limits = [0, 1, 32, 33, 50, 51, 100, 101, 200, 9999]
  expect(limits.map(gib => granuleFor(gib * GIB))).toEqual([8, 8, 8, 16, 16, 32, 32, 64, 64, 64])
})

test.each([8, 16, 32, 64])('a reference counts granules of %i bytes', granule => {
  setGranule(granule)
  const { byteIndex, doubleIndex, pageIndex, segmentIndex, unitIndex, wordIndex } = reference
  for (const ref of [1, 123_456_789, 2 ** 31 - 1, -(2 ** 31), -2]) {
    const address = (ref >>> 0) * granule
    expect([segmentIndex(ref), pageIndex(ref), unitIndex(ref)]).toEqual(
      [MIB, 65536, 4096].map(size => Math.floor(address / size)),
    )
    expect([byteIndex(ref), wordIndex(ref), doubleIndex(ref)]).toEqual(
      [1, 4, 8].map(size => (address % MIB) / size),
    )
    expect(reference.advanced(reference.unitReference(unitIndex(ref)), address % 4096)).toBe(ref)
  }
})

test.each([50, 100, 200])('the addresses suffice for %i GiB in blocks of any one size', gib => {
  setGranule(granuleFor(gib * GIB))
  const large = Array.from({ length: 300 }, (_, n) => (n + 4) * 4096)
  for (const size of [...classSize, ...large]) {
    const arena = new Arena()
    const segments = arena.vacant() / MIB
    let inFirst = 0
    while (reference.segmentIndex(arena.alloc(size)) === 1) inFirst = arena.used
    expect((inFirst * segments) / GIB, `blocks of ${size}`).toBeGreaterThan(gib)
    for (const chunk of arena.pool.inUse()) chunk.transfer(0)
  }
})

test('an arena is full before an int32 cannot count its blocks', () => {
  setGranule(32)
  const arena = new Arena()
  const others = 2 ** 31 - 5_000_000
  arena.countSmallBlocks(others)
  const refs: number[] = []
  while (refs.length < 5_000_000 && arena.fits(leaves.request, 0)) refs.push(arena.alloc(8))
  expect(arena.crowded).toBe(true)
  expect(others + refs.length).toBeLessThan(2 ** 31)
  for (const ref of refs) arena.free(ref, 8)
  expect(arena.fits(leaves.request, 0)).toBe(true)
})

test('the advice names what helps', () => {
  expect(capacityAdvice(32 * GIB)).toBeNull()
  expect(capacityAdvice(33 * GIB)).toMatch(/32 GiB on\. For more, restart .* first\.$/)
  expect(capacityAdvice(201 * GIB)).toMatch(/restart .* shards\.$/)
  expect(capacityAdvice(201 * GIB, 200 * GIB)).toMatch(/200 GiB on\. Divide/)
})
