/**
 * The marker of a migration is a key in its first slot, whose value lists its slots. It says that their keys
 * may stay only if this shard owns them. As a key it reaches the replicas and the files together with the
 * data that it speaks of, so whoever is the primary after a crash can finish the migration or its rollback.
 *
 *   ranges[;offered|taken name peer-id peer-shard peer-epoch]
 */
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Keyspace } from '../../keyspace/keyspace.ts'
import { type } from '../../values/type-numbers.ts'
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
const PREFIX = 'holdfast:slot-migration:'
const DIGITS = 14

/** For each slot, the number whose binary digits end the name of its marker. */
let numbers: Uint16Array | null = null

function nameOf(n: number): Uint8Array {
  return latin1Bytes(PREFIX + n.toString(2).padStart(DIGITS, '0'))
}

/** The CRC is linear, so 15 of them give the slots of all names; and each name has a slot of its own. */
function findNumbers(): Uint16Array {
  const slotOf = (n: number): number => keySlot(nameOf(n), 0, PREFIX.length + DIGITS)
  const slots = new Uint16Array(SLOT_COUNT).fill(slotOf(0))
  const found = new Uint16Array(SLOT_COUNT)
  for (let bit = 1; bit < SLOT_COUNT; bit *= 2) {
    const flip = slotOf(bit) ^ slots[0]!
    for (let n = bit; n < 2 * bit; n++) found[(slots[n] = slots[n - bit]! ^ flip)] = n
  }
  return found
}

export function markerKey(slot: number): Uint8Array {
  numbers ??= findNumbers()
  return nameOf(numbers[slot]!)
}

export function writeMarker({ server, propagation }: Engine, { slots, handover: h }: Marker): void {
  const db = server.keyspace.databases[0]!
  const key = markerKey(slots[0]!)
  const more = h === null ? '' : `;${h.state} ${h.name} ${h.peerId} ${h.peerShard} ${h.peerEpoch}`
  const value = latin1Bytes(formatRanges(slots) + more)
  db.writeKey(key, 0, key.length)
  db.set(value, 0, value.length, -1)
  server.dirty++
  server.confirmation.commit.changes?.addAll()
  propagation.write(0, Args.of('SET', key, value))
}

export function removeMarker({ server, propagation }: Engine, slot: number): void {
  const db = server.keyspace.databases[0]!
  const key = markerKey(slot)
  if (db.writeKey(key, 0, key.length) === 0) return
  db.remove()
  server.dirty++
  server.confirmation.commit.changes?.addAll()
  propagation.deleted(0, [key], false)
}

/** The marker in a slot; null if there is none. */
export function readMarker({ slots: table, records }: Keyspace, slot: number): Marker | null {
  const ref = table.peek(markerKey(slot))
  if (ref === 0 || records.type(ref) !== type.string) return null
  records.load(ref)
  const [ranges, more = ''] = latin1(records.valueBytes, records.valueAt, records.valueLength).split(';')
  const slots = parseRanges(ranges!)
  if (slots?.[0] !== slot) return null
  const fields = HANDOVER.exec(more) as [string, Handover['state'], string, string, string, string] | null
  if (fields === null) return { slots, handover: null }
  const [, state, name, peerId, peerShard, epoch] = fields
  return { slots, handover: { state, name, peerId, peerShard, peerEpoch: BigInt(epoch) } }
}
