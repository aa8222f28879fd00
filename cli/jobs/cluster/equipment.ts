/**
 * Whether keys keep their users and their backups on other nodes. Only a shard's first slots are refused, and
 * only if the whole cluster has what it lacks. The rest are warnings, because it may be a repair, a step of a
 * rolling change, or meant so.
 */
import { storeIn } from '../../../shared/health/backups.ts'
import { listed } from '../../../shared/health/cluster.ts'
import { type Problem, problem } from '../../../shared/health/verdict.ts'
import type { Cluster, ClusterNode } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { directivesOf } from '../../core/operation/directives.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { hasSlots, infoOf, isHeard, shardWith } from './nodes.ts'
import type { Move } from './plan.ts'

/** What keys are without, on a node that lacks the directive. */
const NEEDED = { 'shared-config': 'the same users', 'backup-to': 'backups' }

type Directive = keyof typeof NEEDED
/** Whether a node has each; undefined if it does not tell. */
type Equipment = Partial<Record<Directive, boolean | undefined>>

const DIRECTIVES = Object.keys(NEEDED) as Directive[]

function hasBackups(node: ClusterNode): boolean {
  return storeIn(infoOf(node).backup?.location) !== undefined
}

async function equipmentOf(op: Operation, node: ClusterNode): Promise<Equipment> {
  if (!isHeard(node)) return {}
  if (!infoOf(node).isOurs) return { 'shared-config': false, 'backup-to': false }
  const told = await attempt(directivesOf(op, node, 'shared-config'))
  const shares = told instanceof Mistake ? undefined : told['shared-config']
  return {
    'shared-config': shares === undefined ? undefined : shares === 'yes',
    'backup-to': hasBackups(node),
  }
}

function equipmentOfAll(op: Operation, nodes: readonly ClusterNode[]): Promise<Equipment[]> {
  return Promise.all(nodes.map(node => equipmentOf(op, node)))
}

/**
 * Warns of the `takers` that lack what one of the `givers` has.
 * @param models refuses instead if all of these have it. Redis and Valkey cannot, and are the way back.
 */
export async function mindEquipment(
  op: Operation,
  givers: readonly ClusterNode[],
  takers: readonly ClusterNode[],
  models: readonly ClusterNode[] = [],
): Promise<void> {
  const given = await equipmentOfAll(op, givers)
  const wanted = DIRECTIVES.filter(name => given.some(each => each[name]))
  for (const node of wanted.length === 0 ? [] : takers) {
    const own = await equipmentOf(op, node)
    const lacking = wanted.filter(name => own[name] === false)
    if (lacking.length === 0) continue
    const harm = lacking.map(name => NEEDED[name]).join(' or ')
    const facts = `${node.where} lacks ${lacking.join(' and ')}, so as a primary it would not have ${harm}`
    const usual = await equipmentOfAll(op, infoOf(node).isOurs ? models : [])
    if (usual.length > 0 && lacking.some(name => usual.every(each => each[name] !== false)))
      throw new Mistake(`${facts}; start the new nodes with the directives of ${givers[0]!.where}.`)
    op.warn(`${facts}.`)
  }
}

/** @param joining nodes that the shard without slots will have by then */
export async function mindMoves(
  op: Operation,
  cluster: Cluster,
  moves: readonly Move[],
  joining: readonly ClusterNode[],
): Promise<void> {
  const serving = cluster.shards.filter(hasSlots).flatMap(({ servers }) => servers)
  for (const [to, incoming] of Map.groupBy(moves, move => move.to)) {
    const shard = shardWith(cluster, to)
    const givers = incoming.map(({ from }) => shardWith(cluster, from).primary)
    const others = joining.filter(({ id }) => !shard.servers.some(node => node.id === id))
    if (hasSlots(shard)) await mindEquipment(op, givers, shard.servers)
    else await mindEquipment(op, givers, [...shard.servers, ...others], serving)
  }
}

/** Redis and Valkey do not count, because a cluster that migrates has them for a while. */
export function backupProblems({ shards }: Cluster): Problem[] {
  const primaries = shards.filter(hasSlots).map(({ primary }) => primary)
  const models = primaries.filter(hasBackups).map(({ where }) => where)
  const lacking = primaries.filter(node => models.length > 0 && infoOf(node).isOurs && !hasBackups(node))
  return lacking.map(({ where }) => {
    const facts = `The shard of ${where} has no backups: it lacks the backup-to of ${listed(models)}.`
    return { ...problem('backup-differs', where, facts), title: 'A shard has no backups', shard: where }
  })
}
