/**
 * The pending entries of the open group (`pending-entry.ts`). Each is in two sets ordered by ID: its group's
 * and its consumer's. One that XNACK has released has no consumer, and waits in the group's queue instead.
 */
import { latin1 } from '../../../shared/bytes/text.ts'
import { wordIndex } from '../../memory/reference.ts'
import { Slice } from '../slice.ts'
import {
  P_CONSUMER,
  P_COUNT,
  P_RELEASED,
  P_TIME,
  PENDING_BYTES,
  readInt64,
  writeInt64,
} from './pending-entry.ts'
import { StreamGroups } from './stream-groups.ts'
import { StreamId } from './stream-id.ts'

export const DELIVERIES_MAX = 2n ** 63n - 1n

export class StreamPending extends StreamGroups {
  private readonly pendingAt = new StreamId()
  private readonly droppedName = new Slice()

  /**
   * Makes an ID, which must not be pending, pending for the consumer whose entries are open: delivered once,
   * now. Call `changing` first.
   */
  addPending(id: StreamId, consumer: number, ms: number): number {
    const ref = this.newPending(id, consumer, ms)
    this.pending.find(id)
    this.pending.insert(ref)
    this.own.find(id)
    this.own.insert(ref)
    this.countBytes()
    return ref
  }

  /**
   * Makes an ID pending for the consumer whose entries are open, whichever consumer had it: delivered once,
   * now.
   */
  claim(id: StreamId, consumer: number, ms: number): number {
    const { pending, own } = this
    if (!pending.find(id)) {
      const ref = this.newPending(id, consumer, ms)
      pending.insert(ref)
      own.find(id)
      own.insert(ref)
      this.countBytes()
      return ref
    }
    const ref = pending.current
    this.movePending(ref, consumer)
    this.setDelivery(ref, ms, 1n)
    return ref
  }

  private newPending(id: StreamId, consumer: number, ms: number): number {
    const ref = this.arena.alloc(PENDING_BYTES)
    const words = this.wordsOf(ref)
    const w = wordIndex(ref)
    id.store(words, w)
    this.setTime(ref, P_TIME, ms)
    words[w + P_COUNT] = 1
    words[w + P_COUNT + 1] = 0
    words[w + P_CONSUMER] = consumer
    words[w + P_RELEASED] = 0
    this.byDelivery.enter(ref)
    if (this.arena.walks.size !== 0) this.arena.walks.entered(this.group, ref)
    this.addGroupBytes(this.arena.goodSize(PENDING_BYTES))
    return ref
  }

  /**
   * Makes an ID pending without a consumer; false when it already is. `adoptUnowned` or `release` follows.
   */
  addUnowned(id: StreamId, ms: number, count: bigint): boolean {
    if (this.pending.find(id)) return false
    const ref = this.newPending(id, 0, ms)
    this.pending.insert(ref)
    this.setDelivery(ref, ms, count)
    this.countBytes()
    return true
  }

  /** For RDB: assigns a pending ID to the consumer whose entries are open. */
  adoptUnowned(id: StreamId, consumer: number): 'adopted' | 'unknown' | 'taken' {
    const ref = this.pending.get(id)
    if (ref === 0) return 'unknown'
    if (this.consumerOf(ref) !== 0) return 'taken'
    this.wordsOf(ref)[wordIndex(ref) + P_CONSUMER] = consumer
    this.own.find(id)
    this.own.insert(ref)
    this.countBytes()
    return 'adopted'
  }

  /** For RDB: whether the open group has pending entries with no consumer that are not released. */
  hasUnowned(): boolean {
    let owned = this.released.size
    for (let ref = this.consumers.first(); ref !== 0; ref = this.consumers.next()) {
      this.openOwn(ref)
      owned += this.own.size
    }
    return owned !== this.pending.size
  }

  /** Removes an ID from the pending entries; false when it was not pending. */
  removePending(id: StreamId): boolean {
    const ref = this.pending.get(id)
    if (ref === 0) return false
    this.changing()
    this.entryChanging(ref)
    this.pending.remove()
    if (!this.isReleased(ref)) this.byDelivery.leave(ref)
    this.disown(ref)
    this.freeBlock(ref, PENDING_BYTES)
    return true
  }

  /** Takes a pending entry from its consumer, or out of the queue of released entries. */
  private disown(ref: number): void {
    const { own, released } = this
    const consumer = this.consumerOf(ref)
    if (consumer !== 0) {
      this.openOwn(consumer)
      own.find(this.pendingId(ref))
      own.remove()
    } else if (this.isReleased(ref)) {
      released.find(ref)
      released.remove()
      this.registry.released--
    }
  }

  /**
   * Moves a pending entry to the consumer `to`, whose entries are then open. Call `changing` first, and
   * `setDelivery` afterwards.
   */
  movePending(ref: number, to: number): void {
    if (this.consumerOf(ref) === to) return this.openOwn(to)
    this.entryChanging(ref)
    this.disown(ref)
    this.setOwner(ref, to)
    this.openOwn(to)
    this.own.find(this.pendingId(ref))
    this.own.insert(ref)
    this.countBytes()
  }

  /** Puts a pending entry at the end of the released ones, with this number of deliveries. */
  release(ref: number, count: bigint): void {
    this.changing()
    this.entryChanging(ref)
    if (!this.isReleased(ref)) this.byDelivery.leave(ref)
    this.disown(ref)
    this.setOwner(ref, 0)
    this.released.push(ref)
    this.registry.released++
    this.noteNack()
    writeInt64(this.wordsOf(ref), wordIndex(ref) + P_COUNT, count)
    this.countBytes()
  }

  /** `release` for an ID that is not pending. */
  releaseNew(id: StreamId, count: bigint): void {
    this.changing()
    this.addUnowned(id, 0, count)
    this.release(this.pending.get(id), count)
  }

  private setOwner(ref: number, consumer: number): void {
    const words = this.wordsOf(ref)
    const w = wordIndex(ref)
    words[w + P_CONSUMER] = consumer
    words[w + P_RELEASED] = consumer === 0 ? 1 : 0
  }

  isReleased(ref: number): boolean {
    return this.wordsOf(ref)[wordIndex(ref) + P_RELEASED] !== 0
  }

  /** Whether a pending entry may be claimed by someone who asks for this idle time. */
  isIdle(ref: number, minIdle: number, now: number): boolean {
    return minIdle === 0 || this.isReleased(ref) || now - this.deliveredAt(ref) >= minIdle
  }

  /** Whether an entry is pending in any group, or any group has still to read it. May open another group. */
  isReferenced(id: StreamId): boolean {
    const { groups } = this
    for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
      this.openGroup(ref)
      if (this.compareDelivered(id) > 0 || this.pending.get(id) !== 0) return true
    }
    return false
  }

  /**
   * Removes an entry from the pending entries of all groups; returns the names, in latin1, of the groups that
   * had it. Opens another group.
   */
  dropReferences(id: StreamId): string[] {
    const { groups } = this
    const dropped: string[] = []
    for (let ref = groups.first(); ref !== 0; ref = groups.next()) {
      this.openGroup(ref)
      if (!this.removePending(id)) continue
      this.groupName(this.droppedName)
      const { bytes, off, len } = this.droppedName
      dropped.push(latin1(bytes, off, len))
    }
    return dropped
  }

  consumerOf(ref: number): number {
    return this.wordsOf(ref)[wordIndex(ref) + P_CONSUMER]!
  }

  /** The ID of a pending entry; valid until the next call. */
  pendingId(ref: number): StreamId {
    this.pendingAt.load(this.wordsOf(ref), wordIndex(ref))
    return this.pendingAt
  }

  /** Time of its last delivery, ms since 1970 (0 when it is released), and number of deliveries. */
  deliveredAt(ref: number): number {
    return this.isReleased(ref) ? 0 : this.time(ref, P_TIME)
  }

  deliveries(ref: number): bigint {
    return readInt64(this.wordsOf(ref), wordIndex(ref) + P_COUNT)
  }

  /** The number after one more delivery. It stays at its maximum, which marks an entry as XNACK FATAL. */
  nextDeliveries(ref: number): bigint {
    const count = this.deliveries(ref)
    return count === DELIVERIES_MAX ? count : count + 1n
  }

  /** Changes these for an entry of the open group that is not released. */
  setDelivery(ref: number, ms: number, count: bigint): void {
    this.entryChanging(ref)
    this.byDelivery.leave(ref)
    this.setTime(ref, P_TIME, ms)
    this.byDelivery.enter(ref)
    writeInt64(this.wordsOf(ref), wordIndex(ref) + P_COUNT, count)
  }

  /** Must be called before a pending entry of the open group changes or is removed. */
  private entryChanging(ref: number): void {
    const { walks } = this.arena
    if (walks.size !== 0) walks.changing(this.group, ref)
  }

  /**
   * The open group's pending entries that were delivered at `until` or earlier, at most `most`, in order of
   * delivery, which begins with the released ones; and when the next one was. Omits entries that no longer
   * exist in the stream.
   */
  deliveredUntil(until: number, most: number): { refs: number[]; next: number } {
    const { byDelivery, cursor, released } = this
    byDelivery.keep(() => this.pending.toArray().filter(ref => !this.isReleased(ref)))
    const refs: number[] = []
    for (let ref = released.first(); ref !== 0 && refs.length < most && until >= 0; ref = released.next()) {
      if (cursor.find(this.pendingId(ref))) refs.push(ref)
    }
    let ref = byDelivery.first()
    while (ref !== 0 && refs.length < most && this.deliveredAt(ref) <= until) {
      if (cursor.find(this.pendingId(ref))) {
        refs.push(ref)
        ref = byDelivery.next()
      } else {
        byDelivery.remove()
        ref = byDelivery.current
      }
    }
    this.countBytes()
    return { refs, next: ref === 0 ? Number.POSITIVE_INFINITY : this.deliveredAt(ref) }
  }
}
