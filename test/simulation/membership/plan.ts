/* What a seed stands for in the runs with a record: up to nine servers, and any number of wiped disks. */
import type { QuorumFaultKind } from '../quorum/faults.ts'
import { type QuorumPlan, quorumPlanOf } from '../quorum/plan.ts'
import type { Fault } from '../scenarios/plan.ts'
import { SeededRandom } from '../world/random.ts'

export const CHANGES = ['replace', 'add', 'remove', 'drain', 'replace sentinel', 'found again'] as const
export type Change = (typeof CHANGES)[number]
export type MembersFaultKind = QuorumFaultKind | Change | 'wiped disks' | 'halves'

export interface MembersPlan extends Omit<QuorumPlan, 'faults'> {
  /** The further servers are learners. */
  readonly voters: number
  /** The faults begin together with the founding. */
  readonly isEarly: boolean
  readonly faults: readonly Fault<MembersFaultKind>[]
}

const FAULTS_END_MS = 1500
const ACCIDENTS: MembersFaultKind[] = [
  'kill',
  'power loss',
  'empty disk',
  'pause',
  'partition',
  'cut links',
  'reset',
  'delay',
  'slow disk',
  'promotion',
  'usurper',
  'failover',
  'swapped addresses',
]

export function membersPlanOf(seed: number): MembersPlan {
  const { quorum, setup } = quorumPlanOf(seed)
  const random = new SeededRandom(seed ^ 0x5eed)
  const servers = random.pick([3, 3, 3, 3, 4, 5, 6, 7, 9])
  const kinds: MembersFaultKind[] = [
    random.pick(['wiped disks', 'wiped disks', 'halves', 'empty disk']),
    random.pick(['halves', ...ACCIDENTS]),
    random.pick(ACCIDENTS),
    random.pick(CHANGES),
    random.pick(CHANGES),
  ]
  const faults: Fault<MembersFaultKind>[] = []
  for (let atMs = random.between(0, 40); atMs < FAULTS_END_MS;) {
    faults.push({
      atMs,
      kind: random.pick(kinds),
      ms: random.pick([5, 50, 200, 900]),
      dice: random.below(10_000),
    })
    atMs += random.between(0, random.pick([10, 100, 600, 1000]))
  }
  return {
    seed,
    setup: { ...setup, servers },
    quorum: {
      ...quorum,
      mode: seed % 7 === 0 ? 'no' : quorum.mode,
      late: false,
      ambush: undefined,
      priorities: [],
    },
    voters: random.pick([3, 5, 9]),
    isEarly: random.chance(0.3),
    faults,
  }
}
