/** Who keeps the record of a shard: its primary, or for a standby, which has none, the active site's. */

import { minReplicasOf } from '../../../shared/health/process.ts'
import type { DeploymentMember, DeploymentRecord } from '../../../shared/replication/deployment.ts'
import {
  entryOf,
  isConfirmed,
  isFedBy,
  isSyncing,
  memberAt,
  type Server,
  type Shard,
} from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { follows, isPaired, leaderOf, orderSite, otherSite } from '../../core/sites/pair.ts'
import { STANDING } from '../../core/sites/words.ts'
import { lackOfPrimary, sentinelsIn } from './settle.ts'
import type { Situation } from './steps.ts'

export interface Kept extends Shard {
  readonly record: DeploymentRecord
  readonly keeper: Server
  readonly isStandby: boolean
}

/** @throws Mistake while nobody could change the record */
export async function withKeeper(op: Operation, now: Shard): Promise<Kept> {
  if (!isPaired(now) || now.role === 'active') {
    if (!isConfirmed(now.acting)) throw new Mistake(lackOfPrimary(now))
    return { ...now, record: now.record!, keeper: now.acting!, isStandby: false }
  }
  if (now.role !== 'standby') throw new Refusal(`this site ${STANDING[now.role]}`)
  const keeper = leaderOf(await otherSite(op, now))
  if (keeper !== null) return { ...now, acting: null, keeper, isStandby: true }
  throw new Mistake("the active site's primary keeps the record of a standby, and does not answer")
}

export function situationIn(now: Kept): Situation {
  const { keeper, isStandby } = now
  const present = now.record.members
  const isUp = (member: DeploymentMember): boolean => {
    if (member.kind === 'proxy' || !entryOf(present, member)) return true
    if (member.kind === 'sentinel') return entryOf(sentinelsIn(now), member) !== undefined
    return isStandby ? follows(memberAt(now, member)) : isFedBy(memberAt(now, member), keeper)
  }
  const loading = present.filter(each => each.kind === 'server' && isSyncing(memberAt(now, each)))
  if (isStandby) return { present, loading, hasSyncSet: true, minReplicas: 0, isUp }
  return {
    present,
    loading,
    primary: present.find(({ id }) => id === keeper.memberId) ?? keeper,
    hasSyncSet: keeper.info!.quorum?.isLeader === true,
    minReplicas: minReplicasOf(keeper.info!.raw),
    isUp,
  }
}

/** Returns what is then awaited. */
export async function writeRecord(
  op: Operation,
  now: Kept,
  wanted: readonly DeploymentMember[],
): Promise<string> {
  // A sentinel that has lost its file has a new ID. Those of servers are the primary's business.
  const members = wanted.map(each => ({ ...each, id: entryOf(sentinelsIn(now), each)?.memberId ?? each.id }))
  const version = now.record.version + 1
  const text = JSON.stringify({ ...now.record, version, members })
  await (now.isStandby
    ? orderSite(op, now.keeper, 'JOIN', text)
    : op.ask(now.keeper, 'DEPLOYMENT', 'SET', text))
  return `version ${version} of the record is under way`
}
