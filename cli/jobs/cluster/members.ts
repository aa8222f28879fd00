/** `holdfast members` with a cluster as its target, and what it prints. */

import type { Cluster } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { randomHex } from '../../core/io/ports.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { print, printJson, warn } from '../../core/output/output.ts'
import { listingOf, memberLines, tally } from '../members/listing.ts'
import { readNames } from '../members/names.ts'
import { type HostChange, planChange, recordedShards } from './hosts.ts'
import { servingCluster } from './job.ts'
import { hasSlots, rangesOf, rangesText, slotsText } from './nodes.ts'
import { adopt, deploymentOf } from './records.ts'

interface Flags {
  readonly learner?: boolean
  readonly acceptLoss?: boolean
  readonly json?: boolean
  readonly id?: string
}

export async function clusterMembers(
  op: Operation,
  verb: 'list' | 'found' | HostChange,
  words: readonly string[],
  flags: Flags,
): Promise<void> {
  if (verb === 'found') await foundAll(op, words, flags)
  else if (verb !== 'list')
    await op.perform(await planChange(op, verb, readNames(words), flags.learner ? 'learner' : undefined))
  if (!op.dryRun) show(await servingCluster(op), flags)
}

function show(cluster: Cluster, { json }: Flags): void {
  const shards = recordedShards(cluster).map(shard => ({ slots: rangesOf(shard.slots), ...listingOf(shard) }))
  for (const { slots } of cluster.shards.filter(shard => hasSlots(shard) && !shard.record))
    warn(`No node that answers has the record of the slots ${slotsText(slots)}.`)
  if (json) return printJson({ shards })
  for (const { id, members, slots } of shards) {
    const title = slots.length === 0 ? 'no slots' : `slots ${rangesText(slots)}`
    print(`${title}: ${tally(members)} (deployment-id ${id})`, ...memberLines(members))
  }
}

async function foundAll(op: Operation, words: readonly string[], flags: Flags): Promise<void> {
  if (words.length > 0)
    throw new Mistake('A cluster knows its nodes, so name none; "holdfast cluster create" makes a new one.')
  if (flags.acceptLoss)
    throw new Mistake('In a cluster, "holdfast cluster fix --accept-loss" accepts a loss.')
  const own = deploymentOf((await servingCluster(op)).nodes)
  const id = flags.id ?? own ?? randomHex(8)
  if ((own ?? id) !== id) throw new Mistake(`The cluster has the deployment-id ${own} already.`)
  if ((await adopt(op, id)).length === 0) print('All shards are founded already.')
}
