/** COPY of a member table, block by block: nothing is hashed, and the copy has the same shape and size. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Arena } from '../../memory/arena.ts'
import { BUCKET_BYTES, BUCKET_WORDS, REFS } from '../../memory/buckets.ts'
import { prefetchBlocks } from '../../memory/prefetch-blocks.ts'
import { byteIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { ENCODING, readRoot, type ValueOwner, writeRoot } from '../value-owner.ts'
import { entryBytes } from './member-entry.ts'
import { DEPTH_SHIFT, DIRECTORY, ROOT_BYTES, SHAPE } from './member-segments.ts'

/** The entries that are prefetched together, and the words of their segment that refer to them. */
const BATCH = 128
const entries = new Int32Array(BATCH + BUCKET_WORDS)
const places = new Int32Array(entries.length)

/**
 * Makes the value of `to` a copy of the LARGE set or hash in `from`. The `extra` bytes of its root are copied
 * as they are.
 */
export function cloneMembers(
  arena: Arena,
  from: ValueOwner,
  to: ValueOwner,
  isHash: boolean,
  extra: number,
): void {
  const { valueBytes, valueAt, valueLength, meta } = from.records
  const root = cloneBlock(arena, readRoot(valueBytes, valueAt), ROOT_BYTES + extra)
  const words = arena.words[segmentIndex(root)]!
  const at = wordIndex(root)
  const bits = words[at + SHAPE]! & 0xff
  const depth = words[at + SHAPE]! >>> 8
  const old = words[at + DIRECTORY]!
  words[at + DIRECTORY] =
    depth === 0 ? cloneSegment(arena, old, bits, isHash) : cloneDirectory(arena, old, depth, bits, isHash)
  to.resizeValue(valueLength)
  const { records } = to
  for (let i = 0; i < valueLength; i += 4)
    writeRoot(records.valueBytes, records.valueAt + i, i === 0 ? root : 0)
  to.setEncoding(meta & ENCODING)
}

function cloneDirectory(arena: Arena, old: number, depth: number, bits: number, isHash: boolean): number {
  const directory = cloneBlock(arena, old, 8 << depth)
  const words = arena.words[segmentIndex(directory)]!
  for (let w = wordIndex(directory), end = w + (2 << depth); w < end;) {
    const segment = cloneSegment(arena, words[w]!, bits, isHash)
    const next = w + (2 << (depth - (words[w + 1]! >>> DEPTH_SHIFT)))
    for (; w < next; w += 2) words[w] = segment
  }
  return directory
}

function cloneSegment(arena: Arena, old: number, bits: number, isHash: boolean): number {
  if (old === 0) return 0
  const segment = cloneBlock(arena, old, BUCKET_BYTES << bits)
  const words = arena.words[segmentIndex(segment)]!
  for (let w = wordIndex(segment), end = w + (BUCKET_WORDS << bits); w < end;) {
    let count = 0
    for (; w < end && count < BATCH; w += BUCKET_WORDS) {
      for (let at = w + REFS; at < w + BUCKET_WORDS; at++) {
        if (words[at] === 0) continue
        entries[count] = words[at]!
        places[count++] = at
      }
    }
    prefetchBlocks(arena, entries, 0, count)
    for (let i = 0; i < count; i++) {
      const ref = entries[i]!
      const size = entryBytes(arena.bytes[segmentIndex(ref)]!, byteIndex(ref), 0, isHash)
      words[places[i]!] = cloneBlock(arena, ref, size)
    }
  }
  return segment
}

function cloneBlock(arena: Arena, ref: number, size: number): number {
  const copy = arena.alloc(size)
  const { bytes } = arena
  copyBytes(bytes[segmentIndex(ref)]!, byteIndex(ref), bytes[segmentIndex(copy)]!, byteIndex(copy), size)
  return copy
}
