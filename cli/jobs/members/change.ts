/** Brings the record to a wanted list of members, one step at a time, while the deployment serves. */

import type { DeploymentMember, DeploymentRecord } from '../../../shared/replication/deployment.ts'
import { answers, entryOf, isFedBy, type Member, memberAt } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { chooseHeir, orderHandover } from '../../core/operation/handover.ts'
import type { Operation, Plan } from '../../core/operation/operation.ts'
import { nameOf, Refusal, silenceOf } from '../../core/operation/refusal.ts'
import { checkChange, heirsIn, refuseAlias, refuseUnfit } from './checks.ts'
import { catchUp, giveId, giveMode, loadingOf, unlinked } from './enlist.ts'
import { type Kept, situationIn, withKeeper, writeRecord } from './keeper.ts'
import { lackInSentinels, lackInServers, lackOfRelief, sentinelsIn } from './settle.ts'
import { lackOfLink } from './site-link.ts'
import { after, describe, type Edit, isVoter, type Members, refuseStop, stepsTo, together } from './steps.ts'

/** What differs from the record at the start. All else stays, also if somebody changes it meanwhile. */
interface Wish {
  readonly put: Members
  readonly dropped: Members
  readonly resumed: Members
  readonly newProxies: Members
  readonly keepsMode: boolean
}

export interface ChangeOptions {
  /** Which drained members the caller will stop. That is checked even if they were drained before. */
  readonly willStop?: ((member: DeploymentMember) => boolean) | undefined
  /** Which members return to service, even if an earlier run has resumed them. */
  readonly returns?: ((member: DeploymentMember) => boolean) | undefined
  /** Which members replace others, even if an earlier run has listed them. */
  readonly isNew?: ((member: DeploymentMember) => boolean) | undefined
  /** The files of a new voter may be older than the last change of `quorum-writes`. */
  readonly keepsMode?: boolean
}

/**
 * Tells the plan, and then each step. New servers and sentinels must run; it waits for them.
 * @throws Mistake if the change is refused, or makes no progress
 */
export async function changeMembers(
  op: Operation,
  wanted: Members | ((present: Members) => Members),
  { willStop, ...options }: ChangeOptions = {},
): Promise<DeploymentRecord> {
  let { seeds } = op.options
  const survey = async (also: Members): Promise<Kept> => {
    const now = await op.shard({ seeds, also })
    if (now.record === null && now.acting !== null && seeds === op.options.seeds)
      throw new Refusal('there is no record of the members yet; "holdfast members found" makes it')
    const kept = await withKeeper(op, now)
    // The first seeds may be about to leave.
    seeds = [...(kept.isStandby ? sentinelsIn(kept) : [kept.keeper]), ...kept.record.members]
    return kept
  }
  let { record: first } = await op.until(() => survey(typeof wanted === 'function' ? [] : wanted))
  for (;;) {
    const members = typeof wanted === 'function' ? wanted(first.members) : wanted
    const wish = wishOf(first.members, members, options)
    const last = await op.carryOut(
      () => survey(wish.put),
      (now, hasBegun) => {
        if (hasBegun) return patiently(() => planOf(op, now, wish))
        if (willStop !== undefined) refuseStop(wantedIn(now, wish), situationIn(now), willStop)
        for (const member of wish.put) refuseAlias(now, memberAt(now, member), wish.dropped)
        return planOf(op, now, wish)
      },
    )
    // The operator names addresses, and may be about to stop one to which a member has moved meanwhile.
    if (movedSince(first, last).every(member => entryOf(members, member))) return last
    first = last
  }
}

function movedSince(first: DeploymentRecord, last: DeploymentRecord): Members {
  return last.members.filter(
    member => !entryOf(first.members, member) && first.members.some(({ id }) => id && id === member.id),
  )
}

function wishOf(
  present: Members,
  wanted: Members,
  { isNew, returns, keepsMode = false }: ChangeOptions,
): Wish {
  const isThere = (member: DeploymentMember, entry = entryOf(present, member)): boolean =>
    entry !== undefined &&
    isVoter(entry) === isVoter(member) &&
    entry.machine === member.machine &&
    !entry.drained === !member.drained
  return {
    put: wanted.filter(member => !isThere(member)),
    dropped: present.filter(entry => !entryOf(wanted, entry)),
    resumed: wanted.filter(each => isVoter(each) && returns?.(each)),
    newProxies: wanted.filter(each => each.kind === 'proxy' && (!entryOf(present, each) || isNew?.(each))),
    keepsMode,
  }
}

/** The primary lists a server that follows it at the address that it announces, whatever the wish says. */
function wantedIn(now: Kept, { put, dropped }: Wish): Members {
  const { members } = now.record
  const placed = put.map(member => {
    const seen = memberAt(now, member)
    const id = !now.isStandby && isFedBy(seen, now.keeper) ? seen.memberId : undefined
    const moved = members.find(each => each.kind === 'server' && id !== undefined && each.id === id)
    const { host, port } = entryOf(members, member) ?? moved ?? member
    return { ...member, host, port }
  })
  return [...members.filter(entry => !entryOf([...placed, ...dropped], entry)), ...placed]
}

/** Once the work has begun, a refusal is waited out: after a failover, replicas are briefly away. */
function patiently<T>(decide: () => T): T {
  try {
    return decide()
  } catch (error) {
    throw error instanceof Refusal ? new Mistake(error.why) : error
  }
}

function planOf(op: Operation, now: Kept, wish: Wish): Plan<DeploymentRecord> {
  const { newProxies } = wish
  const wanted = wantedIn(now, wish)
  const steps = stepsTo(wanted, situationIn(now))
  return {
    result: now.record,
    steps: steps.map((step, at) => ({
      what: describe(step),
      async take() {
        if (wish.keepsMode && step.act === 'promote')
          await giveMode(op, memberAt(now, step.member), now.keeper)
        return lackOfRelief(now, step, newProxies) ?? take(op, now, wanted, step, steps.slice(at + 1))
      },
    })),
    check: () => checkChange(op, now, { wanted, steps, newProxies }),
    async settle() {
      for (const sentinel of sentinelsIn(now)) await attempt(giveId(op, sentinel, now.record.id))
      const lack = lackInSentinels(now, wanted)
      return steps.length > 0 ? lack : (lack ?? lackOfReturn(op, now, wish.resumed) ?? lackInServers(now))
    },
  }
}

/** A voter that has just been started must follow before the next one can be drained. */
function lackOfReturn(op: Operation, now: Kept, resumed: Members): string | null {
  const { isUp } = situationIn(now)
  const late = resumed
    .filter(each => !isUp(each))
    .map(each => memberAt(now, each))
    .find(answers)
  if (late === undefined) return null
  return now.isStandby ? lackOfLink(op, late) : (loadingOf(op, late) ?? unlinked(op, late, now.keeper))
}

/** Returns what is awaited. */
async function take(
  op: Operation,
  now: Kept,
  wanted: Members,
  step: Edit,
  later: readonly Edit[],
): Promise<string> {
  const { act, member } = step
  const { members } = now.record
  if ((act === 'add' || act === 'promote') && member.kind !== 'proxy') {
    const seen = memberAt(now, member)
    const next = after(members, { act, member: { ...member, id: seen.memberId } })
    return (await prepare(op, now, seen)) ?? writeRecord(op, now, next)
  }
  const situation = situationIn(now)
  // Whatever keeps the sync set from the voters must not keep us from removing a dead one.
  const lack = ['hand-over', 'demote', 'remove'].includes(act) && situation.isUp(member) && lackInServers(now)
  if (lack) return lack
  if (act === 'hand-over') return handOver(op, now, wanted)
  const steps = now.isStandby ? [step] : together(step, later, situation)
  for (const line of steps.map(describe)) if (op.advance(line)) op.tell(line)
  return writeRecord(op, now, steps.reduce<Members>(after, members))
}

async function prepare(op: Operation, now: Kept, newcomer: Member): Promise<string | null> {
  await refuseUnfit(op, now, newcomer)
  if (newcomer.info === null) return silenceOf(newcomer)
  if (newcomer.deployment === undefined && !newcomer.info.isLoading) {
    await giveId(op, newcomer, now.record.id)
    return `${nameOf(newcomer)} lacks the deployment-id`
  }
  if (newcomer.kind !== 'server') return null
  if (!now.isStandby) return catchUp(op, now, newcomer, now.keeper)
  // The active primary calls a server of the standby once it is listed.
  return entryOf(now.record.members, newcomer) ? lackOfLink(op, newcomer) : loadingOf(op, newcomer)
}

async function handOver(op: Operation, now: Kept, wanted: Members): Promise<string> {
  const voters = wanted.filter(member => isVoter(entryOf(now.record.members, member)))
  const heir = patiently(() => chooseHeir(now.keeper, heirsIn(now, voters)))
  const staying = sentinelsIn(now).filter(each => entryOf(wanted, each))
  await op.order(`${nameOf(now.keeper)} hands over`, () => orderHandover(op, heir, staying))
  return `${nameOf(now.keeper)} is still the primary`
}
