/**
 * The plan for the steps of `holdfast rotate-password`, for pods. They write no files, because a pod takes
 * its passwords from the state at each start, and the nodes' secret follows from the password.
 */
import { NODE_USER } from '../../../shared/acl/node-user.ts'
import { DEFAULT_USER } from '../../../shared/acl/users.ts'
import { answers, type Member, processesOf } from '../../core/deployment/model.ts'
import { surveyOtherSite } from '../../core/deployment/survey.ts'
import { Refused } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { inspect, type Plan } from '../../jobs/settings/rotation.ts'

export interface PodsPlan extends Plan {
  /** The places of this site's processes. The two sites of a pair log in to each other. */
  readonly own: ReadonlySet<string>
}

export async function planForPods(op: Operation, password: string, nodeSecret: string): Promise<PodsPlan> {
  const own = await op.survey()
  const other = own.isCluster ? null : await surveyOtherSite(op.connections, own)
  const sites = [other?.primary ? [other, own] : [own, other ?? []]].flat(2)
  const members: Member[] = sites.flatMap(processesOf).filter(({ kind }) => kind !== 'proxy')
  const refusal = members.find(({ answer }) => answer instanceof Refused)
  if (refusal !== undefined) throw refusal.answer
  if (!members.some(each => each.kind === 'server' && answers(each))) throw new Mistake('No server answers.')
  const passwords = new Map([
    [DEFAULT_USER, password],
    [NODE_USER, nodeSecret],
  ])
  return {
    processes: await inspect(op, members),
    members,
    absent: members.filter(each => !answers(each)),
    isFirst: false,
    onServers: passwords,
    onSentinels: passwords,
    isUnsaved: true,
    own: new Set(processesOf(own).map(({ where }) => where)),
  }
}
