/**
 * Removes large parts of a stream at once, and frees them gradually: a group, a consumer, the producers, or
 * everything. A removed part becomes a separate stream without a record, which the keyspace discards like any
 * large value.
 */
import { wordIndex } from '../../memory/reference.ts'
import { PENDING_BYTES } from './pending-entry.ts'
import { Producers } from './producers.ts'
import { CONSUMER_NAME, G_ORIGIN, G_PENDING, NO_NAME } from './stream-groups.ts'
import { StreamPending } from './stream-pending.ts'
import { GROUP_NAME } from './stream-root.ts'

/**
 * Searching for one pending entry in its group takes as long as skipping this many, when those of a consumer
 * are removed together.
 */
const SWEEP_RATIO = 256

export class StreamRemoval extends StreamPending {
  readonly producers = new Producers(this)

  /**
   * Removes the group that was found last, however large. Returns the root of a new stream that contains only
   * this group, for the keyspace to discard; that stream is then open.
   */
  takeGroup(): number {
    const { group, groupBytes } = this
    this.changing()
    this.groups.remove()
    this.addBytes(-groupBytes)
    return this.rootOf(group, groupBytes)
  }

  /**
   * Removes the consumer that was found last with its pending entries, however many. Returns the same as
   * `takeGroup`; there the entries belong to a group without a name.
   */
  takeConsumer(consumer: number): number {
    const { arena, group, pending, own, byDelivery } = this
    this.changing()
    const bytes = own.size * arena.goodSize(PENDING_BYTES) + own.bytes
    if (own.size < pending.size / SWEEP_RATIO) {
      for (let ref = own.first(); ref !== 0; ref = own.next()) {
        pending.find(this.pendingId(ref))
        pending.remove()
        byDelivery.leave(ref)
      }
    } else {
      // Both are in order of ID, so no entry has to be read.
      const gone = own.toArray()
      let taken = 0
      pending.removeAll(ref => {
        if (ref !== gone[taken]) return false
        taken++
        return true
      })
      byDelivery.removeAll(ref => this.consumerOf(ref) === consumer)
    }
    this.countBytes()
    const heir = this.named(GROUP_NAME, NO_NAME, 0, 0)
    const at = wordIndex(heir)
    this.wordsOf(heir)[at + G_ORIGIN] = group
    own.moveTo(this.wordsOf(heir), at + G_PENDING)
    this.removeConsumer(consumer)
    this.addGroupBytes(-bytes)
    return this.rootOf(heir, bytes + arena.goodSize(GROUP_NAME))
  }

  /** Removes all producers, however many, but keeps the counts. Returns the same as `takeGroup`. */
  takeProducers(): number {
    const { ledger, producers } = this
    const { added, duplicates, bytes } = producers
    this.ledger = 0
    this.addBytes(-bytes)
    producers.setCounts(added, duplicates)
    const root = this.createRoot()
    if (ledger !== 0) producers.attach(ledger)
    this.addBytes(bytes)
    return root
  }

  /** Creates a stream that contains only a group of `bytes` bytes. */
  private rootOf(group: number, bytes: number): number {
    const root = this.createRoot()
    this.groups.first()
    this.groups.insert(group)
    this.addBytes(bytes)
    return root
  }

  /**
   * Frees up to `budget` parts of the open group, in a stream without a record; returns the rest of the
   * budget, negative when parts are left.
   */
  protected freeGroup(budget: number): number {
    const { arena, pending, consumers, own, group } = this
    const { walks } = arena
    const origin = this.wordsOf(group)[wordIndex(group) + G_ORIGIN]!
    this.registry.released -= this.released.size
    budget -= this.byDelivery.clear() + this.released.clear()
    for (let ref = pending.takeLast(); ref !== 0; ref = pending.takeLast()) {
      if (walks.size !== 0) walks.changing(origin === 0 ? group : origin, ref)
      arena.free(ref, PENDING_BYTES)
      if (--budget < 0) return budget
    }
    for (let ref = consumers.takeLast(); ref !== 0; ref = consumers.takeLast()) {
      this.openOwn(ref)
      budget -= own.clear() + 1
      arena.free(ref, this.namedBytes(ref, CONSUMER_NAME))
      if (budget < 0) return budget
    }
    arena.free(group, this.namedBytes(group, GROUP_NAME))
    this.group = 0
    return budget
  }

  /** Frees about `budget` parts of a stream without a record; true when nothing is left. */
  dismantle(root: number, budget: number): boolean {
    this.openRoot(root)
    const { node, nodes, groups } = this
    let left = this.producers.dismantle(budget)
    if (left < 0) return false
    for (let ref = nodes.takeLast(); ref !== 0; ref = nodes.takeLast()) {
      node.load(ref)
      this.forgetEdges()
      node.free()
      if (--left < 0) return false
    }
    for (let ref = groups.last(); ref !== 0; ref = groups.last()) {
      this.openGroup(ref)
      left = this.freeGroup(left)
      if (this.group !== 0) return false
      groups.remove()
    }
    this.freeRoot()
    return true
  }
}
