/**
 * Blocks that are found by a name, and known by their number while they exist; then it is used again. Word 0
 * of a block is the length of its name, which follows the owner's bytes. Rows of hash and number find it.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import { latin1, latin1Bytes, writeLatin1 } from '../../../shared/bytes/text.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { Rows } from './rows.ts'

const PREFETCHED_BYTES = 320
const CACHE_LINE_WORDS = 16
const scratch = viewedBuffer(256)

function hashOf(name: string): number {
  if (name.length > scratch.length) return hashBytes(latin1Bytes(name), 0, name.length) | 0
  return hashBytes(scratch, 0, writeLatin1(scratch, 0, name)) | 0
}

export class NamedBlocks {
  readonly blocks: Blocks
  private readonly hashes: Rows
  /** Keeps the compiler from leaving out the reads of `prefetch`. */
  private warmed = 0

  constructor(blocks: Blocks, leaves: Blocks) {
    this.blocks = blocks
    this.hashes = new Rows(leaves, 2)
  }

  get size(): number {
    return this.hashes.size
  }

  has(id: number): boolean {
    return id < this.blocks.count && this.blocks.ref(id) !== 0
  }

  /** Reads the start of some blocks, so that their cache misses overlap. */
  prefetch(ids: readonly number[], from: number, to: number): void {
    const { blocks } = this
    const { words } = blocks.arena
    const end = Math.min(to, ids.length)
    for (let n = from; n < end; n++) if (this.has(ids[n]!)) this.warmed++
    for (let n = from; n < end; n++) {
      if (!this.has(ids[n]!)) continue
      const ref = blocks.ref(ids[n]!)
      const at = wordIndex(ref)
      const last = at + (Math.min(PREFETCHED_BYTES, blocks.size(ids[n]!) - 1) >>> 2)
      const segment = words[segmentIndex(ref)]!
      let sum = segment[last]!
      for (let word = at; word < last; word += CACHE_LINE_WORDS) sum ^= segment[word]!
      this.warmed ^= sum & 1
    }
  }

  /** -1 if there is none. */
  find(name: string): number {
    const hash = hashOf(name)
    let id = this.hashes.next(hash, 0)
    while (id >= 0 && this.compare(name, id) !== 0) id = this.hashes.next(hash, id + 1)
    return id
  }

  /** `bytes` are the owner's, with word 0; they are zeros. */
  add(name: string, bytes: number): number {
    const id = this.blocks.add(bytes + name.length)
    this.resize(id, name, bytes)
    this.hashes.insert(hashOf(name), id)
    return id
  }

  /** Keeps the name, and those of the owner's bytes that remain. */
  resize(id: number, name: string, bytes: number): void {
    const { blocks } = this
    const at = blocks.resize(id, bytes + name.length)
    blocks.words[at >>> 2] = name.length
    writeLatin1(blocks.bytes, at + bytes, name)
  }

  remove(id: number): void {
    this.hashes.remove(hashOf(this.nameOf(id)), id)
    this.blocks.remove(id)
  }

  /** Without its first `skipped` bytes. */
  nameOf(id: number, skipped = 0): string {
    const { blocks } = this
    const at = blocks.read(id)
    const length = blocks.words[at >>> 2]! - skipped
    return latin1(blocks.bytes, at + blocks.size(id) - length, length)
  }

  /** Negative if `name` precedes that of the block. */
  compare(name: string, id: number): number {
    const { blocks } = this
    const at = blocks.read(id)
    const { bytes } = blocks
    const length = blocks.words[at >>> 2]!
    const from = at + blocks.size(id) - length
    for (let n = 0, both = Math.min(length, name.length); n < both; n++) {
      const difference = name.charCodeAt(n) - bytes[from + n]!
      if (difference !== 0) return difference
    }
    return name.length - length
  }
}
