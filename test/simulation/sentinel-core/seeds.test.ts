/* Random runs of the whole appliance. HOLDFAST_SEED=n repeats one; HOLDFAST_SEEDS=a-b runs a range. */

import { describe, expect, test } from 'vitest'
import { seedsOfSuite } from '../../support/suite.ts'
import { runSeed } from './chaos.ts'

const BATCH = 100

function seeds(): number[] {
  const one = process.env.HOLDFAST_SEED
  if (one !== undefined) return [Number(one)]
  const range = process.env.HOLDFAST_SEEDS
  if (range === undefined) return seedsOfSuite(30, 800)
  const [from, to] = range.split('-').map(Number) as [number, number]
  return Array.from({ length: to - from + 1 }, (_, i) => from + i)
}

describe('the appliance stays safe in chaos and heals in peace', () => {
  const all = seeds()
  for (let at = 0; at < all.length; at += BATCH) {
    const batch = all.slice(at, at + BATCH)
    test(`seeds ${batch[0]} to ${batch.at(-1)}`, () => {
      for (const seed of batch) expect(runSeed(seed).checks).toBeGreaterThan(0)
    })
  }
})

/** Fewer runs, because the faults above include single disks too. */
const DISK_SEEDS = seedsOfSuite(10, 100)

describe('disks that refuse', () => {
  const one = process.env.HOLDFAST_SEED
  const some = one === undefined ? DISK_SEEDS : [Number(one)]
  test.each(['for ever', 'for a while', 'after some writes'] as const)('%s', disks => {
    for (const seed of some) expect(runSeed(seed, { disks }).checks).toBeGreaterThan(0)
  })
})

test('a seed is the whole run', () => {
  expect(runSeed(7)).toEqual(runSeed(7))
})
