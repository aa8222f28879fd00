/**
 * What counts of a stream: its entries and IDs, its groups, their consumers and pending entries. Each server
 * has its own nodes and times of consumers and deliveries, and forgets idempotent IDs by its own clock.
 */
import type { StreamSink, StreamState } from '../rdb/stream/stream-sink.ts'
import { EntryCursor } from '../values/stream/entry-cursor.ts'
import type { PendingEntry } from '../values/stream/pending-entry.ts'
import type { Streams } from '../values/stream/stream.ts'
import type { StreamId } from '../values/stream/stream-id.ts'
import { StreamNode } from '../values/stream/stream-node.ts'
import type { Hasher } from './hasher.ts'

export class StreamDigest implements StreamSink {
  readonly needsOwners = false
  private readonly out: Hasher
  private readonly cursor: EntryCursor

  constructor(out: Hasher, streams: Streams) {
    this.out = out
    this.cursor = new EntryCursor(streams.nodes, new StreamNode(streams.arena))
  }

  node(node: StreamNode): void {
    const { cursor, out } = this
    cursor.enter(node.ref)
    while (cursor.step()) {
      if (cursor.isDeleted) continue
      this.id(cursor.id)
      out.integer(cursor.fieldCount)
      for (let i = cursor.fieldCount; i > 0; i--) {
        cursor.readPair()
        out.slice(cursor.field)
        out.slice(cursor.value)
      }
    }
  }

  state({ length, last, maxDeleted, added }: StreamState): void {
    this.out.integer(length)
    this.id(last)
    this.id(maxDeleted)
    this.out.integer(added)
  }

  group(name: Uint8Array, delivered: StreamId, read: bigint, pending: number): void {
    this.out.string(name)
    this.id(delivered)
    this.out.signed(read)
    this.out.integer(pending)
  }

  pending({ id, deliveries }: PendingEntry): void {
    this.id(id)
    this.out.signed(deliveries)
  }

  consumers(count: number): void {
    this.out.integer(count)
  }

  consumer(name: Uint8Array, _seen: number, _active: number, pending: number): void {
    this.out.string(name)
    this.out.integer(pending)
  }

  owned({ id }: PendingEntry): void {
    this.id(id)
  }

  releases(count: number): void {
    this.out.integer(count)
  }

  released({ id }: PendingEntry): void {
    this.id(id)
  }

  endGroup(): void {}
  endGroups(): void {}
  producer(): void {}
  end(): void {}

  private id({ msHigh, msLow, seqHigh, seqLow }: StreamId): void {
    this.out.words(msHigh, msLow)
    this.out.words(seqHigh, seqLow)
  }
}
