/* Seeds in which the checksum file or the replicas know too little of a damaged server. */
import { vi } from 'vitest'
import { LOSS } from '../checkers/alarms.ts'
import { keepFinds } from '../keep-finds.ts'
import { damagePlanOf } from './plan.ts'

const seeds = {
  'a checksum file that is removed under a running server is made anew': 2000146,
  'an unknown command after an old checksum file is damage': 2000534,
  'so it is in what a loss of power has left unsummed': 2001627,
  'a base of commands has a checksum of its own': 2000712,
  'a primary with a damaged checksum file serves no unverified file': 2001681,
  'replicas that never followed a damaged primary have it replaced': 2001038,
  'an election waits for the member that has the last write before a loss of power': 2001730,
  'a write that the checksum file lacks after a loss of power is verified': 2011227,
  'so is one behind an old checksum file': 2011740,
  'the scrub finds an unreadable checksum file although that is being written': 2011351,
  'a leader that has lost its state drops its former ID before it joins': 2100918,
  'the sum of quorum.state counts, in whatever order its fields are': 2101463,
  'so a wrong bit there is not saved again with a new sum': 2101638,
}

const inCluster = {
  'a replica does not continue from a wrong bit after its checksum file': 2011610,
  'and answers no reads with it': 2011083,
  'the scrub finds a manifest that was damaged during the load': 2011167,
  'a primary passes on no wrong bit that its checksum file did not cover': 2010637,
  'a save right after a full sync does not cost a member its vote': 2010902,
  'a nodes.conf with a lost end and a wrong bit is no edit': 2100072,
  'nor is it if it ends within its last line': 2200416,
  'a primary that no replica can replace gets its nodes.conf from the others': 2000068,
  'without a checksum file, an unknown command in a replicated log is damage': 2300077,
}

vi.stubEnv('DAMAGE', 'one')
keepFinds(Object.entries(seeds).map(([what, seed]) => [what, 'HARMED', damagePlanOf(seed, 'sentinels')]))
keepFinds(Object.entries(inCluster).map(([what, seed]) => [what, 'HARMED', damagePlanOf(seed, 'cluster')]))
vi.stubEnv('DAMAGE', 'rollback')
keepFinds([['a member reports what a rollback has cost in its absence', LOSS, damagePlanOf(72, 'sentinels')]])
vi.unstubAllEnvs()
