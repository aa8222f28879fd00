/** Copies the entries of a member table that another thread may be changing. */

import type { BlockCopies } from '../../memory/block-copies.ts'
import { BUCKET_WORDS, MAX_BITS, REFS } from '../../memory/buckets.ts'
import { byteIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { entryBytes } from './member-entry.ts'
import { DEPTH_SHIFT, DIRECTORY, SHAPE } from './member-segments.ts'
import { HASH_KIND, ZSET_KIND } from './member-table.ts'

/** Tables with a deeper directory do not fit into the copies. */
const DEPTH_MAX = 12

/** Adds copies of all entries of the table at `root` to the list of copies; false when that is impossible. */
export function copyMembers(copies: BlockCopies, root: number, kind: number): boolean {
  const shape = copies.word(root, SHAPE)
  const bits = shape & 0xff
  const depth = shape >>> 8
  if (bits > MAX_BITS || depth > DEPTH_MAX) return false
  const directory = copies.word(root, DIRECTORY)
  if (depth === 0) return copySegment(copies, directory, bits, kind)
  for (let i = 0; i < 1 << depth;) {
    const local = copies.word(directory, 2 * i + 1) >>> DEPTH_SHIFT
    if (local > depth || !copySegment(copies, copies.word(directory, 2 * i), bits, kind)) return false
    i += 1 << (depth - local)
  }
  return true
}

function copySegment(copies: BlockCopies, segment: number, bits: number, kind: number): boolean {
  if (segment === 0) return true
  const words = copies.source.words[segmentIndex(segment)]
  const from = wordIndex(segment)
  const end = from + (BUCKET_WORDS << bits)
  if (words === undefined || end > words.length) return false
  for (let w = from; w < end; w += BUCKET_WORDS) {
    for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
      const ref = words[w + entry]!
      if (ref !== 0 && !copyEntry(copies, ref, kind)) return false
    }
  }
  return true
}

/** Adds a copy of one entry to the list of copies; false when that is impossible. */
export function copyEntry(copies: BlockCopies, ref: number, kind: number): boolean {
  const bytes = copies.source.bytes[segmentIndex(ref)]
  if (bytes === undefined) return false
  const start = byteIndex(ref)
  const size = entryBytes(bytes, start, kind === ZSET_KIND ? 8 : 0, kind === HASH_KIND)
  const copy = copies.copy(ref, 0, size)
  if (copy === 0) return false
  copies.list(copy)
  return true
}
