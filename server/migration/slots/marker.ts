/**
 * The marker of a migration is a key in its first slot, whose value lists its slots. It says that their keys
 * may stay only if this shard owns them. As a key it reaches the replicas and the files together with the
 * data that it speaks of, so whoever is the primary after a crash can finish the rollback.
 */
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { Args } from '../../../shared/resp/args.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Keyspace } from '../../keyspace/keyspace.ts'
import { type } from '../../values/type-numbers.ts'
import { formatRanges, parseRanges } from './slot-ranges.ts'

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

export function writeMarker({ server, propagation }: Engine, slots: readonly number[]): void {
  const db = server.keyspace.databases[0]!
  const key = markerKey(slots[0]!)
  const value = latin1Bytes(formatRanges(slots))
  db.writeKey(key, 0, key.length)
  db.set(value, 0, value.length, -1)
  server.dirty++
  propagation.write(0, Args.of('SET', key, value))
}

export function removeMarker({ server, propagation }: Engine, slot: number): void {
  const db = server.keyspace.databases[0]!
  const key = markerKey(slot)
  if (db.writeKey(key, 0, key.length) === 0) return
  db.remove()
  server.dirty++
  propagation.deleted(0, [key], false)
}

/** The slots of the marker in a slot; null if there is none. */
export function readMarker({ slots: table, records }: Keyspace, slot: number): number[] | null {
  const ref = table.peek(markerKey(slot))
  if (ref === 0 || records.type(ref) !== type.string) return null
  records.load(ref)
  const slots = parseRanges(latin1(records.valueBytes, records.valueAt, records.valueLength))
  return slots?.[0] === slot ? slots : null
}
