/* Gives a plan of any family the form of `holdfast up`, and the faults of other families that fit it. */
import { storeOf } from '../backup/backup-run.ts'
import { CHANGES } from '../membership/plan.ts'
import { QUICK_SCRUB } from '../scenarios/run.ts'
import type { AnyPlan } from '../scenarios/run-plan.ts'
import { QUORUM_STRAINS, strained } from '../scenarios/strains.ts'
import { SeededRandom } from '../world/random.ts'

const PERSISTENCE = /^(appendonly|appendfsync|save) /

/** Each mention of a kind is one chance. */
const thrice = (kind: string): string[] => [kind, kind, kind]

/** The kinds that a plan's own family does not draw. */
function foreignTo(plan: AnyPlan, random: SeededRandom): string[] {
  const damage = ['damaged file', 'damaged file']
  const changes = [random.pick(CHANGES), random.pick(CHANGES)]
  if ('damage' in plan) return ['scripts', 'scripts', 'long commands']
  if ('sites' in plan) return [...damage, 'scripts', 'long commands', 'slow syncs', 'hung disk']
  if ('voters' in plan) return [...damage, ...QUORUM_STRAINS, 'long commands', 'slow syncs', 'hung disk']
  if ('shardMode' in plan) return [...damage, 'replace node', 'replace node', 'save', 'full disk']
  if ('cluster' in plan) return [...damage, 'replace node', 'replace node', 'slow syncs']
  return [...damage, ...changes, ...('quorum' in plan ? [] : ['long commands', 'slow syncs'])]
}

/** Every fifth seed stays as it is, and so does a plan that attacks the founding of its sync set. */
export function likeUp(plan: AnyPlan): AnyPlan {
  const { seed, setup, quorum } = plan
  if (seed % 5 === 0 || quorum?.ambush !== undefined) return plan
  const random = new SeededRandom(seed ^ 0x0b0b0000)
  const hasProxy = !('shards' in setup)
  const keepsOwn = random.chance(0.5) && setup.directives.includes('appendonly yes')
  const directives = setup.directives.filter(line => keepsOwn || 'damage' in plan || !PERSISTENCE.test(line))
  if (!('damage' in plan) && random.chance(0.5)) directives.push(QUICK_SCRUB)
  const kinds = [...(hasProxy ? thrice('proxy crash') : []), ...thrice('users'), ...foreignTo(plan, random)]
  const isCalm = plan.faults.every(({ kind }) => kind === 'long commands')
  return {
    backups: { ...storeOf(random), skewMs: 0, moments: 1 },
    ...(hasProxy && { proxies: 'one' }),
    ...plan,
    ...(quorum && { quorum: { ...quorum, late: false }, voters: plan.voters ?? setup.servers }),
    up: true,
    setup: { ...setup, directives },
    faults: isCalm ? plan.faults : strained(random.below(2 ** 31), plan.faults, kinds),
  }
}
