/** For the tools that need every key of a cluster. */

import type { Target } from '../../core/connect/target.ts'
import { ownAddress } from '../../core/deployment/survey.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Address } from '../../core/io/address.ts'
import { operate } from '../../core/operation/operation.ts'
import { servingCluster } from './job.ts'
import { hasSlots, slotsText } from './nodes.ts'

interface Primary {
  readonly address: Address
  readonly slots: readonly number[]
  /** With the logins that hold for all nodes. */
  readonly target: Target
}

/**
 * The primaries that have slots, in the cluster of a node.
 * @throws Mistake if one of them does not answer, or a slot has none
 */
export function primariesWith(node: Address, target: Target): Promise<Primary[]> {
  return operate({ ...target, addresses: [node] }, {}, async op => {
    const { shards, unassigned } = await servingCluster(op)
    if (unassigned.length > 0) throw new Mistake(`No node has the slots ${slotsText(unassigned)}.`)
    return Array.fromAsync(shards.filter(hasSlots), async ({ primary, slots }) => {
      if (primary.answer instanceof Mistake) throw primary.answer
      return { address: await ownAddress(op.connections, primary), slots, target: op.target }
    })
  })
}
