/** Operations of `holdfast members` and `site`. A server loads them only when there is something to do. */
import type { Peer } from '../../../shared/io/net/conversation.ts'
import { entryOf, memberAt } from '../../core/deployment/model.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { changeMembers } from '../../jobs/members/change.ts'
import { found } from '../../jobs/members/found.ts'
import { follow } from '../../jobs/site/follow.ts'
import { targetOf } from '../access.ts'
import { required } from '../pod.ts'
import type { Reading } from './roster.ts'
import { type Members, wantedOf } from './wanted.ts'

/** After this time without progress the release is read again. */
const WAIT_MS = 10_000

export function onPods<T>(
  env: NodeJS.ProcessEnv,
  pods: Members,
  tell: (line: string) => void,
  job: (op: Operation) => Promise<T>,
): Promise<T> {
  const name = required(env, 'HOLDFAST_PRIMARY_NAME')
  return operate({ ...targetOf(env, []), name }, { seeds: pods, waitMs: WAIT_MS, tell }, job)
}

/**
 * Sentinels may remember an earlier release, so the mark overrules them where there is one.
 * @param mayOmit whether to go on without silent servers, unless their volumes are known to have had data
 */
export async function foundPods(op: Operation, mark: Reading['mark'], mayOmit: boolean): Promise<void> {
  let members = op.options.seeds!
  if (mayOmit) {
    const now = await op.site()
    if (mark === 'needless' || now.record === null)
      members = members.filter(pod => pod.kind === 'sentinel' || memberAt(now, pod).info !== null)
  }
  await found(op, { members, acceptLoss: mark === 'unset' || mark === 'needless', isUnattended: true })
}

/** @param sentinel of the active site, which takes this release's logins */
export async function followSite(op: Operation, sentinel: Peer): Promise<void> {
  await follow(op, { ...op.target, name: undefined, addresses: [sentinel], sentinels: true })
}

/** A new pod that does not answer holds up no other change. Returns those. */
export async function listPods(op: Operation): Promise<Members> {
  const now = await op.site()
  const isAbsent = (pod: Members[number]): boolean =>
    memberAt(now, pod).info === null && !entryOf(now.record?.members ?? [], pod)
  const pods = op.options.seeds!.filter(pod => !isAbsent(pod))
  await changeMembers(op, present => wantedOf(present, pods))
  return op.options.seeds!.filter(isAbsent)
}
