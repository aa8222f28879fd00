/** A node's reply to GET /api/v1/cluster, its meaning for an operator, and what has changed in it. */
import type { Verdict } from './topology.ts'

export interface ClusterNode {
  id: string
  address: string
  health: 'online' | 'disconnected' | 'suspected' | 'failed'
  offset: number
}

export interface Shard {
  slots: [first: number, last: number][]
  primary: ClusterNode
  replicas: ClusterNode[]
}

export interface Cluster {
  my_id: string
  serving: boolean
  current_epoch: string
  quorum_writes: string
  quorum_state: string
  shards: Shard[]
  moves: { slots: number; from: string; to: string; state: string | null }[]
}

export const SLOT_COUNT = 16384

export const isOnline = ({ health }: ClusterNode): boolean => health === 'online'
export const nameOf = ({ address, id }: ClusterNode): string => address || id.slice(0, 8)
export const nodesOf = ({ shards }: Cluster): ClusterNode[] =>
  shards.flatMap(({ primary, replicas }) => [primary, ...replicas])
export const slotCount = ({ slots }: Shard): number =>
  slots.reduce((sum, [first, last]) => sum + last - first + 1, 0)

export function count(n: number, one: string): string {
  return `${n.toLocaleString('en-US')} ${one}${n === 1 ? '' : 's'}`
}

export function verdictOf(cluster: Cluster): Verdict {
  const bad = (title: string, detail: string): Verdict => ({ level: 'bad', title, detail })
  const warning = (title: string, detail: string): Verdict => ({ level: 'warning', title, detail })
  const names = (nodes: ClusterNode[]): string => nodes.map(nameOf).join(', ')
  const shards = cluster.shards.filter(({ slots }) => slots.length > 0)
  const unassigned = SLOT_COUNT - shards.reduce((sum, shard) => sum + slotCount(shard), 0)
  const headless = shards.filter(({ primary }) => !isOnline(primary)).map(({ primary }) => primary)
  const away = nodesOf(cluster).filter(node => !isOnline(node))
  const alone = shards.filter(({ replicas }) => !replicas.some(isOnline)).map(({ primary }) => primary)
  if (shards.length === 0) return warning('No cluster yet', '"holdfast cluster create" assigns the slots.')
  if (unassigned > 0) return bad('Slots without an owner', `No node has ${count(unassigned, 'slot')}.`)
  if (headless.length > 0) {
    const effect = cluster.serving ? 'Its slots wait for a failover' : 'This node refuses all requests'
    return bad('A primary does not answer', `${names(headless)}. ${effect}.`)
  }
  if (!cluster.serving)
    return bad('The cluster is down', 'This node refuses requests until it has a majority.')
  if (['forming', 'candidate', 'isolated'].includes(cluster.quorum_state)) {
    return bad("This node's shard takes no writes", 'Its sync set has no leader; "holdfast status" says why.')
  }
  if (away.length > 0) return warning('A node does not answer', `${names(away)}. All slots are served.`)
  if (alone.length > 0) return warning('No failover is possible', `There is no replica of ${names(alone)}.`)
  if (shards.length < 3 && cluster.quorum_writes === 'no') {
    return warning(
      'No failover is possible',
      'The primaries of fewer than three shards cannot elect a replica.',
    )
  }
  const nodes = count(nodesOf(cluster).length, 'node')
  const detail = `${count(shards.length, 'shard')} and ${nodes} serve all slots.`
  return { level: 'good', title: cluster.moves.length > 0 ? 'Slots are moving' : 'All is well', detail }
}

interface Change {
  text: string
  tone: 'good' | 'bad' | 'neutral'
  switched: boolean
}

export function changesBetween(before: Cluster, after: Cluster): Change[] {
  const changes: Change[] = []
  const tell = (text: string, tone: Change['tone'], switched = false) =>
    changes.push({ text, tone, switched })
  const known = new Map(nodesOf(before).map(node => [node.id, node]))
  for (const node of nodesOf(after)) {
    const was = known.get(node.id)
    known.delete(node.id)
    if (was === undefined) tell(`${nameOf(node)} has joined`, 'neutral')
    else if (isOnline(was) && !isOnline(node)) tell(`${nameOf(node)} does not answer`, 'bad')
    else if (!isOnline(was) && isOnline(node)) tell(`${nameOf(node)} answers again`, 'good')
  }
  for (const node of known.values()) tell(`${nameOf(node)} has left`, 'neutral')
  for (const shard of after.shards) {
    const { id } = shard.primary
    const was = before.shards.find(({ primary, replicas }) => [primary, ...replicas].some(n => n.id === id))
    if (was === undefined || shard.slots.length === 0) continue
    if (was.primary.id !== id) {
      tell(`${nameOf(shard.primary)} has taken over from ${nameOf(was.primary)}`, 'good', true)
    } else if (slotCount(was) !== slotCount(shard)) {
      tell(`${nameOf(shard.primary)} has ${count(slotCount(shard), 'slot')} now`, 'neutral')
    }
  }
  return changes
}
