/**
 * Writes a group of a stream in pieces, as it was when the walk began, while commands change it. The group
 * itself, its consumers and the references to their pending entries are copied at once; an entry is copied
 * before it changes or is removed.
 */

import { copyOf } from '../../../shared/bytes/text.ts'
import { RefSet } from '../../memory/ref-set.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { Walk } from '../../memory/walks.ts'
import { Slice } from '../../values/slice.ts'
import { PENDING_BYTES, PendingEntry } from '../../values/stream/pending-entry.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { NO_NAME } from '../../values/stream/stream-groups.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import type { StreamSink } from './stream-sink.ts'

/** A piece ends after this many entries. */
const PIECE_ENTRIES = 1000
const ENTRY_WORDS = PENDING_BYTES >>> 2

interface Consumer {
  readonly name: Uint8Array
  readonly seen: number
  readonly active: number
  readonly pending: Int32Array
}

export class GroupWalk implements Walk {
  readonly name: Uint8Array
  readonly delivered = new StreamId()
  readonly read: bigint
  private readonly streams: Streams
  private readonly pending: Int32Array
  private readonly released: Int32Array
  private readonly consumers: Consumer[] = []
  /** The positions of copied entries in `words`, by reference. */
  private readonly copies = new Map<number, number>()
  private words = new Int32Array(0)
  private doubles = new Float64Array(0)
  /** Entries that were added since the walk began. */
  private readonly fresh = new RefSet()
  private readonly entry = new PendingEntry()
  private pieces: Generator<undefined> | null = null

  /** Begins a walk over the open group. */
  constructor(streams: Streams) {
    const { consumers, own } = streams
    const name = new Slice()
    streams.groupName(name)
    this.name = copyOf(name.bytes, name.off, name.len)
    streams.readDelivered(this.delivered)
    this.read = streams.read
    this.streams = streams
    this.pending = streams.pending.toArray()
    this.released = streams.released.toArray()
    for (let ref = consumers.first(); ref !== 0; ref = consumers.next()) {
      streams.consumerName(name, ref)
      streams.openOwn(ref)
      const copy = copyOf(name.bytes, name.off, name.len)
      this.consumers.push({
        name: copy,
        seen: streams.seen(ref),
        active: streams.active(ref),
        pending: own.toArray(),
      })
    }
  }

  /** Writes the whole group at once, which must not have changed since. */
  write(to: StreamSink): void {
    while (this.step(to));
  }

  /** Writes the next piece; true when there may be more. */
  step(to: StreamSink): boolean {
    this.pieces ??= this.parts(to)
    return this.pieces.next().done !== true
  }

  private *parts(to: StreamSink): Generator<undefined> {
    const { pending, released, consumers } = this
    to.group(this.name, this.delivered, this.read, pending.length)
    yield* this.each(pending, entry => to.pending(entry))
    const lends = to.needsOwners && released.length > 0
    // The empty name is the first.
    const hasStandIn = lends && consumers[0]?.name.length !== 0
    if (hasStandIn) consumers.unshift({ name: NO_NAME, seen: 0, active: 0, pending: new Int32Array(0) })
    to.consumers(consumers.length)
    for (const { name, seen, active, pending } of consumers) {
      const lent = lends && name.length === 0 ? released.length : 0
      to.consumer(name, seen, active, pending.length + lent)
      yield* this.each(pending, entry => to.owned(entry))
      if (lent > 0) yield* this.each(released, entry => to.owned(entry))
    }
    to.releases(released.length)
    yield* this.each(released, entry => to.released(entry))
    to.endGroup(hasStandIn)
  }

  private *each(refs: Int32Array, write: (entry: PendingEntry) => void): Generator<undefined> {
    for (let i = 0; i < refs.length; i++) {
      if (i % PIECE_ENTRIES === PIECE_ENTRIES - 1) yield
      write(this.load(refs[i]!))
    }
  }

  private load(ref: number): PendingEntry {
    const { entry } = this
    const { arena } = this.streams
    const copy = this.copies.get(ref)
    if (copy !== undefined) entry.load(this.words, this.doubles, copy)
    else {
      const segment = segmentIndex(ref)
      entry.load(arena.words[segment]!, arena.doubles[segment]!, wordIndex(ref))
    }
    return entry
  }

  // Called by the group about its pending entries
  // ---------------------------------------------------------------------------------------------------------

  changing(ref: number): void {
    const { copies, fresh } = this
    if (copies.has(ref) || fresh.has(ref)) return
    const at = copies.size * ENTRY_WORDS
    if (at === this.words.length) {
      const words = new Int32Array(Math.max(2 * at, 64 * ENTRY_WORDS))
      words.set(this.words)
      this.words = words
      this.doubles = new Float64Array(words.buffer)
    }
    const w = wordIndex(ref)
    this.words.set(this.streams.arena.words[segmentIndex(ref)]!.subarray(w, w + ENTRY_WORDS), at)
    copies.set(ref, at)
  }

  keeps(): boolean {
    return false
  }

  entered(ref: number): void {
    this.fresh.add(ref)
  }

  finish(): void {
    throw new Error('a group takes no other form')
  }
}
