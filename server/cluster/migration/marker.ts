/**
 * The marker of a migration is an entry of the metadata, named by its first slot. It says that the keys of
 * its slots may stay only if this shard owns them. It reaches the replicas and the files together with the
 * data that it speaks of, so whoever is the primary after a crash can finish the migration or its rollback.
 *
 *   ranges[;offered|taken name peer-id peer-shard peer-epoch]
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Metadata } from '../../engine/metadata/metadata.ts'
import type { ClusterNode } from '../cluster-node.ts'
import { formatRanges, parseRanges } from './slot-ranges.ts'

/** The last step of a migration, as one end has recorded it. */
export interface Handover {
  readonly state: 'offered' | 'taken'
  readonly name: string
  /** The node at the other end, with its shard and its config epoch at that time. */
  readonly peerId: string
  readonly peerShard: string
  readonly peerEpoch: bigint
}

interface Marker {
  readonly slots: readonly number[]
  readonly handover: Handover | null
}

export function handoverWith(peer: ClusterNode, state: Handover['state'], name: string): Handover {
  return { state, name, peerId: peer.id, peerShard: peer.shardId, peerEpoch: peer.configEpoch }
}

const HANDOVER = /^(offered|taken) (\w{40}) (\w{40}) (\w{40}) (\d{1,19})$/

export function writeMarker(metadata: Metadata, { slots, handover: h }: Marker): void {
  const more = h === null ? '' : `;${h.state} ${h.name} ${h.peerId} ${h.peerShard} ${h.peerEpoch}`
  const refusal = metadata.set('migration', String(slots[0]), formatRanges(slots) + more)
  assert(refusal === null, 'markers fit into the metadata')
}

export function removeMarker(metadata: Metadata, first: number): void {
  metadata.delete('migration', String(first))
}

/** The marker whose first slot this is; null if there is none. */
export function readMarker(metadata: Metadata, first: number): Marker | null {
  const text = metadata.get('migration', String(first))
  return text === undefined ? null : parseMarker(text, first)
}

/** By their first slots. */
export function listMarkers(metadata: Metadata): Marker[] {
  const markers = metadata.entries('migration').flatMap(([first, text]) => parseMarker(text, +first) ?? [])
  return markers.sort((a, b) => a.slots[0]! - b.slots[0]!)
}

/** Null unless the text is that of a marker with this first slot. */
export function parseMarker(text: string, first: number): Marker | null {
  const [ranges, more = ''] = text.split(';')
  const slots = parseRanges(ranges!)
  if (slots?.[0] !== first) return null
  const fields = HANDOVER.exec(more) as [string, Handover['state'], string, string, string, string] | null
  if (fields === null) return { slots, handover: null }
  const [, state, name, peerId, peerShard, epoch] = fields
  return { slots, handover: { state, name, peerId, peerShard, peerEpoch: BigInt(epoch) } }
}
