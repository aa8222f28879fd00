/* When shortages begin and end, and when clocks count as different. */
import { expect, test } from 'vitest'
import { clockOffset, skewOf } from '../../../shared/health/clocks.ts'
import { isSameDisk, Shortages } from '../../../shared/health/shortages.ts'

const MIB = 2 ** 20

/** The condition at each of these amounts of free space, in turn. All sizes are in MiB. */
function onDisk(total: number, data: number, frees: number[], isSaving = false): string {
  const shortages = new Shortages()
  const need = { reserve: 1024 * MIB, snapshot: data * MIB }
  const at = (free: number) =>
    shortages.ofDisk('disk-low', { path: '/d', free: free * MIB, total: total * MIB }, need, isSaving)
  return frees.map(free => [...at(free)][0]?.code ?? '-').join(' ')
}

test('a disk is low while a rewrite still fits, and stays so until there is room to spare', () => {
  expect(onDisk(1000, 200, [401, 399, 401, 0, 1.5, 3, 481])).toBe(
    '- disk-low disk-low disk-full disk-full disk-low -',
  )
})

test('neither a large disk at 99 % nor the file of a running rewrite is a condition', () => {
  expect(onDisk(1_000_000, 200, [10_000])).toBe('-')
  expect(onDisk(1000, 200, [250, 99], true)).toBe('- disk-low')
})

test('a thread is starved if it waits more than it runs, and is not idle', () => {
  const shortages = new Shortages()
  const isStarved = (running: number, waiting: number) =>
    [...shortages.ofProcessor({ running, waiting })].length
  expect([
    isStarved(0.001, 0.02),
    isStarved(0.6, 0.35),
    isStarved(0.3, 0.6),
    isStarved(0.6, 0.35),
    isStarved(0.9, 0.1),
  ]).toEqual([0, 0, 1, 1, 0])
})

test('a slow answer is no skew, and hides no large one', () => {
  const primary = clockOffset('1000000000', 0, 1)
  const read = (aheadMs: number, tookMs: number) =>
    skewOf(clockOffset(`${1e9 + 1000 * aheadMs}`, 0, tookMs), primary)
  expect([read(0, 30_000), read(30_000, 30_000), read(1500, 1)]).toEqual([0, 0, 0])
  expect([read(3_615_000, 30_000), read(-3000, 1)]).toEqual([3600, -3])
  expect(skewOf(clockOffset(undefined, 0, 1), primary)).toBe(0)
})

test('two volumes of one size are two disks', () => {
  const disk = (free: number) => ({ path: '', total: 8192 * MIB, free: free * MIB })
  expect([7999, 500].map(free => isSameDisk(disk(free), disk(8000)))).toEqual([true, false])
})
