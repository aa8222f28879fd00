/**
 * Computes how many nodes Redis's radix tree would have for the IDs of a stream's nodes, because XINFO
 * reports that number. A tree node is a place where IDs differ, a run of two or more common bytes before the
 * next such place, or the end of an ID. Redis has the tree and its count; here the IDs are compared, and for
 * a long stream only the first ones.
 */
import type { IdIndex } from '../../../values/stream/indexes.ts'
import { ID_BYTES, StreamId } from '../../../values/stream/stream-id.ts'

/** Further IDs are assumed to be distributed like the first ones. */
const LOOKS_MAX = 32

/** `readId` reads the ID of a node. */
export function radixNodes(nodes: IdIndex, readId: (ref: number) => StreamId): number {
  let count = 1
  if (nodes.size === 0) return count
  const last = new StreamId()
  // A bit for each depth at which the IDs seen so far differ, on the path to the last one.
  let forks = 0
  last.set(readId(nodes.first()))
  count = 0
  let looks = 1
  for (let ref = nodes.next(); ref !== 0 && looks < LOOKS_MAX; ref = nodes.next(), looks++) {
    const next = readId(ref)
    const common = commonBits(last, next) >> 3
    count += leave(forks, common)
    forks = (forks & ((1 << common) - 1)) | (1 << common)
    last.set(next)
  }
  return Math.round(((count + leave(forks, -1)) * nodes.size) / looks)
}

function commonBits(a: StreamId, b: StreamId): number {
  if (a.msHigh !== b.msHigh) return Math.clz32(a.msHigh ^ b.msHigh)
  if (a.msLow !== b.msLow) return 32 + Math.clz32(a.msLow ^ b.msLow)
  return a.seqHigh !== b.seqHigh
    ? 64 + Math.clz32(a.seqHigh ^ b.seqHigh)
    : 96 + Math.clz32(a.seqLow ^ b.seqLow)
}

/** A run between two depths is a node, unless it is empty. */
const stretch = (from: number, to: number): number => (to > from ? 1 : 0)

/**
 * The path to the last ID is complete below depth `common`, where the next ID differs; -1: there is no next
 * ID. Returns the number of tree nodes that this completes.
 */
function leave(forks: number, common: number): number {
  let count = 1
  let below = ID_BYTES
  for (let fork = 31 - Math.clz32(forks); fork > common; fork = 31 - Math.clz32(forks)) {
    forks ^= 1 << fork
    count += 1 + stretch(fork + 1, below)
    below = fork
  }
  return count + stretch(common + 1, below)
}
