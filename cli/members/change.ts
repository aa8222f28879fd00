/** Brings the record to a wanted list of members, one step at a time, while the deployment serves. */

import { skewBetween } from '../../shared/health/clocks.ts'
import { minReplicasOf } from '../../shared/health/process.ts'
import { harmOfHandover } from '../../shared/health/prospect.ts'
import type { DeploymentMember, DeploymentRecord } from '../../shared/replication/deployment.ts'
import { Mistake } from '../mistake.ts'
import { changeStandby } from '../site/members.ts'
import { addressText } from '../tools/connect/address.ts'
import { attempt } from '../tools/failure.ts'
import {
  catchUp,
  giveId,
  refuseOtherData,
  refuseOutdated,
  refuseStranger,
  refuseUnresolved,
  silenceOf,
} from './enlist.ts'
import { Errand } from './errand.ts'
import { isConfirmed, isFedBy, type Look, lookAround, type Seen, seenIn, siteRoleIn } from './look.ts'
import { harmText, heardOf, refuseHarm, userNotes } from './prospect.ts'
import { lackOfRelief, leavesNoProxy } from './proxies.ts'
import { lackInSentinels, lackInServers, lackOfPrimary, sentinelsIn } from './settle.ts'
import {
  after,
  describe,
  isVoter,
  refuseStop,
  type Situation,
  type Step,
  stepsTo,
  successorsIn,
  together,
} from './steps.ts'
import { entryOf, nameOf, Refusal, type Venue } from './venue.ts'

type Members = readonly DeploymentMember[]

/** What differs from the record at the start. All else stays, also if somebody changes it meanwhile. */
interface Wish {
  readonly put: Members
  readonly dropped: Members
  readonly newProxies: Members
}

interface Options {
  readonly dryRun?: boolean | undefined
  /** Which drained members the caller will stop. That is checked even if they were drained before. */
  readonly willStop?: ((member: DeploymentMember) => boolean) | undefined
  /** Which members replace others, even if an earlier run has listed them. */
  readonly isNew?: ((member: DeploymentMember) => boolean) | undefined
}

/**
 * Tells the plan, and then each step. New servers and sentinels must run; it waits for them.
 * @throws Mistake if the change is refused, or makes no progress
 */
export function changeMembers(
  venue: Venue,
  wanted: Members | ((present: Members) => Members),
  options: Options = {},
): Promise<DeploymentRecord> {
  const { dryRun = false, willStop, isNew } = options
  let wish: Wish | undefined
  const wantedOf = (present: Members): Members => {
    wish ??= wishOf(present, typeof wanted === 'function' ? wanted(present) : wanted, isNew)
    return granted(present, wish)
  }
  return changeUnderPrimary(venue, wanted, options).catch(error => {
    if (!(error instanceof NotActive)) throw error
    return Errand.run(venue, errand => changeStandby(errand, wantedOf, dryRun, willStop))
  })
}

class NotActive extends Error {}

function changeUnderPrimary(
  venue: Venue,
  wanted: Members | ((present: Members) => Members),
  { dryRun, willStop, isNew }: Options,
): Promise<DeploymentRecord> {
  return Errand.run(venue, async errand => {
    let { seeds } = venue
    const withPrimary = <T extends object>(also: Members, use: (now: Look) => Promise<T | string>) =>
      errand.until(async () => {
        const now = await lookAround(errand, seeds, also)
        if (now.record === null && now.primary !== null && seeds === venue.seeds)
          throw new Refusal('there is no record of the members yet; "holdfast members found" makes it')
        if ((siteRoleIn(now) ?? 'active') !== 'active') throw new NotActive()
        if (!isConfirmed(now.primary)) return lackOfPrimary(now)
        // The first seeds may be about to leave.
        seeds = [now.primary!, ...now.record!.members]
        return use(now)
      })
    let first = await withPrimary(typeof wanted === 'function' ? [] : wanted, async now => now.record!)
    for (;;) {
      const members = typeof wanted === 'function' ? wanted(first.members) : wanted
      const wish = wishOf(first.members, members, isNew)
      const plan = await withPrimary(wish.put, now => {
        if (willStop !== undefined) refuseStop(wantedIn(now, wish), situationIn(now), willStop)
        return checkedPlan(errand, now, wish)
      })
      for (const line of plan) venue.tell(line)
      if (dryRun) return first
      const last = await withPrimary(wish.put, now => proceed(errand, now, wish))
      // The operator names addresses, and may be about to stop one to which a member has moved meanwhile.
      if (movedSince(first, last).every(member => entryOf(members, member))) return last
      first = last
    }
  })
}

function movedSince(first: DeploymentRecord, last: DeploymentRecord): Members {
  return last.members.filter(
    member => !entryOf(first.members, member) && first.members.some(({ id }) => id && id === member.id),
  )
}

function wishOf(present: Members, wanted: Members, isNew: Options['isNew']): Wish {
  const isThere = (member: DeploymentMember, entry = entryOf(present, member)): boolean =>
    entry !== undefined &&
    isVoter(entry) === isVoter(member) &&
    entry.machine === member.machine &&
    !entry.drained === !member.drained
  return {
    put: wanted.filter(member => !isThere(member)),
    dropped: present.filter(entry => !entryOf(wanted, entry)),
    newProxies: wanted.filter(each => each.kind === 'proxy' && (!entryOf(present, each) || isNew?.(each))),
  }
}

/** The primary lists a server that follows it at the address that it announces, whatever the wish says. */
function wantedIn(now: Look, { put, dropped }: Wish): Members {
  const { members } = now.record!
  const placed = put.map(member => {
    const seen = seenIn(now, member)
    const id = isFedBy(seen, now.primary!) ? seen.id : undefined
    const moved = members.find(each => each.kind === 'server' && id !== undefined && each.id === id)
    const { host, port } = entryOf(members, member) ?? moved ?? member
    return { ...member, host, port }
  })
  return granted(members, { put: placed, dropped })
}

function granted(present: Members, { put, dropped }: Omit<Wish, 'newProxies'>): Members {
  return [...present.filter(entry => !entryOf([...put, ...dropped], entry)), ...put]
}

function situationIn(now: Look): Situation {
  const [primary, present] = [now.primary!, now.record!.members]
  return {
    present,
    primary: present.find(({ id }) => id === primary.id) ?? primary,
    hasSyncSet: primary.fields!.quorum_state === 'leader',
    minReplicas: minReplicasOf(primary.fields),
    isUp(member) {
      if (member.kind === 'proxy' || !entryOf(present, member)) return true
      if (member.kind === 'sentinel') return entryOf(sentinelsIn(now), member) !== undefined
      return isFedBy(seenIn(now, member), primary)
    },
  }
}

async function checkedPlan(errand: Errand, now: Look, wish: Wish): Promise<string[]> {
  for (const member of wish.put) refuseAlias(now, seenIn(now, member), wish)
  const wanted = wantedIn(now, wish)
  const steps = stepsTo(wanted, situationIn(now))
  const newcomers = steps
    .filter(({ act, member }) => act === 'add' && member.kind !== 'proxy')
    .map(({ member }) => seenIn(now, member))
  for (const newcomer of newcomers) refuseUnfit(now, newcomer)
  await refuseUnresolved(errand, sentinelsIn(now), newcomers)
  // An outdated sentinel would go on counting those that are removed.
  if (steps.some(({ act, member }) => act === 'remove' && member.kind === 'sentinel'))
    for (const sentinel of sentinelsIn(now)) if (entryOf(wanted, sentinel)) refuseOutdated(sentinel)
  if (steps.length === 0) return []
  await refuseHarm(errand, { ...now, primary: now.primary! }, situationIn(now), { wanted, steps })
  const heirs = steps.some(({ act }) => act === 'hand-over') ? successorsIn(wanted) : []
  const isBare = wish.newProxies.length === 0 && (await leavesNoProxy(errand.venue, now, steps, wanted))
  return [
    'The plan:',
    ...steps.map((step, at) => `  ${at + 1}. ${describe(step)}`),
    ...newcomers.filter(({ fields }) => fields === null).map(each => `So far ${silenceOf(each)}`),
    ...(await userNotes(
      errand,
      now.primary!,
      heirs.map(heir => seenIn(now, heir)),
    )),
    ...(isBare ? ['After that, no listed proxy is ready for applications.'] : []),
  ]
}

/** A proxy answers as the primary, and a copy of a directory as its original. */
function refuseAlias(now: Look, seen: Seen, { dropped }: Wish): void {
  const { members } = now.record!
  if (seen.id === undefined || entryOf(members, seen)) return
  const original = members.find(member => seenIn(now, member).id === seen.id)
  if (original === undefined) return
  // A server that was added by its name is listed by what it announces.
  const isItself =
    seen.kind === 'server' && seen.port === original.port && seen.ip === seenIn(now, original).ip
  if (!isItself || entryOf(dropped, original))
    throw new Refusal(`${addressText(seen)} answers with the ID of ${nameOf(original)}, which is a member`)
}

function refuseUnfit(now: Look, newcomer: Seen): void {
  refuseStranger(newcomer, now.record!.id)
  if (newcomer.kind === 'server') refuseOtherData(newcomer, now.primary!)
  refuseOutdated(newcomer)
}

async function proceed(errand: Errand, now: Look, wish: Wish): Promise<DeploymentRecord | string> {
  const record = now.record!
  const wanted = wantedIn(now, wish)
  for (const sentinel of sentinelsIn(now)) await attempt(giveId(errand, sentinel, record.id))
  const unsettled = lackInSentinels(now, wanted)
  if (unsettled !== null) return unsettled
  const situation = situationIn(now)
  const [step, ...later] = stepsLeft(wanted, situation)
  if (step === undefined) return lackInServers(now) ?? record
  const steps = together(step, later, situation)
  for (const line of steps.map(describe)) if (errand.advance(line)) errand.venue.tell(line)
  const { act, member } = step
  const seen = seenIn(now, member)
  const joins = (act === 'add' || act === 'promote') && member.kind !== 'proxy'
  // Whatever keeps the sync set from the voters must not keep us from removing a dead one.
  const leaves = ['hand-over', 'demote', 'remove'].includes(act) && situation.isUp(member)
  const obstacle =
    (joins ? await prepare(errand, now, seen) : leaves ? lackInServers(now) : null) ??
    (await lackOfRelief(errand.venue, now, step, wish.newProxies))
  if (obstacle !== null) return obstacle
  if (act === 'hand-over') return handOver(errand, now, wanted)
  const members = (joins ? [{ act, member: { ...member, id: seen.id } }] : steps).reduce<Members>(
    after,
    record.members,
  )
  const next = { ...record, version: record.version + 1, members: members.map(each => refreshed(now, each)) }
  await errand.ask(now.primary!, 'DEPLOYMENT', 'SET', JSON.stringify(next))
  return `version ${next.version} of the record is under way`
}

/** A sentinel that has lost its file has a new ID. Those of servers are the primary's business. */
function refreshed(now: Look, member: DeploymentMember): DeploymentMember {
  return { ...member, id: (entryOf(sentinelsIn(now), member) ?? member).id }
}

/** Once the work has begun, a missing majority is waited for: after a failover, replicas are briefly away. */
function stepsLeft(wanted: Members, situation: Situation): Step[] {
  try {
    return stepsTo(wanted, situation)
  } catch (error) {
    throw error instanceof Refusal ? new Mistake(error.why) : error
  }
}

async function prepare(errand: Errand, now: Look, newcomer: Seen): Promise<string | null> {
  if (newcomer.fields === null) return silenceOf(newcomer)
  refuseUnfit(now, newcomer)
  if (newcomer.deployment === undefined && newcomer.fields.loading !== '1') {
    await giveId(errand, newcomer, now.record!.id)
    return `${nameOf(newcomer)} lacks the deployment-id`
  }
  return newcomer.kind === 'server' ? catchUp(errand, now, newcomer, now.primary!) : null
}

async function handOver(errand: Errand, now: Look, wanted: Members): Promise<string> {
  const primary = now.primary!
  const priorityOf = ({ fields }: Seen): number => Number(fields!.slave_priority)
  const skewOf = ({ fields }: Seen): number => skewBetween(fields, primary.fields)
  const harmOf = (server: Seen) => harmOfHandover(heardOf(primary), heardOf(server))
  const heirs = successorsIn(wanted)
    .filter(member => isVoter(entryOf(now.record!.members, member)))
    .map(member => seenIn(now, member))
    .filter(server => isFedBy(server, primary) && priorityOf(server) > 0)
    .sort((a, b) => Math.abs(skewOf(a)) - Math.abs(skewOf(b)) || priorityOf(a) - priorityOf(b))
  if (heirs.length === 0) return 'every voter that could be the primary has replica-priority 0'
  const successor = heirs.find(heir => harmOf(heir) === undefined)
  if (successor === undefined) return harmText(harmOf(heirs[0]!)!)
  if (skewOf(successor) !== 0)
    return (
      `the clock of ${nameOf(successor)} differs from the primary's, ` +
      'so keys would expire at other times; synchronize the clocks'
    )
  const { moves, name, target } = errand.venue
  const to = ['TO', successor.host, String(successor.port)]
  await errand.order(`${nameOf(primary)} hands over`, async () => {
    if (moves?.handOver !== undefined) return moves.handOver(primary, successor)
    if (primary.fields!.cluster_enabled === '1') return errand.ask(successor, 'CLUSTER', 'FAILOVER')
    if (name === null) return errand.ask(primary, 'FAILOVER', ...to, 'TIMEOUT', String(target.timeoutMs))
    let reply: unknown = new Mistake('the sentinels that could lead the failover are down or in TILT')
    for (const sentinel of sentinelsIn(now).filter(each => entryOf(wanted, each))) {
      // In TILT it would accept the order, and sit on it.
      if ((await errand.with(sentinel, each => each.info('sentinel'))).sentinel_tilt === '1') continue
      reply = await attempt(errand.ask(sentinel, 'SENTINEL', 'FAILOVER', name, ...to))
      if (!(reply instanceof Mistake)) return
    }
    throw reply
  })
  return `${nameOf(primary)} is still the primary`
}
