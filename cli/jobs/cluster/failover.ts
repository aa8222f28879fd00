/** The planned failover of a shard. */

import { IF_GONE } from '../../../shared/replication/remedies.ts'
import type { Cluster } from '../../core/deployment/model.ts'
import type { Scope } from '../../core/deployment/survey.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { nowMs } from '../../core/io/ports.ts'
import { chooseHeir, orderHandover, type Waivers } from '../../core/operation/handover.ts'
import type { Operation, Plan } from '../../core/operation/operation.ts'
import { examined } from '../../core/operation/prospect.ts'
import { lackOfData } from './grow.ts'
import { lackOfAgreement, shardOf } from './nodes.ts'

/** A node gives a manual failover up after five seconds, and its primary pauses for up to ten. */
const FAILOVER_AGAIN_MS = 12_000

/**
 * Makes a replica the primary of its shard, after it has got all writes.
 * @param waivers without any, the replica's health and clock are not looked at
 */
export function failOver(op: Operation, id: string, waivers?: Waivers, scope?: Scope): Promise<null> {
  let askedAtMs = Number.NEGATIVE_INFINITY
  const plan = async (cluster: Cluster, hasBegun: boolean): Promise<Plan<null> | string> => {
    const node = cluster.nodes.find(each => each.id === id)
    if (node === undefined) throw new Mistake(`The cluster has no node ${id}.`)
    if (node.answer instanceof Mistake) throw node.answer
    const { primary, slots = [] } = shardOf(cluster, id) ?? {}
    if (primary === undefined) return `${node.where} has no known primary`
    if (primary === node) return { steps: [], result: null, settle: () => lackOfAgreement(cluster) }
    if (slots.length === 0) throw new Mistake(`The shard of ${node.where} has no slots to take over.`)
    if (primary.answer instanceof Mistake) {
      const remedy = `If no replica takes over, start the missing nodes with their data. ${IF_GONE}`
      throw new Mistake(`${primary.answer.message} ${remedy}`)
    }
    if (waivers !== undefined && !hasBegun) {
      const [present, ...heirs] = await examined(op, [primary, node])
      chooseHeir(present!, heirs, { ...waivers, command: 'cluster failover' })
    }
    const take = async (): Promise<string> => {
      if (nowMs() - askedAtMs > FAILOVER_AGAIN_MS)
        askedAtMs = (await orderHandover(op, node, []).then(nowMs, unlessTransient)) ?? askedAtMs
      return `${node.where} has not been elected; see its log`
    }
    const what = `Let ${node.where} take over from ${primary.where}.`
    return lackOfData(op, node, primary) ?? { steps: [{ what, take }], result: null }
  }
  return op.carryOut(() => op.cluster(scope), plan, { strict: true })
}

/** A replica whose link of the bus is not open yet takes its primary for down. */
function unlessTransient(error: Error): undefined {
  if (!/is down or failed|send CLUSTER FAILOVER to a replica/.test(error.message)) throw error
}
