/** Which nodes the backup of a cluster comes from, and whether their snapshots together hold every slot. */
import { extname } from 'node:path'
import { parsePairs } from '../../../shared/health/fields.ts'
import { Session } from '../../core/connect/session.ts'
import type { Target } from '../../core/connect/target.ts'
import type { ClusterShard } from '../../core/deployment/model.ts'
import { ownAddress } from '../../core/deployment/survey.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Address } from '../../core/io/address.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { pendingMigration } from './atomic-move.ts'
import { nodeAt } from './job.ts'
import { openSlots } from './legacy-move.ts'
import { hasSlots, infoOf, isLinked, rangesOf, rangesText, slotsText } from './nodes.ts'

interface Source {
  readonly address: Address
  readonly slots: readonly number[]
}

/** The most ranges in the name of a file. */
const NAMED_RANGES = 4
const ONE_SHARD = '--one-shard saves the shard of the node that you name'

/** What part of a cluster a server has, in words; null if it is not in cluster mode. */
export async function shardAt(address: Address, target: Target): Promise<string | null> {
  // Unlike INFO, HELLO is open to a user who may only replicate.
  const hello = await Session.with(address, 'server', target, session => session.request(['HELLO']))
  if (parsePairs(hello).mode !== 'cluster') return null
  const node = await attempt(operate(target, {}, op => nodeAt(op, address)))
  if (node instanceof Mistake) return 'one shard of a cluster'
  const { slots } = node.table!.lines.find(({ id }) => id === node.line.primary) ?? node.line
  return slots.length > 0 ? `the slots ${rangesText(slots)} of a cluster` : 'a shard without slots'
}

/** One node of each shard that has slots. */
export async function sourcesOf(op: Operation, wantsReplicas: boolean): Promise<Source[]> {
  return Array.fromAsync(await shardsAtRest(op), async ({ primary, replicas, slots }) => {
    if (!wantsReplicas) {
      if (!(primary.answer instanceof Mistake))
        return { address: await ownAddress(op.connections, primary), slots }
      throw new Mistake(`${primary.answer.message} It has the slots ${slotsText(slots)}; ${ONE_SHARD}.`)
    }
    const replica = replicas.find(isLinked)
    if (replica !== undefined) return { address: await ownAddress(op.connections, replica), slots }
    throw new Mistake(`No replica is in sync with ${primary.where}; leave out --replica.`)
  })
}

/** The snapshots are taken one after the other, so the keys of a slot that has moved may be in none. */
export async function refuseMoved(op: Operation, sources: readonly Source[]): Promise<void> {
  const division = (parts: readonly Pick<Source, 'slots'>[]): string =>
    parts.map(({ slots }) => rangesOf(slots)).join(' ')
  if (division(await shardsAtRest(op)) === division(sources)) return
  throw new Mistake('Slots have moved during the backup, so nothing was saved; run it again.')
}

async function shardsAtRest(op: Operation): Promise<ClusterShard[]> {
  const cluster = await attempt(op.cluster())
  if (cluster instanceof Mistake) throw new Mistake(`${cluster.message} ${ONE_SHARD}.`)
  if (cluster.unassigned.length > 0) {
    throw new Mistake(`No node has the slots ${slotsText(cluster.unassigned)}; ${ONE_SHARD}.`)
  }
  const shards = cluster.shards.filter(hasSlots)
  const ours = shards.map(({ primary }) => primary).filter(node => infoOf(node).isOurs)
  const migrations = await Promise.all(ours.map(node => pendingMigration(op, node)))
  if (openSlots(cluster).length === 0 && migrations.every(pending => pending === null)) return shards
  const remedy = 'wait for the reshard, or finish it with "holdfast cluster fix"'
  throw new Mistake(`Slots are moving, so a backup could miss keys: ${remedy}. ${ONE_SHARD}.`)
}

/** `monday.rdb` becomes `monday.0-5460.rdb`. */
export function shardFileName(path: string, slots: readonly number[]): string {
  const ranges = rangesOf(slots).map(range => range.join('-'))
  const named = ranges.length > NAMED_RANGES ? [...ranges.slice(0, NAMED_RANGES), 'etc'] : ranges
  const extension = extname(path)
  return `${path.slice(0, path.length - extension.length)}.${named.join('_')}${extension}`
}
