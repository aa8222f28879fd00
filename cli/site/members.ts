/** Changes the members of a standby. It has no primary, so the active site's keeps its record. */
import type { DeploymentMember, DeploymentRecord } from '../../shared/replication/deployment.ts'
import {
  giveId,
  loadingOf,
  refuseOtherData,
  refuseOutdated,
  refuseStranger,
  refuseUnresolved,
  silenceOf,
} from '../members/enlist.ts'
import type { Errand } from '../members/errand.ts'
import { question, type Seen } from '../members/look.ts'
import { refuseHarm } from '../members/prospect.ts'
import { after, describe, refuseStop, type Situation, type Step, stepsTo } from '../members/steps.ts'
import { entryOf, nameOf, Refusal } from '../members/venue.ts'
import { follows, otherSite, pairedSite } from './look.ts'
import { command } from './operation.ts'
import { lackOfLink } from './settle.ts'
import { STANDING } from './words.ts'

type Members = readonly DeploymentMember[]

/** Like `changeMembers`, which calls it. */
export function changeStandby(
  errand: Errand,
  wantedOf: (present: Members) => Members,
  dryRun: boolean,
  willStop: ((member: DeploymentMember) => boolean) | undefined,
): Promise<DeploymentRecord> {
  const { tell } = errand.venue
  return errand.until(async () => {
    const site = await pairedSite(errand)
    if (site.role !== 'standby') throw new Refusal(`this site ${STANDING[site.role]}`)
    const { record } = site
    const wanted = wantedOf(record.members)
    const sentinels = await Promise.all(
      record.members.filter(({ kind }) => kind === 'sentinel').map(each => question(errand, each)),
    )
    const answering = sentinels.filter(({ deployment }) => deployment === record.id)
    const up = [...site.servers.filter(follows), ...answering]
    const primary = (await otherSite(errand, site))?.primary
    if (!primary) return "the active site's primary keeps the record of a standby, and does not answer"
    const situation: Situation = {
      present: record.members,
      hasSyncSet: true,
      minReplicas: 0,
      isUp: each => each.kind === 'proxy' || !entryOf(record.members, each) || !!entryOf(up, each),
    }
    if (willStop !== undefined) refuseStop(wanted, situation, willStop)
    const steps = stepsTo(wanted, situation)
    const [step] = steps
    if (step === undefined) {
      const behind = answering.find(each => (each.record?.version ?? 0) < record.version)
      return behind === undefined ? record : `${nameOf(behind)} lacks the record`
    }
    const newcomers = await Promise.all(steps.filter(isArrival).map(({ member }) => question(errand, member)))
    for (const newcomer of newcomers) refuseUnfit(newcomer, record, primary)
    await refuseUnresolved(errand, answering, newcomers)
    const servers = [...site.servers, ...newcomers.filter(({ kind }) => kind === 'server')]
    await refuseHarm(errand, { primary, servers }, situation, { wanted, steps })
    if (errand.advance('planned'))
      for (const line of ['The plan:', ...steps.map((each, at) => `  ${at + 1}. ${describe(each)}`)])
        tell(line)
    if (dryRun) return record
    if (errand.advance(describe(step))) tell(describe(step))
    const seen = entryOf([...newcomers, ...site.servers], step.member)
    const obstacle = await prepare(errand, step, seen!, record.id)
    if (obstacle !== null) return obstacle
    const member = isArrival(step) ? { ...step.member, id: seen!.id } : step.member
    const next = {
      ...record,
      version: record.version + 1,
      members: after(record.members, { ...step, member }),
    }
    await command(errand, primary, 'JOIN', JSON.stringify(next))
    return `version ${next.version} of the record is under way`
  })
}

function isArrival({ act, member }: Step): boolean {
  return act === 'add' && member.kind !== 'proxy'
}

function refuseUnfit(newcomer: Seen, { id, members }: DeploymentRecord, primary: Seen): void {
  refuseStranger(newcomer, id)
  refuseOutdated(newcomer)
  if (newcomer.kind !== 'server') return
  const original = members.find(each => each.id !== undefined && each.id === newcomer.id)
  if (original)
    throw new Refusal(`${nameOf(newcomer)} answers with the ID of ${nameOf(original)}, which is a member`)
  // A former member has only an older state of the data.
  if (newcomer.fields?.site_role !== 'standby') refuseOtherData(newcomer, primary)
}

async function prepare(errand: Errand, step: Step, seen: Seen, id: string): Promise<string | null> {
  if (step.act === 'promote') return lackOfLink(errand, seen)
  if (!isArrival(step)) return null
  if (seen.fields === null) return silenceOf(seen)
  const loading = loadingOf(errand, seen)
  if (loading !== null || seen.deployment !== undefined) return loading
  await giveId(errand, seen, id)
  return `${nameOf(seen)} lacks the deployment-id`
}
