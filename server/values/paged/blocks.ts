/**
 * A paged value: numbered blocks in the arena, whose contents only its type understands. A type refers to
 * its blocks by number, never by reference. So one walk, one compactor and one way to copy, measure and free
 * serve all such types (docs/internals/paged-values.md).
 *
 *   root       kind | numbers in use or free | directory | its capacity | first free number | footprint
 *   directory  for each number: reference | size and BLANK; for a free one: 0 | the next free number
 *
 * A snapshot copies only the directory (`block-walk.ts`). `edit` then leaves a block to the snapshot, and
 * goes on with a copy. So a change costs a block, and blocks should be of a few KiB to about 64 KiB.
 */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import type { Arena } from '../../memory/arena.ts'
import type { Compactor, Mover } from '../../memory/mover.ts'
import { byteIndex, granuleBytes, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { LARGE, readRoot, type ValueOwner, writeRoot } from '../value-owner.ts'

const KIND = 0
const COUNT = 1
const DIRECTORY = 2
const CAPACITY = 3
const FIRST_FREE = 4
/** Of all blocks, in granules; unsigned. */
const FOOTPRINT = 5
const ROOT_WORDS = 6
const ROOT_BYTES = 4 * ROOT_WORDS
const ENTRY_BYTES = 8
const FIRST_CAPACITY = 2
const NONE = -1
/** The sign of a size. */
const BLANK = 1 << 31

/**
 * A flyweight: `open` it on a root, in every command and after another object has added or resized blocks of
 * the same value. `read` and `edit` return where a block begins in `bytes` and `view`, which is a multiple of
 * 8; shifted by 2 and 3 it is the index in `words` and `doubles`.
 */
export class Blocks {
  readonly arena: Arena
  root = 0
  private head: Int32Array = new Int32Array(ROOT_WORDS)
  private headAt = 0
  private entries: Int32Array = this.head
  private entriesAt = 0
  private segment = 0

  constructor(arena: Arena) {
    this.arena = arena
  }

  open(root: number): this {
    this.root = root
    this.head = this.arena.words[segmentIndex(root)]!
    this.headAt = wordIndex(root)
    const directory = this.head[this.headAt + DIRECTORY]!
    this.entries = this.arena.words[segmentIndex(directory)]!
    this.entriesAt = wordIndex(directory)
    return this
  }

  /** Opens the LARGE value of the owner's record. */
  openValue({ records }: ValueOwner): this {
    return this.open(readRoot(records.valueBytes, records.valueAt))
  }

  /** Opens a new root without blocks, which the caller must `dismantle`. */
  create(kind: number): this {
    const { arena } = this
    const root = arena.alloc(ROOT_BYTES)
    const head = [kind, 0, arena.alloc(FIRST_CAPACITY * ENTRY_BYTES), FIRST_CAPACITY, NONE, 0]
    arena.words[segmentIndex(root)]!.set(head, wordIndex(root))
    return this.open(root)
  }

  /** Makes a new root the value of the owner's record, which is not LARGE, and opens it. */
  createValue(owner: ValueOwner, kind: number): this {
    return this.create(kind).giveTo(owner)
  }

  /** Makes the root from `create` the value of the owner's record, which is not LARGE. */
  giveTo(owner: ValueOwner): this {
    owner.resizeValue(4)
    writeRoot(owner.records.valueBytes, owner.records.valueAt, this.root)
    owner.setEncoding(LARGE)
    return this
  }

  get kind(): number {
    return this.head[this.headAt + KIND]!
  }

  /** All numbers are below this. */
  get count(): number {
    return this.head[this.headAt + COUNT]!
  }

  /** In bytes of the arena. */
  get footprint(): number {
    const { arena, head, headAt } = this
    const directory = arena.goodSize(head[headAt + CAPACITY]! * ENTRY_BYTES)
    return arena.goodSize(ROOT_BYTES) + directory + granuleBytes() * (head[headAt + FOOTPRINT]! >>> 0)
  }

  /** The memory around the block that was read or edited last. */
  get bytes(): Buffer {
    return this.arena.bytes[this.segment] as Buffer
  }

  get view(): DataView {
    return this.arena.views[this.segment]!
  }

  get words(): Int32Array {
    return this.arena.words[this.segment]!
  }

  get doubles(): Float64Array {
    return this.arena.doubles[this.segment]!
  }

  /** Where the block is now; 0 for a free number. */
  ref(n: number): number {
    return this.entries[this.entriesAt + 2 * n]!
  }

  size(n: number): number {
    return this.sizeWord(n) & ~BLANK
  }

  /** Whether the block is from `addBlank` and was never edited. It stands for zeros, and must not be read. */
  isBlank(n: number): boolean {
    return this.sizeWord(n) < 0
  }

  /** Finds a block that will not be changed. */
  read(n: number): number {
    const ref = this.ref(n)
    this.segment = segmentIndex(ref)
    return byteIndex(ref)
  }

  /** Finds a block in order to change it. It may move: what `read` returned for it is no longer valid. */
  edit(n: number): number {
    if (this.isBlank(n)) this.clear(n)
    else if (this.isKept(n)) this.relocate(n, this.size(n))
    return this.read(n)
  }

  /** `read`, as an array of only this block. */
  slice(n: number): Buffer {
    const at = this.read(n)
    return this.bytes.subarray(at, at + this.size(n))
  }

  /** Adds a block of `size` > 0 zeros, and returns its number: the one removed last, or else `count`. */
  add(size: number): number {
    const n = this.takeNumber()
    this.place(n, size)
    const at = this.read(n)
    this.bytes.fill(0, at, at + size)
    return n
  }

  /** `add` that takes no time for the zeros: the memory counts as used, but only `edit` touches it. */
  addBlank(size: number): number {
    const n = this.takeNumber()
    this.place(n, size)
    this.entries[this.entriesAt + 2 * n + 1] = size | BLANK
    return n
  }

  /** `edit`, with a new size > 0. The contents are kept, and new bytes are zeros. */
  resize(n: number, size: number): number {
    const old = this.size(n)
    const at = this.refit(n, size)
    if (size > old) this.bytes.fill(0, at + old, at + size)
    return at
  }

  /** `resize`, which leaves new bytes undefined. */
  refit(n: number, size: number): number {
    if (this.isBlank(n)) this.clear(n)
    const { arena } = this
    const ref = this.ref(n)
    const old = this.size(n)
    if (this.isKept(n)) this.relocate(n, size)
    else if (arena.goodSize(size) === arena.goodSize(old)) this.entries[this.entriesAt + 2 * n + 1] = size
    else {
      this.relocate(n, size)
      arena.free(ref, old)
    }
    return this.read(n)
  }

  remove(n: number): void {
    const { arena, head, headAt, entries, entriesAt } = this
    head[headAt + FOOTPRINT]! -= arena.goodSize(this.size(n)) / granuleBytes()
    if (!this.isKept(n)) arena.free(this.ref(n), this.size(n))
    entries[entriesAt + 2 * n] = 0
    entries[entriesAt + 2 * n + 1] = head[headAt + FIRST_FREE]!
    head[headAt + FIRST_FREE] = n
  }

  /** Gives this value, which has no blocks, copies of all blocks of another, under the same numbers. */
  copy(other: Blocks): void {
    for (let n = 0; n < other.count; n++) {
      this.takeNumber()
      const [ref, size] = [other.ref(n), other.size(n)]
      if (ref === 0) this.entries[this.entriesAt + 2 * n] = 0
      else if (other.isBlank(n)) this.place(n, size)
      else this.copyBlock(ref, this.place(n, size), size)
      this.entries[this.entriesAt + 2 * n + 1] = other.sizeWord(n)
    }
    this.head[this.headAt + FIRST_FREE] = other.head[other.headAt + FIRST_FREE]!
  }

  /** A reader with a copy of the directory. It is valid while a `BlockWalk` keeps the blocks. */
  frozen(): Blocks {
    const frozen = new Blocks(this.arena)
    frozen.root = this.root
    frozen.head = this.head.slice(this.headAt, this.headAt + ROOT_WORDS)
    frozen.entries = this.entries.slice(this.entriesAt, this.entriesAt + 2 * this.count)
    return frozen
  }

  /** Frees up to `budget` blocks, and after the last the root; true then. */
  dismantle(budget: number): boolean {
    const { arena, head, headAt } = this
    for (let done = 0; done < budget && this.count > 0; done++) {
      const last = --head[headAt + COUNT]!
      if (this.ref(last) !== 0) arena.free(this.ref(last), this.size(last))
    }
    if (this.count > 0) return false
    arena.free(head[headAt + DIRECTORY]!, head[headAt + CAPACITY]! * ENTRY_BYTES)
    arena.free(this.root, ROOT_BYTES)
    return true
  }

  static compactor(mover: Mover): Compactor {
    const blocks = new Blocks(mover.arena)
    function* compact(root: number): Iterator<void> {
      const { head, headAt } = blocks.open(root)
      mover.moveAt(head, headAt + DIRECTORY, head[headAt + CAPACITY]! * ENTRY_BYTES)
      blocks.open(root)
      for (let n = 0; n < blocks.count; n++) {
        const ref = blocks.ref(n)
        if (ref !== 0 && mover.takesUnwalked(ref, root))
          blocks.entries[blocks.entriesAt + 2 * n] = mover.move(ref, blocks.size(n))
        if (!mover.tired) continue
        yield
        blocks.open(root)
      }
    }
    return { rootBytes: ROOT_BYTES, compact }
  }

  private sizeWord(n: number): number {
    return this.entries[this.entriesAt + 2 * n + 1]!
  }

  /** Gives a blank block its zeros. A walk does not read a block that was blank, so it need not keep it. */
  private clear(n: number): void {
    const size = this.size(n)
    this.entries[this.entriesAt + 2 * n + 1] = size
    const at = this.read(n)
    this.bytes.fill(0, at, at + size)
  }

  /** Whether a walk takes the block over, so that it must neither change nor be freed. */
  private isKept(n: number): boolean {
    const { walks } = this.arena
    return walks.size !== 0 && walks.keeps(this.root, n)
  }

  /** Goes on with a copy of the block; the old one is not freed. */
  private relocate(n: number, size: number): void {
    const [ref, old] = [this.ref(n), this.size(n)]
    this.head[this.headAt + FOOTPRINT]! -= this.arena.goodSize(old) / granuleBytes()
    this.copyBlock(ref, this.place(n, size), Math.min(old, size))
  }

  private place(n: number, size: number): number {
    const ref = this.arena.alloc(size)
    this.entries[this.entriesAt + 2 * n] = ref
    this.entries[this.entriesAt + 2 * n + 1] = size
    this.head[this.headAt + FOOTPRINT]! += this.arena.goodSize(size) / granuleBytes()
    return ref
  }

  private copyBlock(from: number, to: number, size: number): void {
    const { bytes } = this.arena
    const source = bytes[segmentIndex(from)]!
    copyBytes(source, byteIndex(from), bytes[segmentIndex(to)]!, byteIndex(to), size)
  }

  private takeNumber(): number {
    const { arena, head, headAt, count } = this
    const free = head[headAt + FIRST_FREE]!
    if (free !== NONE) {
      head[headAt + FIRST_FREE] = this.sizeWord(free)
      return free
    }
    if (count === head[headAt + CAPACITY]) {
      const old = head[headAt + DIRECTORY]!
      const capacity = count + Math.max(2, count >>> 1)
      head[headAt + CAPACITY] = capacity
      head[headAt + DIRECTORY] = arena.alloc(capacity * ENTRY_BYTES)
      this.copyBlock(old, head[headAt + DIRECTORY]!, count * ENTRY_BYTES)
      arena.free(old, count * ENTRY_BYTES)
      this.open(this.root)
    }
    return head[headAt + COUNT]!++
  }
}
