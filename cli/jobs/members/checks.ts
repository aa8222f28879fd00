/** What would keep a change of members from its end, or make its result worse. */

import { hasFlag } from '../../../shared/health/fields.ts'
import { harmIn, verdictAfter } from '../../../shared/health/prospect.ts'
import type { Verdict } from '../../../shared/health/verdict.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { NoPassword } from '../../core/connect/log-in.ts'
import {
  answers,
  entryOf,
  isAt,
  isFedBy,
  type Member,
  memberAt,
  primaryOf,
  type Server,
} from '../../core/deployment/model.ts'
import { attempt, Refused, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { directivesOf, failureOfCall, refuseWithoutConfig } from '../../core/operation/directives.ts'
import { chooseHeir } from '../../core/operation/handover.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { examined, harmText, heardOf } from '../../core/operation/prospect.ts'
import { nameOf, Refusal, silenceOf, troubleOf } from '../../core/operation/refusal.ts'
import { readUsers, userChanges } from '../settings/holdings.ts'
import { refuseOtherData, refuseOutdated, refuseStranger, refuseUnresolved } from './enlist.ts'
import { type Kept, situationIn } from './keeper.ts'
import { lackOfRelief, proxyState, sentinelsIn } from './settle.ts'
import { type Edit, isVoter, type Members, successorsIn } from './steps.ts'

export const STALE =
  'Its files may be older than the last rotation: give the present password to ' +
  '"holdfast rotate-password --files holdfast-hosts", copy the host\'s directory there again, and run ' +
  '"sh install.sh --replace".'

/**
 * Returns notes for the plan.
 * @throws Refusal
 */
export async function checkChange(
  op: Operation,
  now: Kept,
  { wanted, steps, newProxies }: { wanted: Members; steps: readonly Edit[]; newProxies: Members },
): Promise<string[]> {
  const newcomers = steps
    .filter(({ act, member }) => (act === 'add' || act === 'promote') && member.kind !== 'proxy')
    .map(({ member }) => memberAt(now, member))
    .filter((each, _, all) => entryOf(all, each) === each)
  for (const newcomer of newcomers) await refuseUnfit(op, now, newcomer)
  await refuseUnresolved(op, sentinelsIn(now), newcomers)
  // An outdated sentinel would go on counting those that are removed.
  if (steps.some(({ act, member }) => act === 'remove' && member.kind === 'sentinel'))
    for (const sentinel of sentinelsIn(now)) if (entryOf(wanted, sentinel)) refuseOutdated(sentinel)
  const fresh = {
    ...now,
    asked: await examined(
      op,
      now.asked.filter(each => each.kind === 'server'),
    ),
  }
  refuseHarm(fresh, wanted)
  const heirs = steps.some(({ act }) => act === 'hand-over') ? heirsIn(fresh, wanted) : []
  if (heirs.length > 0) chooseHeir(memberAt(fresh, now.keeper), heirs)
  const lacks = [
    ...newcomers.filter(each => !answers(each)).map(silenceOf),
    ...steps.flatMap(step => lackOfRelief(now, step, newProxies) ?? []),
  ].map(sentence)
  // The real run waits for them, but nothing is known about what does not run.
  if (op.dryRun && lacks.length > 0) throw new Refusal(`${lacks[0]} Start the new members first`)
  const cutOff = op.dryRun && newcomers.find(each => each.deployment && linkErrorOf(each, now.keeper))
  if (cutOff) throw new Mistake(`${nameOf(cutOff)} has no link to the primary. ${troubleOf(cutOff)}`)
  const isBare = newProxies.length === 0 && leavesNoProxy(now, steps, wanted)
  return [
    ...lacks.map(lack => `So far ${lack}`),
    ...(await userNotes(op, now.keeper, heirs)),
    ...(isBare ? ['After that, no listed proxy is ready for applications.'] : []),
  ]
}

export async function refuseUnfit(op: Operation, now: Kept, newcomer: Member): Promise<void> {
  const { info, row, answer } = newcomer
  const { id, members } = now.record
  refuseStranger(newcomer, id)
  refuseOutdated(newcomer)
  if (info === null || newcomer.kind !== 'server') {
    if (isDenial(answer)) throw new Refusal(`${answer.message} ${STALE}`)
    if (row?.runid === '' && hasFlag(row, 's_down') && answers(memberAt(now, primaryOf(newcomer))))
      throw new Refusal(
        `${nameOf(newcomer)} cannot reach or log in to ${nameOf(primaryOf(newcomer))}. ${STALE}`,
      )
    return
  }
  const original = members.find(each => each.id !== undefined && each.id === newcomer.memberId)
  if (now.isStandby && original && !entryOf(members, newcomer)) throw aliasOf(original, newcomer)
  // A former member of a standby has only an older state of the data.
  if (!now.isStandby || info.site?.role !== 'standby') refuseOtherData(newcomer, now.keeper)
  await refuseLockedOut(op, newcomer, now.keeper, id)
}

/** Of a server that is to follow that primary, and to get that `deployment-id` if it has none. */
export async function refuseLockedOut(
  op: Operation,
  server: Member,
  primary: Member,
  id?: string,
): Promise<void> {
  if (id && server.deployment === undefined) await refuseWithoutConfig(op, server, `deployment-id ${id}`)
  if (isFedBy(server, primary) || server.info!.isInFullSync) return
  const [own, its] = await Promise.all(
    [server, primary].map(async each => (await directivesOf(op, each, 'tls-replication'))['tls-replication']),
  )
  if (own && its && own !== its)
    throw new Refusal(`${nameOf(server)} has tls-replication ${own}, and ${nameOf(primary)} has ${its}`)
  const failure = await failureOfCall(op, server, primary)
  // It may log in by its certificate, which we do not have.
  const isDenied = isDenial(failure) && !(failure instanceof NoPassword && op.target.tls)
  // Without CONFIG, only the server's own attempt tells.
  if (isDenied || /WRONGPASS|NOAUTH/.test(linkErrorOf(server, primary)))
    throw new Refusal(
      `${nameOf(primary)} does not take the masteruser and masterauth of ${nameOf(server)}. ${STALE}`,
    )
}

/** '' unless its last attempt to follow that primary has failed. */
function linkErrorOf(server: Member, primary: Member): string {
  const { link, isInFullSync } = server.info ?? {}
  return link && !isInFullSync && isAt(link, primary) ? link.error : ''
}

function isDenial(answer: unknown): answer is Refused {
  return answer instanceof Refused && answer.message.includes('password')
}

/** A proxy answers as the primary, and a copy of a directory as its original. */
export function refuseAlias(now: Kept, seen: Member, dropped: Members): void {
  const { members } = now.record
  if (seen.memberId === undefined || entryOf(members, seen)) return
  const original = members.find(member => memberAt(now, member).memberId === seen.memberId)
  if (original === undefined) return
  // A server that was added by its name is listed by what it announces.
  const isItself =
    seen.kind === 'server' && seen.port === original.port && seen.ip === memberAt(now, original).ip
  if (!isItself || entryOf(dropped, original)) throw aliasOf(original, seen)
}

function aliasOf(original: DeploymentMember, { where }: Member): Refusal {
  return new Refusal(`${where} answers with the ID of ${nameOf(original)}, which is a member`)
}

/** `stepsTo` counts the voters that answer. This asks whether they could do their work. */
function refuseHarm(now: Kept, wanted: Members): void {
  const { hasSyncSet, isUp, present } = situationIn(now)
  const verdictWith = (members: Members): Verdict => {
    const voters = members
      .filter(isVoter)
      .map(each => heardOf(memberAt(now, each), isUp(each) && !each.drained))
    return verdictAfter({ primary: now.keeper.info!.raw, voters })
  }
  const harm = hasSyncSet && harmIn(verdictWith(wanted), verdictWith(present))
  if (harm) throw new Refusal(harmText(harm))
}

/** @throws Refusal if there is none */
export function heirsIn(now: Kept, wanted: Members): Server[] {
  const heirs = successorsIn(wanted)
    .filter(situationIn(now).isUp)
    .map(member => memberAt(now, { ...member, kind: 'server' }))
    .filter(({ info }) => info?.priority !== 0)
  if (heirs.length > 0) return heirs
  throw new Refusal('every voter that could be the primary has replica-priority 0; raise it on one')
}

/** Sentences. A newcomer is left out, because it gets the shared users only with the data. */
async function userNotes(op: Operation, primary: Server, heirs: readonly Server[]): Promise<string[]> {
  const usersOf = async (server: Server) => readUsers(await op.connections.session(server))
  const notes: string[] = []
  for (const heir of heirs.filter(each => isFedBy(each, primary))) {
    const users = await attempt(Promise.all([usersOf(primary), usersOf(heir)]))
    const changes = users instanceof Mistake ? ['may have other users'] : userChanges(...users, 'the primary')
    notes.push(...changes.map(what => `Note that ${heir.where} ${what}.`))
  }
  return notes
}

function leavesNoProxy(now: Kept, steps: readonly Edit[], wanted: Members): boolean {
  const acts = steps.filter(({ member }) => member.kind === 'proxy').map(({ act }) => act)
  if (!acts.includes('remove') && !acts.includes('drain')) return false
  return !wanted.some(member => !member.drained && proxyState(now, member) !== 'down')
}
