/** `holdfast failover --to`, where the sentinels go by a record and so promote only its voters. */

import { hasFlag } from '../../../shared/health/fields.ts'
import { votersOf } from '../../../shared/replication/deployment.ts'
import {
  answers,
  isAt,
  isFedBy,
  names,
  type Sentinel,
  type Server,
  type Shard,
} from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { Refusal } from '../../core/operation/refusal.ts'
import { giveId } from './enlist.ts'
import { sentinelsIn } from './settle.ts'

/**
 * The step, with what it needs around it. Redis and Valkey can be no members, so on the way back to them the
 * sentinels give up the record. They get it back if the failover comes to nothing.
 */
export function withWayFor(op: Operation, now: Shard, heir: Server, failover: Step): Step {
  const [{ record, acting }, { where }] = [now, heir]
  if (record === null || acting === null || !isFedBy(heir, acting)) return failover
  if (heir.info!.isOurs) {
    if (votersOf(record).some(voter => voter.id === heir.memberId || isAt(voter, heir))) return failover
    throw new Refusal(`${where} is no voter; "holdfast members add ${where}" makes it one`)
  }
  const sentinels = sentinelsIn(now)
  const take = async (): Promise<void> => {
    try {
      for (const sentinel of sentinels)
        await op.ask(sentinel, 'SENTINEL', 'SET', now.name!, 'deployment-id', '')
      await failover.take()
    } finally {
      if (!(await restoreId(op, sentinels, heir, record.id)))
        op.warn(
          `${where} is Redis or Valkey, so the sentinels no longer go by the record of the members. ` +
            'With Holdfast as the primary, "holdfast members found" gives it back to them.',
        )
    }
  }
  return { what: `Let the sentinels give up the record of the members. ${failover.what}`, take }
}

/** Unless the heir is the primary, or may yet be. Returns whether all have it again. */
async function restoreId(op: Operation, seeds: Sentinel[], heir: Server, id: string): Promise<boolean> {
  const answering = (await op.site({ seeds, follows: 'nothing' })).sentinels.filter(answers)
  if (answering.some(each => names(each, heir) || hasFlag(each.row!, 'failover_in_progress'))) return false
  const failures = await Promise.all(answering.map(each => attempt(giveId(op, each, id))))
  return answering.length === seeds.length && !failures.some(Boolean)
}
