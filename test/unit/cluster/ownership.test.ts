/* The slot register, and the protocol that moves a slot. MODEL_MIGRATIONS=3 tries 1.4 million states. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { parseRegisters } from '../../../server/cluster/core/ownership/registers.ts'
import {
  type EntryRange,
  isLater,
  parseEntries,
  SlotRegister,
} from '../../../server/cluster/core/ownership/slot-register.ts'
import { explore, RULES } from './ownership-model.ts'

const [A, B] = ['a'.repeat(40), 'b'.repeat(40)]
const migrations = Number(process.env.MODEL_MIGRATIONS ?? 2)

describe('in every order of events', () => {
  test.each([false, true])(
    'one shard serves a slot, with every replicated write, and each migration ends (quorum writes: %s)',
    { tags: 'long' },
    isQuorum => {
      const { states, violation } = explore({ isQuorum, migrations, failovers: 2, writes: 1 })
      expect(violation).toBe(null)
      expect(states).toBeGreaterThan(10_000)
    },
  )

  test.each(RULES)('that needs the rule: %s', without => {
    const isQuorum = without.startsWith('with quorum writes')
    expect(explore({ isQuorum, migrations: 2, failovers: 2, writes: 1, without }).violation).not.toBe(null)
  })
})

const range = fc
  .record({
    first: fc.constantFrom(0, 1, 2, 5, 6, 16380),
    length: fc.nat(3),
    entry: fc.record({
      version: fc.bigInt(0n, 2n),
      stage: fc.constantFrom('accepted', 'final', 'refused', 'released'),
      shard: fc.constantFrom(A, B),
      source: fc.constantFrom('', A, B),
    }),
  })
  .map(({ first, length, entry }): EntryRange => ({ first, last: first + length, entry: { ...entry } }))

function registerOf(ranges: readonly EntryRange[]): SlotRegister {
  const register = new SlotRegister()
  for (const each of ranges) register.merge([each])
  return register
}

test('a register has the latest entry for each slot, in whatever order it hears them', async () => {
  await fc.assert(
    fc.property(fc.array(range), fc.nat(10), (ranges, cut) => {
      const register = registerOf(ranges)
      for (const slot of [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 16379, 16380, 16383]) {
        const entries = ranges
          .filter(({ first, last }) => first <= slot && slot <= last)
          .map(each => each.entry)
        expect(register.get(slot)).toEqual(entries.reduce((a, b) => (isLater(b, a) ? b : a), null))
      }
      const other = registerOf(ranges.slice(cut).reverse())
      other.merge(parseEntries(registerOf(ranges.slice(0, cut)).text)!)
      expect(other.text).toBe(register.text)
    }),
  )
})

test.each([
  '',
  ';',
  `;${A};0-16384:1:1:0`,
  `;${A};5-4:1:1:0`,
  `;${A};0-5:1:1:0,5-6:1:1:0`,
  `;${A};0-5:1:1:1`,
  `;${A};0-5:1:4:0`,
  `;${A};0-5:9999999999999999999:1:0`,
  `${A}:${B};;`,
  `${A}:x:1;;`,
])('the text "%s" is no registers', text => {
  expect(parseRegisters(text)).toBe(null)
})
