// A new HyperLogLog of a few registers: writing it at once produces the same bytes as raising the registers
// one by one, which are Redis's bytes. Merging dense ones by vectors is like merging them register by register.
import { array, assert, constantFrom, integer, oneof, property, tuple } from 'fast-check'
import { describe, expect, it } from 'vitest'
import { denseGet, densePut } from '../../../server/values/hyperloglog/dense.ts'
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
  it('is the same whether its registers are raised one by one or written at once', () => {
    const few = new FewRegisters()
    const atOnce = new HyperLogLog()
    const oneByOne = new HyperLogLog()
    let written = 0
    assert(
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
    expect(workbench.countRanks(ranks)).toBe(workbench.count(bytes, at, DENSE_LENGTH))
  }
})
