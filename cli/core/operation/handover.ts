/** The choice of the next primary and the order to hand over, for every job that moves a primary. */
import { describeSkew, skewBetween } from '../../../shared/health/clocks.ts'
import type { Fields } from '../../../shared/health/fields.ts'
import { answerOf, type Heard } from '../../../shared/health/observation.ts'
import { harmOfHandover } from '../../../shared/health/prospect.ts'
import { readInfo } from '../connect/info.ts'
import { answers, type Sentinel, type Server } from '../deployment/model.ts'
import { attempt } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'
import type { Operation } from './operation.ts'
import { harmText } from './prospect.ts'
import { Refusal } from './refusal.ts'

export interface Waivers {
  readonly ignoreClocks?: boolean | undefined
  readonly force?: boolean | undefined
  /** The command that has these flags, if any. */
  readonly command?: string
}

/**
 * The first by `replica-priority` that would be no worse a primary, by its health and its clock.
 * @param candidates at least one
 * @throws Refusal if each would be
 */
export function chooseHeir<S extends Heard<Fields>>(
  primary: Heard<Fields>,
  candidates: readonly S[],
  waivers: Waivers = {},
): S {
  const priorityOf = (server: S): number => readInfo(answerOf(server) ?? {}).priority ?? 0
  const ranked = candidates.toSorted((a, b) => priorityOf(a) - priorityOf(b))
  const heir = ranked.find(each => objectionTo(each, primary, waivers) === null)
  if (heir === undefined) throw new Refusal(objectionTo(ranked[0]!, primary, waivers)!)
  return heir
}

export function objectionTo(
  heir: Heard<Fields>,
  primary: Heard<Fields>,
  { force, ignoreClocks, command }: Waivers,
): string | null {
  const waiver = (flag: string): string =>
    command === undefined ? '' : `. To go on regardless, give "holdfast ${command}" the flag ${flag}`
  const skew = ignoreClocks ? 0 : skewBetween(answerOf(heir), answerOf(primary))
  if (skew !== 0) {
    const facts = describeSkew(heir.where, primary.where, skew)
    return `the clocks differ. ${facts} First synchronize the clocks${waiver('--ignore-clocks')}`
  }
  const harm = force ? undefined : harmOfHandover(primary, heir)
  return harm === undefined ? null : harmText(harm) + waiver('--force')
}

/** How well a sentinel leads a failover. In TILT it would accept the order, and sit on it. */
export const SKILL = { tilted: 0, plain: 1, coordinates: 2, takesHeir: 3 } as const

export function skillOf({ info }: Sentinel): number {
  if (info!.isTilted) return SKILL.tilted
  if (info!.isOurs) return SKILL.takesHeir
  return Number.parseInt(info!.valkeyVersion ?? '', 10) >= 9 ? SKILL.coordinates : SKILL.plain
}

/** Those that answer; the most capable of those that are up to date comes first. */
export function leadersAmong(sentinels: readonly Sentinel[]): Sentinel[] {
  const epochOf = ({ row }: Sentinel): number => Number(row!['config-epoch'])
  return sentinels.filter(answers).sort((a, b) => epochOf(b) - epochOf(a) || skillOf(b) - skillOf(a))
}

/** Begins a failover that loses no write. Outside of a cluster, one of `sentinels` leads it. */
export async function orderHandover(
  op: Operation,
  heir: Server,
  sentinels: readonly Sentinel[],
): Promise<void> {
  if (heir.info!.isCluster) return op.ask(heir, 'CLUSTER', 'FAILOVER')
  let reply: unknown = new Mistake('the sentinels that could lead the failover are down or in TILT')
  for (const leader of leadersAmong(sentinels).filter(each => skillOf(each) !== SKILL.tilted)) {
    reply = await attempt(
      op.ask(leader, 'SENTINEL', 'FAILOVER', leader.row!.name!, 'TO', heir.host, heir.port),
    )
    if (!(reply instanceof Mistake)) return
  }
  throw reply
}
