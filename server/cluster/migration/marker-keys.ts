/**
 * Converts the markers of release 0.1.0, which are keys: one in the first slot of each migration, with
 * the text that `parseMarker` reads. They arrive in its files, or in its stream while it is the primary.
 * `engine/metadata/marker-names.ts` tells them from the keys of users.
 */
import { keySlot, SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Engine } from '../../engine/engine.ts'
import {
  declareOrdinaryNames,
  hasOrdinaryNames,
  MARKER_DIGITS,
  MARKER_PREFIX,
} from '../../engine/metadata/marker-names.ts'
import { type } from '../../values/type-numbers.ts'
import { parseMarker, writeMarker } from './marker.ts'

/** For each slot, the number whose binary digits end the name of its marker. */
let numbers: Uint16Array | null = null

function nameOf(n: number): Uint8Array {
  return latin1Bytes(MARKER_PREFIX + n.toString(2).padStart(MARKER_DIGITS, '0'))
}

/** The CRC is linear, so 15 of them give the slots of all names; and each name has a slot of its own. */
function findNumbers(): Uint16Array {
  const slotOf = (n: number): number => keySlot(nameOf(n), 0, MARKER_PREFIX.length + MARKER_DIGITS)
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

/** When a primary has its data, before it takes a write. */
export function convertMarkerKeys({ server, propagation }: Engine): void {
  const { keyspace, logger, metadata } = server
  const { records, slots: table } = keyspace
  const db = keyspace.databases[0]!
  if (hasOrdinaryNames(metadata)) return
  let hasOthers = false
  for (let slot = table.counts.next(0); slot < SLOT_COUNT; slot = table.counts.next(slot + 1)) {
    const key = markerKey(slot)
    const ref = table.peek(key)
    if (ref === 0) continue
    const isString = records.type(ref) === type.string
    records.load(ref)
    const text = isString ? latin1(records.valueBytes, records.valueAt, records.valueLength) : ''
    const marker = parseMarker(text, slot)
    hasOthers ||= marker === null
    if (marker === null) continue
    // In this order, a log that ends between the two is converted again.
    writeMarker(metadata, marker)
    db.writeRecord(ref)
    db.remove()
    propagation.deleted(0, [key], false)
    logger.notice(`The key ${latin1(key)}, the marker of a migration, has moved to the metadata.`)
  }
  // A user may give such a key the text of a marker later.
  if (hasOthers) declareOrdinaryNames(metadata)
}
