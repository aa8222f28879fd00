/** Changes the members of all shards at once, by their hosts. The checks come before the first step. */

import { lowerCase } from '../../../shared/bytes/ascii.ts'
import type { Cluster, ClusterNode, ClusterShard, Place } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { means, type Name, noMember, nothingToRemove, withDrained, without } from '../members/names.ts'
import { addReplica } from './grow.ts'
import { inside, nodeAt, rehearsed, servingCluster, untilCluster } from './job.ts'
import { hasSlots, idsOf, isHeard, placesOf, shardOf } from './nodes.ts'
import { type Location, placeReplica } from './plan.ts'
import { changeShard, type Edit, entryFor, type Role } from './records.ts'
import { removeNodes } from './shrink.ts'

export type HostChange = 'add' | 'remove' | 'replace' | 'drain' | 'resume'

/** @throws Mistake if the change is refused */
export async function planChange(
  op: Operation,
  verb: HostChange,
  names: readonly Name[],
  role?: Role,
): Promise<Step[]> {
  const other = names.find(({ kind = 'server' }) => kind !== 'server')
  if (other !== undefined)
    throw new Mistake(`A cluster has only servers, so ${other.text} cannot be a member.`)
  await servingCluster(op)
  const cluster = await untilCluster(op, ({ shards }) => {
    const unled = shards.find(({ primary, slots }) => slots.length > 0 && !isHeard(primary))
    return unled === undefined ? null : `no replica has taken over from ${unled.primary.where}`
  })
  recordedShards(cluster)
  if (verb === 'add') return planAdding(op, cluster, names, role)
  if (verb === 'remove') return planRemoval(op, cluster, names)
  if (verb === 'replace') return planReplacement(op, cluster, names)
  return planDraining(op, cluster, names, verb === 'drain')
}

/** @throws Mistake if a shard that serves has no record */
export function recordedShards({ shards }: Cluster): ClusterShard[] {
  const bare = shards.find(shard => hasSlots(shard) && isHeard(shard.primary) && !shard.record)
  if (bare === undefined) return shards.filter(({ record }) => record)
  const remedy = '"holdfast members found" makes it'
  throw new Mistake(`The shard of ${bare.primary.where} has no record of its members; ${remedy}.`)
}

function isMeant(names: readonly Name[], place: Place): boolean {
  return names.some(name => means(name, { ...place, kind: 'server' }))
}

/** The entries that these names mean, by the record's address or the cluster's; each as a name of its own. */
function namedIn(shard: ClusterShard, cluster: Cluster, names: readonly Name[]): (Name & { role: Role })[] {
  const { members } = shard.record!
  const ofNodes = cluster.nodes
    .filter(node => shard.servers.includes(node) || !isHeard(node))
    .filter(node => placesOf(node).some(place => isMeant(names, place)))
    .map(node => entryFor(members, node))
  return members
    .filter(entry => isMeant(names, entry) || ofNodes.includes(entry))
    .map(entry => ({ ...entry, text: addressText(entry), host: lowerCase(entry.host), role: entry.role }))
}

function nodesNamed(cluster: Cluster, names: readonly Name[]): ClusterNode[] {
  const entries = recordedShards(cluster).flatMap(shard => shard.record!.members)
  return cluster.nodes.filter(node =>
    [...placesOf(node), entryFor(entries, node)].some(place => place && isMeant(names, place)),
  )
}

function isMember(cluster: Cluster, name: Name): boolean {
  return recordedShards(cluster).some(shard => namedIn(shard, cluster, [name]).length > 0)
}

function adding(op: Operation, { primary }: ClusterShard, place: Place, role: Role): Promise<Step> {
  const manner = role === 'learner' ? ', as a learner' : ''
  const what = `Add ${addressText(place)} to the shard of ${primary.where}${manner}.`
  return rehearsed(op, what, op => addReplica(op, place, primary.id, role))
}

/** Of the nodes that answer. */
export function locationsOf(nodes: readonly ClusterNode[]): Location[] {
  return nodes.filter(isHeard).map(({ info, host }) => ({ zone: info!.zone, host }))
}

/** A node joins a shard that lacks its host and uses its port, as with `init`; of those, the smallest. */
async function planAdding(
  op: Operation,
  cluster: Cluster,
  names: readonly Name[],
  role: Role,
): Promise<Step[]> {
  const choices = recordedShards(cluster).map(shard => ({
    shard,
    ports: shard.servers.map(({ line }) => line.tcpPort),
    locations: locationsOf(
      shard.servers.map(node => ({ ...node, host: node.line.hostname || node.line.ip })),
    ),
  }))
  const ports = [...new Set(choices.flatMap(each => each.ports))].filter(Boolean)
  const steps: Step[] = []
  for (const { host, port: named } of names) {
    for (const port of named > 0 ? [named] : ports) {
      const node = await attempt(nodeAt(op, { host, port }))
      if (node instanceof Mistake)
        throw named > 0 ? node : new Mistake(`${node.message} Start it, or name each node as host:port.`)
      const location = locationsOf([node])[0]!
      const alike = choices.filter(
        each => each.ports.includes(port) && !each.locations.some(other => other.host === host),
      )
      const choice =
        choices.find(({ shard }) => shard === shardOf(cluster, node.id)) ??
        placeReplica(location, alike.length > 0 ? alike : choices)
      if (!choice.shard.servers.some(({ id }) => id === node.id)) choice.locations.push(location)
      steps.push(await adding(op, choice.shard, { host, port }, role))
    }
  }
  return steps
}

async function planRemoval(op: Operation, cluster: Cluster, names: readonly Name[]): Promise<Step[]> {
  const nodes = nodesNamed(cluster, names)
  const ending = cluster.shards.find(
    shard => hasSlots(shard) && shard.servers.every(node => nodes.includes(node)),
  )
  if (ending !== undefined) {
    const { where } = ending.primary
    throw new Mistake(
      `The shard of ${where} has no other node; "holdfast cluster remove-shard" moves its slots.`,
    )
  }
  for (const name of names.filter(
    each => !isMember(cluster, each) && nodesNamed(cluster, [each]).length === 0,
  ))
    op.warn(nothingToRemove(name))
  const rehearsal = op.within({ dryRun: true, tell: undefined })
  await removeNodes(rehearsal, idsOf(nodes))
  for (const shard of recordedShards(cluster).filter(hasSlots))
    await changeShard(rehearsal, shard, present => without(present, namedIn(shard, cluster, names)))
  return removing(inside(op), cluster, names)
}

/** A record may still list a node that the cluster has forgotten. */
function removing(op: Operation, cluster: Cluster, names: readonly Name[]): Step[] {
  const nodes = nodesNamed(cluster, names)
  const listed = recordedShards(cluster).flatMap(shard => namedIn(shard, cluster, names))
  const shown =
    listed.length > nodes.length ? listed.map(({ text }) => text) : nodes.map(({ where }) => where)
  const take = async (): Promise<void> => {
    await removeNodes(op, idsOf(nodes))
    const now = await op.cluster()
    for (const shard of recordedShards(now).filter(each => namedIn(each, now, listed).length > 0))
      await changeShard(op, shard, present => without(present, listed))
  }
  return shown.length === 0 ? [] : [{ what: `Remove ${shown.join(', ')}. A primary hands over first.`, take }]
}

async function planReplacement(
  op: Operation,
  cluster: Cluster,
  [old, fresh, ...rest]: readonly Name[],
): Promise<Step[]> {
  if (old === undefined || fresh === undefined || rest.length > 0)
    throw new Mistake('Name one old member, and one new one.')
  const moves = recordedShards(cluster).flatMap(shard =>
    namedIn(shard, cluster, [old]).map(({ port, role }) => ({
      shard,
      role,
      place: { host: fresh.host, port: fresh.port || port },
    })),
  )
  if (moves.length === 0 && !isMember(cluster, fresh)) throw noMember(old)
  if (moves.length > 1 && fresh.port > 0)
    throw new Mistake(`${old.text} has several nodes; name two hosts, or two nodes.`)
  const steps: Step[] = []
  for (const { shard, role, place } of moves) {
    const { id } = await nodeAt(op, place)
    if (isMeant([old], place) || nodesNamed(cluster, [old]).some(node => node.id === id))
      throw new Mistake('A new host at the same address needs only "holdfast cluster fix".')
    const home = shardOf(cluster, id)
    if (home !== undefined && home !== shard && home.slots.length > 0)
      throw new Mistake(
        `${addressText(place)} belongs to the shard of ${home.primary.where}; remove it first.`,
      )
    steps.push(await adding(op, shard, place, role))
  }
  return [...steps, ...removing(inside(op), cluster, [old])]
}

async function planDraining(
  op: Operation,
  cluster: Cluster,
  names: readonly Name[],
  drained: boolean,
): Promise<Step[]> {
  const unknown = names.find(name => !isMember(cluster, name))
  if (unknown !== undefined) throw noMember(unknown)
  const steps: Step[] = []
  for (const shard of recordedShards(cluster)) {
    const named = namedIn(shard, cluster, names)
    if (named.length === 0) continue
    const edit: Edit = present => withDrained(present, named, drained)
    const what = `${drained ? 'Drain' : 'Resume'} ${named.map(({ text }) => text).join(', ')}.`
    const isNamed = (member: Place): boolean => isMeant(named, member)
    const options = drained ? { willStop: isNamed } : { returns: isNamed }
    steps.push(await rehearsed(op, what, op => changeShard(op, shard, edit, options)))
  }
  return steps
}
