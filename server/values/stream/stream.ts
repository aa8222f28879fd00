/**
 * Streams: one object serves all, and `open` points it at the stream of a record. The code is in layers:
 * `stream-root.ts`, `stream-entries.ts`, `stream-groups.ts`, `stream-pending.ts`, `stream-removal.ts`. This
 * file has what concerns the whole stream.
 */

import { edgesOf } from '../packed/edges.ts'
import { Slice } from '../slice.ts'
import type { ValueOwner } from '../value-owner.ts'
import { UNKNOWN_READ } from './stream-groups.ts'
import { StreamId } from './stream-id.ts'
import { StreamRemoval } from './stream-removal.ts'

export class Streams extends StreamRemoval {
  /** Makes the value of `owner`, a new record, a copy of the stream that `from` has open. */
  copy(owner: ValueOwner, from: Streams): void {
    const id = new StreamId()
    const { node } = from
    this.create(owner)
    for (let ref = from.nodes.first(); ref !== 0; ref = from.nodes.next()) {
      node.load(ref)
      id.load(node.words, node.w)
      this.adoptNode(id, node.bytes, node.at, node.total)
    }
    this.length = from.length
    this.added = from.added
    from.readLast(id)
    this.setLast(id)
    from.readFirst(id)
    this.setFirst(id)
    from.readMaxDeleted(id)
    this.setMaxDeleted(id)
    this.setIdmp(from.idmpDuration, from.idmpMaxsize)
    if (from.usedNack) this.noteNack()
    this.producers.copy(from.producers)
    for (let ref = from.groups.first(); ref !== 0; ref = from.groups.next()) this.copyGroup(from, ref)
  }

  private copyGroup(from: Streams, ref: number): void {
    const name = new Slice()
    const id = new StreamId()
    from.openGroup(ref)
    from.groupName(name)
    from.readDelivered(id)
    this.createGroup(name.bytes, name.off, name.len, id, from.read)
    for (let c = from.consumers.first(); c !== 0; c = from.consumers.next()) {
      from.consumerName(name, c)
      const consumer = this.createConsumer(name.bytes, name.off, name.len, from.seen(c), from.active(c))
      from.openOwn(c)
      for (let p = from.own.first(); p !== 0; p = from.own.next()) {
        const copy = this.addPending(from.pendingId(p), consumer, from.deliveredAt(p))
        this.setDelivery(copy, from.deliveredAt(p), from.deliveries(p))
      }
    }
    for (let p = from.released.first(); p !== 0; p = from.released.next()) {
      this.releaseNew(from.pendingId(p), from.deliveries(p))
    }
  }

  /** Sets the number of entries ever added, and lowers to it what groups have read. */
  resetAdded(added: bigint): void {
    const { groups } = this
    this.added = added
    for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
      this.openGroup(ref)
      if (this.read <= added) continue
      this.changing()
      this.setRead(added)
    }
  }

  /** Whether any group has a released entry. May open another group. */
  hasReleased(): boolean {
    const { groups } = this
    if (!this.usedNack) return false
    for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
      this.openGroup(ref)
      if (this.released.size > 0) return true
    }
    return false
  }

  /** Whether any node has an edge (`packed/edges.ts`). */
  hasEdge(): boolean {
    const { node, nodes } = this
    if (this.registry.edges === 0) return false
    for (let ref = nodes.first(); ref !== 0; ref = nodes.next()) {
      node.load(ref)
      if (edgesOf(node.bytes, node.at).length > 0) return true
    }
    return false
  }

  footprint(root: number): number {
    this.openRoot(root)
    return this.bytes
  }

  // How far a group is: the rules of Redis 7.4.4 and Valkey 8.0.3, whose lags are right after deletions
  // ---------------------------------------------------------------------------------------------------------

  /** Whether an entry at or after `from` was deleted by its ID; false when the stream is empty. */
  private hasTombstone(from: StreamId): boolean {
    return this.length > 0 && this.hasDeleted && this.compareMaxDeleted(from) <= 0
  }

  /** How many entries were ever added up to an ID, if that is known without counting; else UNKNOWN_READ. */
  addedUpTo(id: StreamId): bigint {
    const { added } = this
    if (added === 0n) return 0n
    const last = this.compareLast(id)
    if (this.length === 0 && last <= 0) return added
    if (!id.isZero && this.compareMaxDeleted(id) < 0) return UNKNOWN_READ
    if (last === 0) return added
    if (last > 0 || !this.deletedBeforeFirst) return UNKNOWN_READ
    const first = this.compareFirst(id)
    if (first < 0) return added - BigInt(this.length)
    return first === 0 ? added - BigInt(this.length) + 1n : UNKNOWN_READ
  }

  /** Number of entries that the open group has not read yet; null when unknown. */
  lag(): bigint | null {
    const { added, delivered } = this
    if (added === 0n || this.length === 0) return 0n
    this.readDelivered(delivered)
    if (this.compareFirst(delivered) < 0 && this.deletedBeforeFirst) return BigInt(this.length)
    if (this.knowsRead && !this.hasTombstone(delivered)) return added - this.read
    const read = this.addedUpTo(delivered)
    return read === UNKNOWN_READ ? null : added - read
  }

  private readonly delivered = new StreamId()

  /** The open group, which had read everything before the entry `id`, has read that entry. */
  noteRead(id: StreamId): void {
    const { delivered } = this
    this.readDelivered(delivered)
    const counts = this.knowsRead && this.compareFirst(delivered) >= 0 && !this.hasTombstone(delivered)
    if (counts) this.countRead()
    else if (this.added !== 0n) this.setRead(this.addedUpTo(id))
    this.setDelivered(id)
  }
}
