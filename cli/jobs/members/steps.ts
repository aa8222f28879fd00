/**
 * The way from one list of members to another, as a pure function. Members come before others go, and dead
 * ones go before live ones, so no step has a smaller majority than the first or the last.
 */
import { MEMBERS_MAX } from '../../../server/quorum/sync-set.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { entryOf } from '../../core/deployment/model.ts'
import { addressText } from '../../core/io/address.ts'
import { nameOf, Refusal } from '../../core/operation/refusal.ts'
import { count } from '../../core/output/output.ts'

export type Members = readonly DeploymentMember[]

export interface Edit {
  readonly act: 'add' | 'promote' | 'drain' | 'resume' | 'place' | 'hand-over' | 'demote' | 'remove'
  /** As the record has it afterwards. */
  readonly member: DeploymentMember
}

export interface Situation {
  readonly present: Members
  /** A standby site has none. */
  readonly primary?: DeploymentMember | undefined
  readonly hasSyncSet: boolean
  /** The primary's `min-replicas-to-write`. */
  readonly minReplicas: number
  /** True of a newcomer, because its step waits for it. */
  isUp(member: DeploymentMember): boolean
  /** Those that will be up when they have their data. */
  readonly loading?: Members
}

export const isVoter = (member?: DeploymentMember): boolean =>
  member?.kind === 'server' && member.role === 'voter'

/** @throws Refusal */
export function stepsTo(wanted: Members, situation: Situation): Edit[] {
  refuseLoss(wanted, situation)
  const steps: Edit[] = []
  let { present, primary } = situation
  for (;;) {
    const step = nextStep(present, wanted, primary, situation)
    if (step === undefined) return steps
    steps.push(step)
    if (step.act === 'hand-over') primary = undefined
    else present = after(present, step)
  }
}

function nextStep(
  present: Members,
  wanted: Members,
  primary: DeploymentMember | undefined,
  { isUp }: Situation,
): Edit | undefined {
  const hasRoom = present.filter(isVoter).length < MEMBERS_MAX
  for (const member of wanted) {
    const entry = entryOf(present, member)
    if (entry === undefined)
      return { act: 'add', member: member.kind === 'server' ? { ...member, role: 'learner' } : member }
    if (isVoter(member) && !isVoter(entry) && hasRoom)
      return { act: 'promote', member: { ...entry, role: 'voter' } }
    if (member.machine !== entry.machine)
      return { act: 'place', member: { ...entry, machine: member.machine } }
    if (!member.drained !== !entry.drained)
      return {
        act: member.drained ? 'drain' : 'resume',
        member: { ...entry, drained: member.drained || undefined },
      }
  }
  const going = present.flatMap((entry): Edit[] => {
    const member = entryOf(wanted, entry)
    if (member === undefined) return [{ act: 'remove', member: entry }]
    return isVoter(entry) && !isVoter(member)
      ? [{ act: 'demote', member: { ...entry, role: 'learner' } }]
      : []
  })
  const dead = going.find(({ member }) => !isUp(member))
  if (dead !== undefined || primary === undefined) return dead ?? going[0]
  const fit = successorsIn(wanted).filter(member => isUp(member) && isVoter(entryOf(present, member)))
  if (fit.length > 0 && !entryOf(fit, primary)) return { act: 'hand-over', member: primary }
  return going.find(({ member }) => !entryOf([primary], member))
}

/**
 * The steps of one version. Dead servers go together, because after one the rest might lack a majority. A
 * learner that waits for a vote gets it as it becomes free, so that no interruption leaves it without.
 */
export function together(first: Edit, later: readonly Edit[], { isUp }: Situation): Edit[] {
  const buries = ({ act, member }: Edit): boolean =>
    act === 'remove' && member.kind === 'server' && !isUp(member)
  const steps = buries(first) ? [first, ...later.filter(buries)] : [first]
  const freed = steps.filter(({ act, member }) => act === 'remove' && isVoter(member)).length
  return [...steps, ...later.filter(({ act }) => act === 'promote').slice(0, freed)]
}

export function successorsIn(wanted: Members): DeploymentMember[] {
  return wanted.filter(member => isVoter(member) && !member.drained)
}

/** A sentinel that has moved with its file is listed once. */
export function after(present: Members, { act, member }: Edit): DeploymentMember[] {
  if (act === 'add') return [...present.filter(({ id }) => id === undefined || id !== member.id), member]
  const entry = entryOf(present, member)
  return present.flatMap(each => (each !== entry ? [each] : act === 'remove' ? [] : [member]))
}

export function refuseSize(members: Members): void {
  const voters = members.filter(isVoter).length
  if (voters === 0) throw new Refusal('no server would vote')
  if (voters > MEMBERS_MAX)
    throw new Refusal(`at most ${MEMBERS_MAX} servers can vote; further ones can be added with --learner`)
  const twin = members.find((member, at) => entryOf(members.slice(0, at), member))
  if (twin !== undefined) throw new Refusal(`${nameOf(twin)} is named twice`)
}

/** Where a majority is missing already, a change that does not make it worse may be the repair. */
function refuseLoss(wanted: Members, situation: Situation): void {
  const { present, primary, hasSyncSet, minReplicas, isUp, loading = [] } = situation
  const stateOf = (each: DeploymentMember): string =>
    isUp(each) ? 'drained' : entryOf(loading, each) ? 'loading' : 'down'
  refuseSize(wanted)
  const wayOn = (group: Members): string => {
    const staying = group.filter(each => entryOf(wanted, each))
    const drained = staying.find(each => each.drained && isUp(each))
    if (drained) return `first run "holdfast members resume ${drained.host}"`
    const late = staying.find(each => entryOf(loading, each))
    if (late) return `first wait until "holdfast status" shows that ${addressText(late)} has its data`
    const down = staying.find(each => !isUp(each))
    if (down === undefined) return 'first run "holdfast members add <new host>"'
    const isHostUp = present.some(each => each.kind !== 'proxy' && each.host === down.host && isUp(each))
    const name = isHostUp ? addressText(down) : down.host
    return `first start ${name}, or run "holdfast members replace ${name} <new host>"`
  }
  const groups = { voter: isVoter, sentinel: ({ kind }: DeploymentMember) => kind === 'sentinel' }
  for (const [noun, belongs] of Object.entries(groups)) {
    const isAway = (member: DeploymentMember): boolean =>
      !isUp(member) || (member.drained === true && (hasSyncSet || noun === 'sentinel'))
    const marginOf = (group: Members): number => group.length - 2 * group.filter(isAway).length
    const [before, left] = [present.filter(belongs), wanted.filter(belongs)]
    if (left.length === 0 && before.length > 0) throw new Refusal(`no ${noun} would be left`)
    if (marginOf(left) > 0 || marginOf(left) >= marginOf(before)) continue
    const away = left.filter(isAway).map(each => `${addressText(each)} ${stateOf(each)}`)
    throw new Refusal(
      `it would leave ${left.length - away.length} of ${count(left.length, noun)}, ` +
        `which is no majority (${away.join(', ')}); ${wayOn(before)}`,
    )
  }
  const isLastResort = primary?.drained && isVoter(entryOf(wanted, primary))
  if (!isLastResort && !successorsIn(wanted).some(isUp))
    throw new Refusal(`no voter could be the primary; ${wayOn(present.filter(isVoter))}`)
  const replicasIn = (members: Members): number =>
    Math.max(0, members.filter(each => each.kind === 'server' && isUp(each) && !each.drained).length - 1)
  const replicas = replicasIn(wanted)
  if (replicas < Math.min(minReplicas, replicasIn(present)))
    throw new Refusal(
      `it would leave ${count(replicas, 'replica')}, and min-replicas-to-write is ${minReplicas}; ` +
        wayOn(present.filter(({ kind }) => kind === 'server')),
    )
}

/** Others may have failed since these were drained, so it is judged as if they were drained now. */
export function refuseStop(
  wanted: Members,
  situation: Situation,
  stops: (member: DeploymentMember) => boolean,
): void {
  const resumed = (member: DeploymentMember): DeploymentMember =>
    stops(member) ? { ...member, drained: false } : member
  refuseLoss(wanted, {
    ...situation,
    present: situation.present.map(resumed),
    primary: situation.primary && resumed(situation.primary),
  })
}

export function describe({ act, member }: Edit): string {
  const name = nameOf(member)
  return {
    add: member.kind === 'server' ? `Copy the data to ${name}, and add it as a learner.` : `Add ${name}.`,
    promote: `Let ${name} vote.`,
    drain: `Drain ${name}.`,
    resume: `Resume ${name}.`,
    place: `Note that ${name} is on ${member.machine ?? member.host}.`,
    'hand-over': `Move the primary away from ${addressText(member)}, by a planned failover.`,
    demote: `Make ${name} a learner.`,
    remove: `Remove ${name}.`,
  }[act]
}
