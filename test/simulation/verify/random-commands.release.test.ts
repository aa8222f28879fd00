/* Every command has the same result on a replica. FUZZ_SEED=n tries other requests, and FUZZ_SIZE=n more. */
import { expect, test } from 'vitest'
import { withRepeats } from '../../support/suite.ts'
import { runRandomCommands } from './random-commands.ts'

const seeds = process.env.FUZZ_SEED === undefined ? [1, 2] : [Number(process.env.FUZZ_SEED)]

withRepeats(
  test,
  seeds.slice(0, 1),
  seeds.slice(1),
)('the members are equal after random commands, seed %i', seed => {
  const { found, refused } = runRandomCommands(seed, 12 * Number(process.env.FUZZ_SIZE ?? 1))
  expect(found).toEqual([])
  // A new write that chance does not get right needs an example in random-commands.ts.
  expect(refused).toEqual(['CLUSTER FLUSHSLOT', 'FUNCTION RESTORE'])
})
