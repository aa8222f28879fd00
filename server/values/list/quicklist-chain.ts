/**
 * The structure of a quicklist: its root, the chain of nodes, and which of them are compressed. As in Redis,
 * a list keeps the values that two directives had when it was created: `list-max-listpack-size`, its fill,
 * limits the length of nodes; `list-compress-depth` is the number of uncompressed nodes at each end. All
 * others are compressed if that saves enough; 0 turns compression off. `arrange` restores this after the ends
 * have moved or inner nodes have changed.
 *
 * The root, which only compaction moves:
 *
 *   word 0  first node    word 2  number of elements   words 4, 5  bytes of all blocks, as a double
 *   word 1  last node     word 3  number of nodes      word 6      compress depth
 *                                                      word 7      fill
 */
import type { Arena } from '../../memory/arena.ts'
import { doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Walks } from '../../memory/walks.ts'
import { nodeBytes, storedFill } from './list-limits.ts'
import { NEXT, PREV, QuicklistNode } from './quicklist-node.ts'

/** From this many nodes on, a new node gets its full size from the start. */
const GROWN_NODES = 4

export const ROOT_BYTES = 32
export const HEAD = 0
export const TAIL = 1
export const LENGTH = 2
const NODES = 3
const DEPTH = 6
const FILL = 7
/** Redis stores the depth in 16 bits. */
const DEPTH_MAX = 0xffff

export class QuicklistChain {
  readonly arena: Arena
  /** The current node. */
  readonly node: QuicklistNode
  /** A second node, for splits and merges, and for `arrange`. */
  protected readonly other: QuicklistNode
  root: number
  /** The root's words, and the index of its first. */
  protected words: Int32Array
  protected w: number
  protected readonly walks: Walks
  /** Nodes that were uncompressed for a change, until `arrange`. */
  private readonly touched: number[]

  constructor(arena: Arena) {
    this.arena = arena
    this.node = new QuicklistNode(arena)
    this.other = new QuicklistNode(arena)
    this.root = 0
    this.words = arena.words[0]!
    this.w = 0
    this.walks = arena.walks
    this.touched = []
  }

  /** Creates and opens an empty list with these values of the two directives. */
  create(fill: number, depth: number): number {
    const root = this.arena.alloc(ROOT_BYTES)
    this.open(root)
    const { words, w } = this
    words.fill(0, w, w + (ROOT_BYTES >>> 2))
    words[w + DEPTH] = Math.min(depth, DEPTH_MAX)
    words[w + FILL] = storedFill(fill)
    this.arena.doubles[segmentIndex(root)]![doubleIndex(root) + 2] = this.arena.goodSize(ROOT_BYTES)
    return root
  }

  open(root: number): void {
    this.root = root
    this.words = this.arena.words[segmentIndex(root)]!
    this.w = wordIndex(root)
  }

  get head(): number {
    return this.words[this.w + HEAD]!
  }

  get tail(): number {
    return this.words[this.w + TAIL]!
  }

  get length(): number {
    return this.words[this.w + LENGTH]!
  }

  get nodes(): number {
    return this.words[this.w + NODES]!
  }

  /** Number of nodes at each end that are never compressed; 0: compression is off. */
  get depth(): number {
    return this.words[this.w + DEPTH]!
  }

  /** The value of `list-max-listpack-size` when the list was created. */
  get fill(): number {
    return this.words[this.w + FILL]!
  }

  /** Size in bytes of all blocks of a list. */
  footprint(root: number): number {
    return this.arena.doubles[segmentIndex(root)]![doubleIndex(root) + 2]!
  }

  /** Adds the growth of the node's blocks to the list's total. */
  protected settle(node: QuicklistNode): void {
    if (node.grown === 0) return
    this.arena.doubles[segmentIndex(this.root)]![doubleIndex(this.root) + 2]! += node.grown
    node.grown = 0
  }

  /** Frees nodes with about `budget` elements of a list without an owner; true when nothing is left. */
  dismantle(root: number, budget: number): boolean {
    const { node } = this
    this.open(root)
    let ref = this.head
    while (ref !== 0 && budget > 0) {
      if (this.walks.bookmark === ref) this.walks.bookmark = 0
      node.skim(ref)
      ref = node.next
      budget -= Math.max(node.count, 1)
      node.destroy()
    }
    node.grown = 0
    this.words[this.w + HEAD] = ref
    if (ref !== 0) return false
    this.arena.free(root, ROOT_BYTES)
    return true
  }

  // Nodes
  // ---------------------------------------------------------------------------------------------------------

  /**
   * Creates a node after (`after`) or before `near`, or the only one when that is 0. It is loaded, with
   * `room` free bytes at its start (`before`) or end.
   */
  protected addNode(near: number, after: boolean, room: number, before: boolean): void {
    const { node, words, w } = this
    const limit = nodeBytes(this.fill)
    // A list that already has several nodes will probably fill the next one, too: with elements like this.
    const full = Math.max(room, limit - (limit % Math.max(room, 1)))
    const ref = node.create(words[w + NODES]! < GROWN_NODES ? room : full, limit, before)
    this.settle(node)
    if (this.walks.size !== 0) this.walks.entered(this.root, ref)
    words[w + NODES]!++
    if (near === 0) {
      words[w + HEAD] = ref
      words[w + TAIL] = ref
      return
    }
    const far = this.link(near, after ? NEXT : PREV)
    node.words[node.w + (after ? PREV : NEXT)] = near
    node.words[node.w + (after ? NEXT : PREV)] = far
    this.setLink(near, after ? NEXT : PREV, ref)
    if (far !== 0) this.setLink(far, after ? PREV : NEXT, ref)
    else words[w + (after ? TAIL : HEAD)] = ref
  }

  /** Removes the current node from the list and frees it; it need only be skimmed. */
  protected removeNode(): void {
    const { node, words, w } = this
    const { prev, next } = node
    if (prev !== 0) this.setLink(prev, NEXT, next)
    else words[w + HEAD] = next
    if (next !== 0) this.setLink(next, PREV, prev)
    else words[w + TAIL] = prev
    words[w + NODES]!--
    this.forget(node.ref)
    if (this.walks.bookmark === node.ref) this.walks.bookmark = next
    if (this.walks.size !== 0 && this.walks.keeps(this.root, node.ref)) node.disown()
    else node.destroy()
    this.settle(node)
  }

  protected link(ref: number, which: number): number {
    return this.arena.words[segmentIndex(ref)]![wordIndex(ref) + which]!
  }

  protected setLink(ref: number, which: number, to: number): void {
    this.arena.words[segmentIndex(ref)]![wordIndex(ref) + which] = to
  }

  // Compression
  // ---------------------------------------------------------------------------------------------------------

  /** Must be called before the loaded node is changed in place; `arrange` must be called some time later. */
  protected touch(): void {
    if (this.walks.size !== 0) this.tell()
    if (this.depth === 0) return
    const { node, touched } = this
    node.unpack()
    this.settle(node)
    if (!touched.includes(node.ref)) touched.push(node.ref)
  }

  /** Informs walks over the list that the contents of the loaded node are about to change. */
  protected tell(): void {
    this.walks.changing(this.root, this.node.ref)
  }

  private forget(ref: number): void {
    const { touched } = this
    const i = touched.length === 0 ? -1 : touched.indexOf(ref)
    if (i >= 0) touched.splice(i, 1)
  }

  /** Whether a node other than the loaded one is waiting for `arrange`. */
  protected get otherTouched(): boolean {
    return this.touched.length > 0 && this.touched[0] !== this.node.ref
  }

  /** Calls `arrange` if a changed node is waiting for it. */
  arrangeTouched(): void {
    if (this.touched.length > 0) this.arrange()
  }

  /**
   * Uncompresses the nodes near the ends. Compresses the changed nodes and the next node after each end; all
   * others are compressed already. If the loaded node is affected, it must be loaded again.
   */
  protected arrange(): void {
    const { depth, nodes, other, touched } = this
    if (depth === 0) return
    let front = this.head
    let back = this.tail
    for (let i = 0; i < depth && 2 * i < nodes; i++) {
      this.expose(front)
      this.expose(back)
      front = this.link(front, NEXT)
      back = this.link(back, PREV)
    }
    if (nodes > 2 * depth) {
      this.compress(front)
      if (back !== front) this.compress(back)
      for (const ref of touched) if (ref !== front && ref !== back) this.compress(ref)
    }
    touched.length = 0
    this.settle(other)
  }

  /** Uncompresses a node permanently. */
  private expose(ref: number): void {
    this.other.skim(ref)
    this.other.unpack()
    this.forget(ref)
  }

  private compress(ref: number): void {
    this.other.skim(ref)
    this.other.pack()
  }
}
