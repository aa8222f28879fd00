/** A node's replies below /api/v1/cluster. */
import type { Told } from './event-words.ts'
import { mayLead, stopOf, type Verdict } from './verdict.ts'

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
export type Reports = Record<string, { refused: boolean }>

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

const STATES = {
  online: '',
  disconnected: 'not connected',
  suspected: 'does not answer',
  failed: 'has failed',
}

const UNLINKED = ['link-down', 'syncing', 'sync-refused', 'replica-diverged', 'data-withheld']

/** '' if nothing is known to be wrong. */
export function troubleOf(node: ClusterNode, isReplica: boolean, { problems }: Verdict): string {
  if (!isOnline(node)) return STATES[node.health]
  const own = problems.filter(({ address }) => address === nameOf(node))
  if (!isReplica) return stopOf(own)
  return own.some(({ code }) => UNLINKED.includes(code)) ? 'not connected to the primary' : ''
}

/** The replicas to which the primary can hand over, the furthest first. */
export function heirsOf({ slots, primary, replicas }: Shard, verdict: Verdict): ClusterNode[] {
  if (slots.length === 0 || !isOnline(primary)) return []
  return replicas
    .filter(node => troubleOf(node, true, verdict) === '' && mayLead(nameOf(node), verdict))
    .sort((a, b) => b.offset - a.offset)
}

const TONES: Record<string, Told['tone']> = { silent: 'bad', back: 'good', failover: 'good' }

export function toldOf({ id, at, kind, text }: ClusterEvent): Told {
  const tone = TONES[kind] ?? 'neutral'
  return { id, at: new Date(at), text, tone, switched: kind === 'failover', raw: '', master: '' }
}
