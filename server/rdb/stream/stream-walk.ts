/**
 * Writes a stream in pieces, as it was when the walk began, while commands change it: its nodes in order, its
 * state, its groups, its producers. A node that changes before its turn is copied first, and a removed one is
 * kept; each group has a walk of its own, which begins with its turn or before its first change.
 */

import { Loan } from '../../memory/loan.ts'
import { RefSet } from '../../memory/ref-set.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Walk } from '../../memory/walks.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { StreamNode } from '../../values/stream/stream-node.ts'
import { readRoot, type ValueOwner } from '../../values/value-owner.ts'
import { type EntryHead, type Image, type Shape, UNTIMED } from '../write/image.ts'
import type { ValueWalk, WalkTools } from '../write/walk-tools.ts'
import { GroupWalk } from './group-walk.ts'
import { ProducerWalk } from './stream-producer-walk.ts'
import { type StreamState, streamState } from './stream-sink.ts'

/** A piece ends after this many nodes or bytes. */
const PIECE_NODES = 64
const PIECE_BYTES = 64 * 1024

export class StreamWalk implements ValueWalk, Walk {
  readonly root: number
  readonly parts: Walk & { drop(): void }
  private readonly tools: WalkTools
  private readonly streams: Streams
  private readonly node: StreamNode
  private readonly shape: Shape
  private readonly state: StreamState
  /** The nodes in order, with their references at the start; those before index `at` are written. */
  private readonly nodes: Int32Array
  private at = 0
  /**
   * Where the original content of a node is now: in a copy, or in the node itself after the stream has
   * dropped it.
   */
  private readonly kept = new Map<number, number>()
  private readonly lastNode = new StreamId()
  /** The groups in order; those before index `groupAt` are written. */
  private readonly groups: number[] = []
  private groupAt = 0
  private readonly groupWalks = new Map<number, GroupWalk>()
  /** Is informed of changes under the reference that the ledger had at the start. */
  private readonly producerWalk: ProducerWalk
  private readonly ledger: number
  private groupsEnded = false
  /** Nodes and groups that were added since the walk began. */
  private readonly fresh = new RefSet()
  private readonly id = new StreamId()
  private readonly other = new StreamId()
  private out: Image | null = null
  private stateWritten = false
  /** The next nodes, while another thread writes them. */
  private readonly loan = new Loan()

  /** Begins a walk over the stream that `owner` has loaded; `head` must not change. */
  constructor(tools: WalkTools, owner: ValueOwner, head: EntryHead) {
    const { streams } = tools.values
    this.tools = tools
    this.root = readRoot(owner.records.valueBytes, owner.records.valueAt)
    this.parts = this
    this.streams = streams
    this.node = new StreamNode(streams.arena)
    streams.open(owner)
    this.nodes = new Int32Array(streams.nodes.size)
    let n = 0
    for (let ref = streams.nodes.first(); ref !== 0; ref = streams.nodes.next()) this.nodes[n++] = ref
    if (n > 0) this.readId(this.nodes[n - 1]!, this.lastNode)
    for (let ref = streams.groups.first(); ref !== 0; ref = streams.groups.next()) this.groups.push(ref)
    this.state = streamState(streams)
    this.producerWalk = new ProducerWalk(streams.producers)
    this.ledger = streams.ledger
    if (this.ledger !== 0) streams.arena.walks.open(this.ledger, this.producerWalk)
    this.shape = { head, parts: n, elements: streams.length, earliest: UNTIMED }
  }

  begin(out: Image): void {
    this.out = out
    out.open(this.shape)
  }

  /** Writes the next piece; true when there may be more. */
  step(): boolean {
    const out = this.out!
    const back = this.settle()
    if (this.at < this.nodes.length) {
      if (back || !this.lend(out)) this.writeNodes(out)
      return true
    }
    if (!this.stateWritten) {
      this.stateWritten = true
      out.streams.state(this.state)
      return true
    }
    if (this.groupAt < this.groups.length) {
      this.writeGroup(out)
      return true
    }
    if (!this.groupsEnded) out.streams.endGroups()
    this.groupsEnded = true
    if (this.producerWalk.step(out.streams)) return true
    out.streams.end()
    out.close(this.shape)
    return false
  }

  /**
   * Lends the next nodes to another thread, if there is one, which writes them; `step` is called when that is
   * done.
   */
  private lend(out: Image): boolean {
    const { other } = this.tools
    const { at, kept, nodes } = this
    let end = at
    while (end < nodes.length && end < at + PIECE_NODES && !kept.has(nodes[end]!)) end++
    if (other === null || end === at) return false
    const refs = nodes.slice(at, end)
    this.loan.begin(other, refs)
    out.flush()
    other.lend(this.shape, refs)
    return true
  }

  /** Ends the loan; true when the nodes came back unwritten. */
  private settle(): boolean {
    const outcome = this.loan.end()
    if (outcome === 'copied') this.at += this.loan.refs.length
    return outcome === 'back'
  }

  private writeNodes(out: Image): void {
    const { node, nodes, kept } = this
    const until = out.bytesWritten + PIECE_BYTES
    for (let n = 0; n < PIECE_NODES && this.at < nodes.length && out.bytesWritten < until; n++) {
      const ref = nodes[this.at++]!
      const held = kept.get(ref)
      node.load(held ?? ref)
      out.streams.node(node)
      if (held !== undefined) this.free(held)
      kept.delete(ref)
    }
  }

  private writeGroup(out: Image): void {
    const ref = this.groups[this.groupAt]!
    const walk = this.walkGroup(ref)
    if (walk.step(out.streams)) return
    this.streams.arena.walks.close(ref, walk)
    this.groupWalks.delete(ref)
    this.groupAt++
  }

  /** The walk over a group that is still to be written; it is informed of changes to pending entries. */
  private walkGroup(ref: number): GroupWalk {
    const { streams, groupWalks } = this
    let walk = groupWalks.get(ref)
    if (walk === undefined) {
      streams.openRoot(this.root)
      streams.openGroup(ref)
      walk = new GroupWalk(streams)
      groupWalks.set(ref, walk)
      streams.arena.walks.open(ref, walk)
    }
    return walk
  }

  // Called by the stream
  // ---------------------------------------------------------------------------------------------------------

  changing(ref: number): void {
    if (this.fresh.has(ref)) return
    const group = this.groups.indexOf(ref)
    if (group >= this.groupAt) this.walkGroup(ref)
    if (group >= 0) return
    if (this.loan.has(ref)) this.settle()
    if (!this.isAhead(ref)) return
    const { node, kept } = this
    node.load(ref)
    if (!this.streams.arena.walks.mayCopy(node.total)) return
    kept.set(ref, node.copied(node.total))
    this.count(node.capacity)
  }

  keeps(ref: number): boolean {
    if (this.loan.has(ref)) this.settle()
    if (this.fresh.has(ref) || !this.isAhead(ref)) return false
    this.kept.set(ref, ref)
    this.node.load(ref)
    this.count(this.node.capacity)
    return true
  }

  entered(ref: number): void {
    this.fresh.add(ref)
  }

  /** Does nothing: streams have only one form. */
  finish(): void {
    throw new Error('a stream takes no other form')
  }

  drop(): void {
    this.settle()
    for (const ref of this.kept.values()) this.free(ref)
    this.kept.clear()
    this.at = this.nodes.length
    for (const [ref, walk] of this.groupWalks) this.streams.arena.walks.close(ref, walk)
    this.groupWalks.clear()
    this.streams.arena.walks.close(this.ledger, this.producerWalk)
  }

  /** Whether a node, other than a new one, is still to be written and not kept yet. */
  private isAhead(ref: number): boolean {
    const { nodes, kept, id, other } = this
    if (this.at === nodes.length || kept.has(ref) || this.streams.arena.walks.starved) return false
    const next = nodes[this.at]!
    this.readId(ref, id)
    this.readId(kept.get(next) ?? next, other)
    return id.compare(other) >= 0 && id.compare(this.lastNode) <= 0
  }

  private readId(ref: number, id: StreamId): void {
    id.load(this.streams.arena.words[segmentIndex(ref)]!, wordIndex(ref))
  }

  private free(ref: number): void {
    this.node.load(ref)
    this.count(-this.node.capacity)
    this.node.free()
  }

  /** Adds to the number of bytes held. */
  private count(bytes: number): void {
    this.streams.arena.walks.keptBytes += bytes
  }
}
