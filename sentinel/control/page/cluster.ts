/** A node's replies below /api/v1/cluster, and their meaning for an operator. */
import type { Told } from './event-words.ts'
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

/** What the nodes say about themselves, by their names. */
export type Reports = Record<
  string,
  { refused: boolean; link_up: boolean | null; quorum_state: string | null }
>

export interface ClusterEvent {
  id: number
  /** ISO 8601. */
  at: string
  kind: string
  text: string
}

export const SLOT_COUNT = 16384

export const isOnline = ({ health }: ClusterNode): boolean => health === 'online'
export const nameOf = ({ address, id }: ClusterNode): string => address || id.slice(0, 8)
export const rangeText = ([first, last]: [number, number]): string =>
  first === last ? `${first}` : `${first}–${last}`
export const membersOf = ({ primary, replicas }: Shard): ClusterNode[] => [primary, ...replicas]
export const nodesOf = ({ shards }: Cluster): ClusterNode[] => shards.flatMap(membersOf)
export const slotCount = ({ slots }: Shard): number =>
  slots.reduce((sum, [first, last]) => sum + last - first + 1, 0)

export function count(n: number, one: string): string {
  return `${n.toLocaleString('en-US')} ${one}${n === 1 ? '' : 's'}`
}

const STATES = {
  online: '',
  disconnected: 'not connected',
  suspected: 'does not answer',
  failed: 'has failed',
}

const LEADERLESS = ['forming', 'candidate', 'isolated', 'outsider']

/** '' if nothing is known to be wrong. */
export function troubleOf(node: ClusterNode, isReplica: boolean, reports: Reports): string {
  const report = reports[nameOf(node)]
  if (!isOnline(node)) return STATES[node.health]
  if (isReplica) return report?.link_up === false ? 'not connected to the primary' : ''
  return LEADERLESS.includes(report?.quorum_state ?? '') ? 'takes no writes' : ''
}

/** The replicas to which the primary can hand over, the furthest first. */
export function heirsOf({ slots, primary, replicas }: Shard, reports: Reports): ClusterNode[] {
  if (slots.length === 0 || !isOnline(primary)) return []
  return replicas.filter(node => troubleOf(node, true, reports) === '').sort((a, b) => b.offset - a.offset)
}

export function verdictOf(cluster: Cluster, reports: Reports): Verdict {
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
  if (LEADERLESS.includes(cluster.quorum_state)) {
    return bad("This node's shard takes no writes", 'Its sync set has no leader; "holdfast status" says why.')
  }
  const stopped = shards.map(({ primary }) => primary).filter(node => troubleOf(node, false, reports) !== '')
  if (stopped.length > 0)
    return bad('A shard takes no writes', `${names(stopped)}; "holdfast status" says why.`)
  if (away.length > 0) return warning('A node does not answer', `${names(away)}. All slots are served.`)
  const unlinked = shards
    .flatMap(({ replicas }) => replicas)
    .filter(node => troubleOf(node, true, reports) !== '')
  if (unlinked.length > 0) return warning('A replica has no link to its primary', `${names(unlinked)}.`)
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

const TONES: Record<string, Told['tone']> = { silent: 'bad', back: 'good', failover: 'good' }

export function toldOf({ id, at, kind, text }: ClusterEvent): Told {
  const tone = TONES[kind] ?? 'neutral'
  return { id, at: new Date(at), text, tone, switched: kind === 'failover', raw: '', master: '' }
}
