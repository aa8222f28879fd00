/** For the tools that need every key of a cluster. */
import { Mistake } from '../mistake.ts'
import type { Address } from '../tools/connect/address.ts'
import type { Target } from '../tools/connect/target.ts'
import { LiveCluster } from './live-cluster.ts'
import { slotsText } from './view.ts'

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
export async function primariesWith(node: Address, target: Target): Promise<Primary[]> {
  const cluster = new LiveCluster({ ...target, addresses: [node] })
  try {
    const { shards, unassigned } = await cluster.readServing()
    if (unassigned.length > 0) throw new Mistake(`No node has the slots ${slotsText(unassigned)}.`)
    const primaries: Primary[] = []
    for (const { primary, slots } of shards.filter(({ slots }) => slots.length > 0)) {
      if (primary.answer instanceof Mistake) throw primary.answer
      primaries.push({ address: await cluster.ownAddress(primary), slots, target: cluster.target })
    }
    return primaries
  } finally {
    cluster.close()
  }
}
