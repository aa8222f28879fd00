// A new HyperLogLog of a few registers: writing it at once produces the same bytes as raising the registers
// one by one, which are Redis's bytes. Merging dense ones by vectors is like merging them register by register.
import { array, assert, constantFrom, integer, oneof, property, tuple } from 'fast-check'
import { describe, expect, it } from 'vitest'
import { denseGet, densePut } from '../../../server/values/hyperloglog/dense.ts'
import { estimate } from '../../../server/values/hyperloglog/estimate.ts'
import { FEW_MAX, FewRegisters } from '../../../server/values/hyperloglog/few-registers.ts'
import {
  DENSE,
  DENSE_LENGTH,
  RANK_MAX,
  REGISTERS,
  writeHeader,
} from '../../../server/values/hyperloglog/form.ts'
import { HyperLogLog } from '../../../server/values/hyperloglog/hyperloglog.ts'
import { Dice } from '../keyspace/world.ts'

const SPARSE_MAX = 3000

const index = oneof(integer({ min: 0, max: REGISTERS - 1 }), constantFrom(0, 1, 2, 64, 65, REGISTERS - 1))
const rank = oneof(integer({ min: 1, max: 8 }), integer({ min: 1, max: RANK_MAX }))

describe('a new HyperLogLog', () => {
  it('is the same whether its registers are raised one by one or written at once', async () => {
    const few = new FewRegisters()
    const atOnce = new HyperLogLog()
    const oneByOne = new HyperLogLog()
    let written = 0
    await assert(
      property(array(tuple(index, rank), { maxLength: FEW_MAX }), registers => {
        few.count = 0
        oneByOne.create()
        for (const [index, rank] of registers) {
          expect(few.raise(index, rank)).toBe(oneByOne.raise(index, rank, SPARSE_MAX))
        }
        if (!atOnce.createOf(few, SPARSE_MAX)) return
        written++
        const [ours, theirs] = [atOnce, oneByOne].map(({ bytes, length }) => bytes.slice(0, length))
        expect(ours).toEqual(theirs)
      }),
      { numRuns: 1000 },
    )
    expect(written).toBeGreaterThan(100)
  })
})

it.each([0, 1, 7])('dense HyperLogLogs at offset %i merge to the maximum of each register', at => {
  const dice = new Dice(at + 1)
  const workbench = new HyperLogLog()
  const ranks = new Uint8Array(REGISTERS)
  const expected = new Uint8Array(REGISTERS)
  const bytes = new Uint8Array(at + DENSE_LENGTH)
  writeHeader(bytes, at, DENSE)
  for (const limit of [2, 8, 64]) {
    for (let i = 0; i < REGISTERS; i++) densePut(bytes, at, i, dice.below(limit))
    expect(workbench.merge(bytes, at, DENSE_LENGTH, ranks)).toBe(true)
    for (let i = 0; i < REGISTERS; i++) expected[i] = Math.max(expected[i]!, denseGet(bytes, at, i))
    expect(Buffer.compare(ranks, expected)).toBe(0)
    for (let i = 0; i < REGISTERS; i++) densePut(bytes, at, i, expected[i]!)
    const histogram = new Int32Array(64)
    for (const rank of expected) histogram[rank]!++
    expect(workbench.countRanks(ranks)).toBe(estimate(histogram))
    expect(workbench.count(bytes, at, DENSE_LENGTH)).toBe(estimate(histogram))
  }
})

it('raising all registers at once gives the bytes of raising them one by one', () => {
  const dice = new Dice(1)
  const atOnce = new HyperLogLog()
  const oneByOne = new HyperLogLog()
  const forms = new Set<boolean>()
  for (let round = 0; round < 300; round++) {
    // Close registers of few ranks make runs that are split and joined; high ranks make it dense.
    const span = [12, 60, REGISTERS][round % 3]!
    const first = round % 2 === 0 ? 0 : REGISTERS - span
    const rankMax = [1, 2, 2, 3, 63][round % 5]!
    const ranks = new Uint8Array(REGISTERS)
    oneByOne.create()
    for (let left = dice.below(100); left > 0; left--) {
      const index = first + dice.below(span)
      ranks[index] = Math.max(ranks[index]!, 1 + dice.below(rankMax))
      if (dice.below(2) === 0) oneByOne.raise(index, ranks[index]!, 200)
    }
    atOnce.load(oneByOne.bytes, 0, oneByOne.length)
    expect(atOnce.raiseAll(ranks, 200)).toBe(true)
    for (let i = 0; i < REGISTERS; i++) if (ranks[i]! > 0) oneByOne.raise(i, ranks[i]!, 200)
    const [ours, theirs] = [atOnce, oneByOne].map(({ bytes, length }) => bytes.subarray(0, length))
    expect(Buffer.compare(ours!, theirs!), `round ${round}`).toBe(0)
    forms.add(atOnce.isSparse)
  }
  expect(forms.size).toBe(2)
})
