/**
 * The two registers, as nodes tell them to each other and store them:
 *
 *   shard -> (leader, term)     Only an election or a takeover changes it (`leaders.ts`).
 *   slot  -> (shard, version)   Only a migration or an operator changes it (`slot-register.ts`).
 *
 * Every header has a digest of both. A heartbeat to a node with another digest has their text:
 *
 *   shard-id:node-id:term,...;<the slot register>
 */
import { createHash } from 'node:crypto'
import { Digest, EPOCH_MAX } from '../../bus/packet.ts'
import { isNodeId } from '../../names.ts'
import type { ClusterState, GossipNode } from '../state.ts'
import { type EntryRange, formatEntries, parseEntries } from './slot-register.ts'

export interface Leadership {
  readonly shard: string
  readonly id: string
  readonly term: bigint
}

export interface Registers {
  readonly leaders: readonly Leadership[]
  readonly entries: readonly EntryRange[]
}

/**
 * Whether the node leads its shard before `other`, which it has replaced and which may still be listed as a
 * primary. A replica that is reset is a primary before we hear its new shard, with a term of another shard.
 */
function outranks(node: GossipNode, other: GossipNode | undefined): boolean {
  if (!node.isPrimary || node.termShard !== node.shardId) return false
  return other === undefined || (node.term === other.term ? node.id > other.id : node.term > other.term)
}

export function leadersOf({ members }: ClusterState): Map<string, GossipNode> {
  const leaders = new Map<string, GossipNode>()
  for (const node of members.values())
    if (outranks(node, leaders.get(node.shardId))) leaders.set(node.shardId, node)
  return leaders
}

/** The present primary of a shard, as far as we know. */
export function primaryOfShard(state: ClusterState, shardId: string): GossipNode | null {
  // By Redis's rule, one that was replaced and has stayed a primary has no slots, but may have any epoch.
  const rank = (node: GossipNode): number => Number(node.isVoter || node.hasSyncSet)
  const claimsMore = (node: GossipNode, other: GossipNode | undefined): boolean =>
    node.isPrimary &&
    (other === undefined || (rank(node) - rank(other) || node.configEpoch - other.configEpoch) > 0)
  const isBetter = state.usesRegisters ? outranks : claimsMore
  let best: GossipNode | undefined
  for (const node of state.members.values()) if (node.shardId === shardId && isBetter(node, best)) best = node
  return best ?? null
}

function wordOf({ shardId, id, term }: GossipNode): string {
  return `${shardId}:${id}:${term}`
}

export function registersOf(state: ClusterState): NonNullable<ClusterState['knownRegisters']> {
  const { knownRegisters: known, saving } = state
  if (known?.at === saving.latest) return known
  const text = `${[...leadersOf(state).values()].map(wordOf).sort()};${state.register.text}`
  const digest =
    text === known?.text
      ? known.digest
      : Math.max(Digest.least, createHash('sha1').update(text).digest().readUIntBE(0, Digest.bytes))
  return (state.knownRegisters = { at: saving.latest, text, digest })
}

/**
 * The part about our own shard, for a node that knows us while we do not know it. It may be a primary that
 * was replaced and forgotten while it was down, and would go on serving our slots.
 */
export function ownRegistersOf(state: ClusterState): string {
  const { shardId } = state.myself
  const leader = primaryOfShard(state, shardId)
  const entries = state.register.ranges.filter(({ entry }) => entry.shard === shardId)
  return `${leader === null ? '' : wordOf(leader)};${formatEntries(entries)}`
}

/** What our header says. */
export function digestOf(state: ClusterState): number {
  if (state.usesRegisters) return registersOf(state).digest
  return state.peers().some(({ digest }) => digest === Digest.none) ? Digest.mixed : Digest.waiting
}

/** Null unless `registersOf` could have made the text. */
export function parseRegisters(text: string): Registers | null {
  const end = text.indexOf(';')
  const entries = parseEntries(text.slice(end + 1))
  if (entries === null) return null
  const leaders: Leadership[] = []
  for (const word of end === 0 ? [] : text.slice(0, end).split(',')) {
    const [, shard = '', id = '', term = ''] = /^(\w+):(\w+):(\d{1,19})$/.exec(word) ?? []
    if (!isNodeId(shard) || !isNodeId(id) || BigInt(term) > EPOCH_MAX) return null
    leaders.push({ shard, id, term: BigInt(term) })
  }
  return { leaders, entries }
}
