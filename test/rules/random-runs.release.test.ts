/* Random runs and their checkers can see what each rule of the protocol prevents. */
import { expect, test } from 'vitest'
import { quorumPlanOf } from '../simulation/quorum/plan.ts'
import { breaks } from '../simulation/scenarios/run-plan.ts'
import { withRepeats } from '../support/suite.ts'
import { without } from './switches.ts'

/** Where the search begins, to save time. After a change of the runs' timing it may have to go on. */
const FIRST_SEEDS = {
  'a write is confirmed when a majority has it': 1,
  'a read waits for what it shows': 1,
  'a primary without a lease does not reply': 118,
}
/** Clients notice these in the same ways. */
const FURTHER_SEEDS = {
  'a vote ends the old epoch': 278,
  'the candidate gets the most advanced data': 7,
  "data has an epoch only with that epoch's first entry": 342,
  'a member that may have lost writes does not vote': 1,
  'a majority agrees to each change of the set': 22,
  'a new leader waits for the end of the old lease': 182,
  'a write that is not confirmed in time gets no reply': 1,
}
const SEEDS_MAX = 1000
const OF_CLIENTS = ['lost', 'dirty', 'stale', 'writers']

withRepeats(
  test,
  Object.entries(FIRST_SEEDS),
  Object.entries(FURTHER_SEEDS),
)('clients notice without the rule: %s', async (rule, first) => {
  const plans = Array.from({ length: SEEDS_MAX }, (_, i) => quorumPlanOf(first + i))
  expect(await without(`quorum: ${rule}`, () => breaks(plans, OF_CLIENTS))).toBe(true)
})

test('in a cluster, a leader that confirms writes alone loses some', async () => {
  const directives = ['quorum-lease 300', 'quorum-timeout 300']
  const plans = Array.from({ length: 20 }, (_, at) => at + 1).map(seed => ({
    seed,
    setup: { shards: 2, servers: 6, nodeTimeoutMs: 500, directives },
    shardMode: 'receipt',
    faults: [0, 1, 2, 3].map(n => ({
      atMs: 100 + 200 * n,
      kind: 'struck leader',
      ms: 900,
      dice: 10 * seed + n,
    })),
  }))
  const rule = 'quorum: a write is confirmed when a majority has it'
  expect(await without(rule, () => breaks(plans, ['lost']))).toBe(true)
})
