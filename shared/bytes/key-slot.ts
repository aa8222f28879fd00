/**
 * The slot of a key in a cluster: its CRC-16 (XMODEM, polynomial 0x1021) modulo 16,384. If the first `{` of a
 * key is followed by a `}` with something between them, only that part, the hash tag, counts.
 *
 * Every request of a cluster node needs a slot, so one pass, four bytes per step, computes the CRC and looks
 * for the brace.
 */

import { latin1Bytes } from './text.ts'
import type { Viewed } from './view.ts'

export const SLOT_COUNT = 16384

const OPEN = 0x7b
const CLOSE = 0x7d
const FOUR_OPEN = 0x7b7b7b7b

/** At 256 * n + b: the CRC of byte b followed by n zero bytes. */
const CRCS = new Uint16Array(4 * 256)
for (let i = 0; i < CRCS.length; i++) {
  let crc = i < 256 ? i << 8 : CRCS[i - 256]!
  for (let bit = 0; bit < 8; bit++) crc = (crc << 1) ^ ((crc & 0x8000) === 0 ? 0 : 0x1021)
  CRCS[i] = crc
}

/** The slot of a key that is Latin-1 text. */
export function slotOfName(name: string): number {
  return keySlot(latin1Bytes(name), 0, name.length)
}

/**
 * A database other than 0 lives whole in one slot: that of the key which is its number. Files and backups
 * rest on this. A node lets a client select such a database after `CLIENT CAPA databases`.
 */
export function slotOfDatabase(db: number): number {
  return (DATABASE_SLOTS[db] ??= slotOfName(String(db)))
}

const DATABASE_SLOTS: number[] = []

/** The slot of a key of any database. */
export function slotOfKey(db: number, buf: Viewed, off = 0, len: number = buf.length): number {
  return db === 0 ? keySlot(buf, off, len) : slotOfDatabase(db)
}

/** The slot of the key `buf[off, off + len)` of database 0. */
export function keySlot(buf: Viewed, off: number, len: number): number {
  const { view } = buf
  const end = off + len
  let crc = 0
  let i = off
  for (; view !== undefined && i + 4 <= end; i += 4) {
    const word = view.getInt32(i)
    const zeroAtBrace = word ^ FOUR_OPEN
    if (((zeroAtBrace - 0x01010101) & ~zeroAtBrace & 0x80808080) !== 0) break
    const m = word ^ (crc << 16)
    crc =
      CRCS[768 + (m >>> 24)]! ^
      CRCS[512 + ((m >>> 16) & 255)]! ^
      CRCS[256 + ((m >>> 8) & 255)]! ^
      CRCS[m & 255]!
  }
  for (; i < end; i++) {
    const byte = buf[i]!
    if (byte === OPEN) return slotFromBrace(buf, i, end, crc)
    crc = withByte(crc, byte)
  }
  return crc & (SLOT_COUNT - 1)
}

function withByte(crc: number, byte: number): number {
  return ((crc & 255) << 8) ^ CRCS[(crc >>> 8) ^ byte]!
}

/** The slot of a key whose first `{` is at `open`; `before` is the CRC of what precedes it. */
function slotFromBrace(buf: Uint8Array, open: number, end: number, before: number): number {
  let crc = 0
  let i = open + 1
  for (; i < end && buf[i] !== CLOSE; i++) crc = withByte(crc, buf[i]!)
  if (i === end || i === open + 1) {
    crc = before
    for (i = open; i < end; i++) crc = withByte(crc, buf[i]!)
  }
  return crc & (SLOT_COUNT - 1)
}
