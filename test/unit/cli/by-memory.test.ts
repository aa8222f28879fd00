/* The plan of `holdfast cluster rebalance --by memory`. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { planByMemory } from '../../../cli/jobs/cluster/by-memory.ts'
import { rangesOf } from '../../../cli/jobs/cluster/nodes.ts'
import { evenSlots, type Holding } from '../../../cli/jobs/cluster/plan.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import '../../support/property-seed.ts'

const MB = 1e6

/** The other slots have about `usual` bytes. */
function sizesWith(usual: number, large: Record<number, number>): number[] {
  return Array.from({ length: SLOT_COUNT }, (_, slot) => large[slot] ?? (usual * (7 + (slot % 7))) / 10)
}

function rebalanced(weights: number[], sizes: number[]) {
  const before = evenSlots(weights.length).map((slots, at) => ({ id: `${at}`, slots, weight: weights[at]! }))
  const moves = planByMemory(before, sizes)
  const goals = new Map(moves.flatMap(({ to, slots }) => slots.map(slot => [slot, to])))
  const owners = before.flatMap(({ id, slots }) => slots.map(slot => goals.get(slot) ?? id))
  const after = before.map(
    (each): Holding => ({ ...each, slots: [...owners.keys()].filter(slot => owners[slot] === each.id) }),
  )
  const bytes = after.map(({ slots }) => slots.reduce((sum, slot) => sum + sizes[slot]!, 0))
  return {
    moves,
    after,
    bytes,
    megabytes: bytes.map(each => Math.round(each / MB)),
    moved: [...goals.keys()],
  }
}

test('a large slot stays, and a range of the others makes room', () => {
  const { megabytes, moved, moves } = rebalanced([1, 1, 1], sizesWith(3000, { 5000: 11 * MB }))
  expect(megabytes).toEqual([20, 20, 20])
  expect(moved).not.toContain(5000)
  expect(moves.flatMap(({ slots }) => rangesOf(slots)).length).toBeLessThanOrEqual(3)
})

test('a slot above the share of a shard is left alone there, and the other shards are even', () => {
  const { megabytes, after } = rebalanced([1, 1, 1], sizesWith(1000, { 100: 500 * MB }))
  expect([megabytes, after[0]!.slots]).toEqual([[500, 8, 8], [100]])
})

test('large slots of one shard are parted', () => {
  const sizes = sizesWith(0, { 1: 100 * MB, 2: 100 * MB, 3: 100 * MB })
  expect(rebalanced([1, 1, 1], sizes)).toMatchObject({ megabytes: [100, 100, 100], moved: { length: 2 } })
})

test('weights divide the bytes, and 0 empties a shard also without data', () => {
  expect(rebalanced([2, 1, 0], sizesWith(3662, {})).megabytes).toEqual([40, 20, 0])
  const { after } = rebalanced([1, 1, 0], sizesWith(0, {}))
  expect(after.map(({ slots }) => slots.length)).toEqual([8192, 8192, 0])
})

test('nothing moves for a small difference, or without data', () => {
  expect(rebalanced([1, 1, 1], sizesWith(3000, { 1: 0.1 * MB })).moves).toEqual([])
  expect(rebalanced([1, 2, 1], sizesWith(0, {})).moves).toEqual([])
})

test('only large slots keep a shard above its share, and a second plan is empty', async () => {
  const weights = fc.array(fc.constantFrom(0, 0.5, 1, 1, 1, 3), { minLength: 1, maxLength: 6 })
  const large = fc.array(fc.tuple(fc.nat(SLOT_COUNT - 1), fc.nat(30 * MB)), { maxLength: 12 })
  const judge = (some: number[], usual: number, slots: [number, number][]): void => {
    const all = [...some, 1]
    const sizes = sizesWith(usual, Object.fromEntries(slots))
    const { after, bytes } = rebalanced(all, sizes)
    const total = bytes.reduce((a, b) => a + b)
    const unit = total / all.reduce((a, b) => a + b)
    for (const [at, weight] of all.entries()) {
      if (weight === 0) expect(after[at]!.slots).toEqual([])
      else expect(bytes[at]).toBeLessThanOrEqual(weight * unit + 0.01 * total + 6.1 * Math.max(...sizes))
    }
    expect(planByMemory(after, sizes)).toEqual([])
  }
  await fc.assert(fc.property(weights, fc.constantFrom(0, 10, 5000, 90_000), large, judge), {
    numRuns: Number(process.env.RUNS ?? 40),
  })
})
