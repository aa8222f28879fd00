/**
 * The steps of `holdfast rotate-password`, for pods. They write no files, because a pod takes its passwords
 * from the state or the Secret at each start, and the nodes' secret is the password itself.
 */
import { NODE_USER } from '../../shared/acl/node-user.ts'
import { DEFAULT_USER } from '../../shared/acl/users.ts'
import { addressIn, hasFlag } from '../../shared/health/fields.ts'
import { answers, isAt, type Member, processesOf, type Site } from '../core/deployment/model.ts'
import { surveyOtherSite } from '../core/deployment/survey.ts'
import { Refused } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { type Operation, operate } from '../core/operation/operation.ts'
import { passwordOnStdin } from '../jobs/settings/new-password.ts'
import { addPasswords, inspect, type Plan, usePasswords } from '../jobs/settings/rotation.ts'
import { releaseTarget } from './access.ts'
import { readCredentials } from './pod.ts'

export interface PodsPlan extends Plan {
  /** The places of this site's processes. The two sites of a pair log in to each other. */
  readonly own: ReadonlySet<string>
  readonly isPaired: boolean
  /** The replicas that nobody reaches. */
  readonly down: readonly Member[]
}

export async function planForPods(op: Operation, password: string): Promise<PodsPlan> {
  const own = await op.survey()
  const other = own.isCluster ? null : await surveyOtherSite(op.connections, own)
  const sites = [other?.primary ? [other, own] : [own, other ?? []]].flat(2)
  const members: Member[] = sites.flatMap(processesOf).filter(({ kind }) => kind !== 'proxy')
  const refusal = members.find(({ answer }) => answer instanceof Refused)
  if (refusal !== undefined) throw refusal.answer
  if (!members.some(each => each.kind === 'server' && answers(each))) throw new Mistake('No server answers.')
  const passwords = new Map([DEFAULT_USER, NODE_USER].map(user => [user, password]))
  return {
    processes: await inspect(op, members),
    members,
    absent: members.filter(each => !answers(each)),
    isFirst: false,
    onServers: passwords,
    onSentinels: passwords,
    isUnsaved: true,
    own: new Set(processesOf(own).map(({ where }) => where)),
    isPaired: other !== null,
    down: own.isCluster ? [] : replicasDownIn(own),
  }
}

/**
 * `main.ts password`, for a release without a manager: afterwards all take the new password and log in with
 * it, so the pods can be restarted with it one by one. It can be repeated.
 */
export async function changePassword(env: NodeJS.ProcessEnv): Promise<void> {
  const password = await passwordOnStdin('give the new password as one line of input')
  if (readCredentials(env).password === '') throw new Error('this set has no password: auth.enabled is false')
  await operate(releaseTarget(env), { title: 'rotate-password' }, async op => {
    const plan = await planForPods(op, password)
    // With sentinels and one site, a process other than the primary may be down: it starts with the Secret's.
    const needed = plan.absent.find(
      each => plan.isPaired || (each.kind === 'server' && !plan.down.includes(each)),
    )
    if (needed !== undefined) throw needed.answer
    await addPasswords(plan)
    await usePasswords(plan)
  })
}

/** One that the primary or the sentinels reach is not down, even if this pod gets no answer. */
function replicasDownIn({ servers: [primary, ...replicas], watch }: Site): Member[] {
  const rows = (watch?.newest.replicas ?? []).filter(row => !hasFlag(row, 's_down'))
  const reached = [...(primary?.info?.replicas ?? []), ...rows.map(addressIn)]
  return replicas.filter(
    each => !answers(each) && !(each.answer instanceof Refused) && !reached.some(place => isAt(place, each)),
  )
}
