/**
 * An array of a fixed length in a paged value: pages with consecutive block numbers. It is known by `first`,
 * the number of its first page, and read as bytes or as little-endian words of 32 bits. A new array is blank,
 * so that 100 MB take about a millisecond, and each page gets its zeros at its first write.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Blocks } from './blocks.ts'
import type { ItemWriter, Source } from './paged-type.ts'

/** RDB has no longer string. */
export const ARRAY_BYTES_MAX: number = 2 ** 32 - 1

const PAGE_SHIFT = 14
export const PAGE_BYTES: number = 1 << PAGE_SHIFT
const PAGE_MASK = PAGE_BYTES - 1
const WORD_SHIFT = PAGE_SHIFT - 2
export const PAGE_WORDS: number = 1 << WORD_SHIFT
const WORD_MASK = PAGE_WORDS - 1
const ZEROS = Buffer.alloc(PAGE_BYTES)

/** Where an array is, and its length in bytes. */
export interface FlatArray {
  readonly first: number
  readonly bytes: number
}

/** Adds an array of zeros and returns its `first`. Only `removeArray` may have left free numbers. */
export function addArray(blocks: Blocks, bytes: number): number {
  const first = blocks.addBlank(Math.min(bytes, PAGE_BYTES))
  for (let left = bytes - PAGE_BYTES; left > 0; left -= PAGE_BYTES)
    blocks.addBlank(Math.min(left, PAGE_BYTES))
  return first
}

/** Removes the array that was added last. */
export function removeArray(blocks: Blocks, { first, bytes }: FlatArray): void {
  for (let page = Math.ceil(bytes / PAGE_BYTES) - 1; page >= 0; page--) blocks.remove(first + page)
}

export function byteAt(blocks: Blocks, first: number, offset: number): number {
  const n = first + (offset >>> PAGE_SHIFT)
  if (blocks.isBlank(n)) return 0
  const at = blocks.read(n)
  return blocks.bytes[at + (offset & PAGE_MASK)]!
}

/**
 * Reads the bytes at `offsets[0, count)` into `out`. In so short a loop the processor waits for all its cache
 * misses at once, so this is also the way to fetch places that will be used one by one.
 */
export function gatherBytes(
  blocks: Blocks,
  first: number,
  offsets: Int32Array,
  count: number,
  out: Uint8Array,
): void {
  for (let i = 0; i < count;) {
    const page = offsets[i]! >>> PAGE_SHIFT
    const isBlank = blocks.isBlank(first + page)
    const at = isBlank ? 0 : blocks.read(first + page)
    const bytes = isBlank ? ZEROS : blocks.bytes
    do out[i] = bytes[at + (offsets[i]! & PAGE_MASK)]!
    while (++i < count && offsets[i]! >>> PAGE_SHIFT === page)
  }
}

/** The index in `blocks.bytes` at which a byte may be changed. */
export function editByte(blocks: Blocks, first: number, offset: number): number {
  return blocks.edit(first + (offset >>> PAGE_SHIFT)) + (offset & PAGE_MASK)
}

/** Signed. */
export function wordAt(blocks: Blocks, first: number, index: number): number {
  const n = first + (index >>> WORD_SHIFT)
  if (blocks.isBlank(n)) return 0
  const at = blocks.read(n)
  return blocks.words[(at >> 2) + (index & WORD_MASK)]!
}

/** The index in `blocks.words` at which a word may be changed, and the others of its page. */
export function editWord(blocks: Blocks, first: number, index: number): number {
  return (blocks.edit(first + (index >>> WORD_SHIFT)) >> 2) + (index & WORD_MASK)
}

export function setWord(blocks: Blocks, first: number, index: number, word: number): void {
  const at = editWord(blocks, first, index)
  blocks.words[at] = word
}

/** The first offset in `[from, to)` that has this byte, or -1. */
export function findByte(blocks: Blocks, first: number, from: number, to: number, byte: number): number {
  for (let offset = from; offset < to;) {
    const n = first + (offset >>> PAGE_SHIFT)
    const within = offset & PAGE_MASK
    const length = Math.min(to - offset, PAGE_BYTES - within)
    if (!blocks.isBlank(n)) {
      const at = blocks.read(n) + within
      const { bytes } = blocks
      for (let i = 0; i < length; i++) if (bytes[at + i] === byte) return offset + i
    } else if (byte === 0) return offset
    offset += length
  }
  return -1
}

/** The first offset from `from` on whose byte is not 0, or -1. */
export function findUsedByte(blocks: Blocks, { first, bytes: to }: FlatArray, from: number): number {
  for (let offset = from; offset < to;) {
    const n = first + (offset >>> PAGE_SHIFT)
    const within = offset & PAGE_MASK
    const length = blocks.size(n) - within
    if (!blocks.isBlank(n)) {
      const at = blocks.read(n) + within
      const { bytes } = blocks
      for (let i = 0; i < length; i++) if (bytes[at + i] !== 0) return offset + i
    }
    offset += length
  }
  return -1
}

/** The last index below `end` that has this word, which is signed; or -1. */
export function findLastWord(blocks: Blocks, first: number, end: number, word: number): number {
  for (let last = end - 1; last >= 0; last = (last & ~WORD_MASK) - 1) {
    const n = first + (last >>> WORD_SHIFT)
    if (!blocks.isBlank(n)) {
      const at = blocks.read(n) >> 2
      const { words } = blocks
      for (let i = last & WORD_MASK; i >= 0; i--) if (words[at + i] === word) return (last & ~WORD_MASK) + i
    } else if (word === 0) return last
  }
  return -1
}

/** The bytes `[from, to)` in place, a page or less at a time. */
export function* piecesOf(blocks: Blocks, first: number, from: number, to: number): Generator<Uint8Array> {
  for (let offset = from; offset < to;) {
    const n = first + (offset >>> PAGE_SHIFT)
    const within = offset & PAGE_MASK
    const length = Math.min(to - offset, PAGE_BYTES - within)
    yield (blocks.isBlank(n) ? ZEROS : blocks.slice(n)).subarray(within, within + length)
    offset += length
  }
}

/** Replaces the bytes from `offset` on. */
export function writeBytes(blocks: Blocks, first: number, offset: number, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length;) {
    const length = Math.min(bytes.length - done, PAGE_BYTES - ((offset + done) & PAGE_MASK))
    const at = editByte(blocks, first, offset + done)
    copyBytes(bytes, done, blocks.bytes, at, length)
    done += length
  }
}

/** Writes the array as one string, and yields after each page. Only a single page can be compressed. */
export function* saveArray(blocks: Blocks, { first, bytes }: FlatArray, out: ItemWriter): Generator<void> {
  if (bytes > PAGE_BYTES) out.beginString(bytes)
  for (const piece of piecesOf(blocks, first, 0, bytes)) {
    if (bytes > PAGE_BYTES) out.raw(piece)
    else out.string(piece)
    yield
  }
}

/**
 * Reads what `saveArray` has written into a new array of `bytes`, a page at a time, and returns its
 * `first`. It leaves the value open. `what` is for the error if the length differs.
 */
export function* loadFlatArray(source: Source, bytes: number, what: string): Generator<void, number> {
  const { owner, values } = source
  const length = yield* source.beginString()
  if (length !== bytes || bytes === 0 || bytes > ARRAY_BYTES_MAX) source.fail(what)
  const first = values.blocks.openValue(owner).count
  for (let at = 0; at < bytes; at += PAGE_BYTES) {
    const page = yield* source.piece(Math.min(bytes - at, PAGE_BYTES))
    values.blocks.openValue(owner).addBlank(page.length)
    writeBytes(values.blocks, first, at, page)
  }
  return first
}
