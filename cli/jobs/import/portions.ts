/**
 * How much is asked of the source at a time. Requests and replies count towards its maxmemory, so a full
 * source evicts keys for them, or refuses the writes of its clients.
 */

import type { Info } from '../../core/connect/info.ts'

const KIB = 1024
export const BATCH_KEYS = 1000
export const GROUP_BYTES: number = 2048 * KIB
export const PIECE_BYTES: number = 256 * KIB
/** So many batches are under way, so that the source, the tool and the target all have work. */
const BATCHES = 4
/** Commands do not tell all about a stream, so it is dumped up to this size. */
const STREAM_BYTES = 8 * GROUP_BYTES
/** What the tool may take of the free memory, and of a full one. */
const SHARE = { free: 1 / 4, full: 1 / 1000 }
/** For the name of a key in a few requests. */
const KEY_BYTES = 256

export interface Portions {
  /** Redis keeps 25 KB of statistics for each command that it has ever run, so a full one gets few kinds. */
  readonly isFull: boolean
  readonly batches: number
  /** In a batch. */
  readonly keys: number
  /** The most that a batch asks for at once, by the source's estimate. */
  readonly groupBytes: number
  /** A value above this is read alone, and if possible in pieces. */
  readonly largeBytes: number
  readonly streamBytes: number
  readonly pieceBytes: number
}

/** Below the maxmemory; NaN if the server does not tell. */
export function freeBytes({ memory }: Info): number {
  return memory.max === 0 ? Infinity : memory.max - memory.counted
}

const within = (least: number, n: number, most: number): number =>
  Math.max(least, Math.min(Math.floor(n), most))

/** @param keyCount for a guess at the size of a source that does not tell it, and may be full */
export function portionsFor(infos: readonly Info[], keyCount: number): Portions {
  const rooms = infos.map(info =>
    Number.isNaN(freeBytes(info))
      ? Math.max(64 * KIB, SHARE.full * (info.memory.used || keyCount * KIB || 0))
      : Math.max(SHARE.free * freeBytes(info), SHARE.full * info.memory.max),
  )
  const room = Math.min(...rooms)
  const batches = within(1, room / PIECE_BYTES, BATCHES)
  const groupBytes = within(16 * KIB, room / batches, GROUP_BYTES)
  const largeBytes = within(64 * KIB, 2 * groupBytes, GROUP_BYTES)
  return {
    isFull: infos.some(info => freeBytes(info) < GROUP_BYTES),
    batches,
    keys: Math.min(BATCH_KEYS, Math.ceil(groupBytes / KEY_BYTES)),
    groupBytes,
    largeBytes,
    streamBytes: infos.some(info => freeBytes(info) < STREAM_BYTES) ? largeBytes : STREAM_BYTES,
    pieceBytes: Math.min(PIECE_BYTES, groupBytes),
  }
}
