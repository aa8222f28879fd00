/**
 * The marker of a migration is an entry of the metadata, named by its first slot. It says that the keys of
 * its slots may stay only if this shard owns them. It reaches the replicas and the files together with the
 * data that it speaks of, so whoever is the primary after a crash can finish the migration or its rollback.
 *
 *   ranges[;offered|taken name peer-id peer-shard shard version|-]
 *
 * Release 0.1.0 has the peer's config epoch in place of the last two.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import type { Metadata } from '../../engine/metadata/metadata.ts'
import { formatRanges, parseRanges } from '../slot-ranges.ts'

/** The last step of a migration, as one end has recorded it. */
export interface SlotCommit {
  readonly state: 'offered' | 'taken'
  readonly name: string
  /** The node at the other end, and its shard. */
  readonly peerId: string
  readonly peerShard: string
  /** The shard that has logged it; null if it does not say. */
  readonly shard: string | null
  /** Null under Redis's rule. */
  readonly version: bigint | null
}

interface Marker {
  readonly slots: readonly number[]
  readonly commit: SlotCommit | null
}

const COMMIT = /^(offered|taken) (\w{40}) (\w{40}) (\w{40}) (?:(\w{40}) (?:(\d{1,19})|-)|\d{1,19})$/

export function writeMarker(metadata: Metadata, { slots, commit: h }: Marker): void {
  const own = h?.shard == null ? '0' : `${h.shard} ${h.version ?? '-'}`
  const more = h === null ? '' : `;${h.state} ${h.name} ${h.peerId} ${h.peerShard} ${own}`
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
  const fields = COMMIT.exec(more) as
    | [string, SlotCommit['state'], string, string, string, string?, string?]
    | null
  if (fields === null) return { slots, commit: null }
  const [, state, name, peerId, peerShard, shard = null, digits] = fields
  const version = digits === undefined ? null : BigInt(digits)
  return { slots, commit: { state, name, peerId, peerShard, shard, version } }
}
