/** The parts of a stream, as every form of an image receives them. */
import { defaultLimits } from '../../values/limits.ts'
import type { PendingEntry } from '../../values/stream/pending-entry.ts'
import type { Producer } from '../../values/stream/producers.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import type { StreamNode } from '../../values/stream/stream-node.ts'

/** A stream without its nodes, groups and producers. */
export interface StreamState {
  readonly length: number
  readonly last: StreamId
  readonly first: StreamId
  readonly maxDeleted: StreamId
  readonly added: bigint
  readonly groups: number
  readonly idmpDuration: number
  readonly idmpMaxsize: number
  /** Whether a reader with our directives, or with the defaults, would give a new stream other settings. */
  readonly hasOwnSettings: boolean
  readonly usedNack: boolean
  /** Null when the stream has no ledger of producers. */
  readonly ledger: { readonly producers: number; readonly added: number; readonly duplicates: number } | null
}

/** The state of the open stream. */
export function streamState(streams: Streams): StreamState {
  const last = new StreamId()
  const first = new StreamId()
  const maxDeleted = new StreamId()
  streams.readLast(last)
  streams.readFirst(first)
  streams.readMaxDeleted(maxDeleted)
  const { length, added, idmpDuration, idmpMaxsize, usedNack, producers } = streams
  return {
    length,
    last,
    first,
    maxDeleted,
    added,
    groups: streams.groups.size,
    idmpDuration,
    idmpMaxsize,
    hasOwnSettings: !streams.hasIdmpOf(streams.limits) || !streams.hasIdmpOf(defaultLimits),
    usedNack,
    ledger: producers.open()
      ? { producers: producers.count, added: producers.added, duplicates: producers.duplicates }
      : null,
  }
}

/**
 * Writes a stream from its parts: the nodes, the state, the groups, the producers, the end. A group is
 * followed by its pending entries, by its consumers, each with the entries that it owns, and by the released
 * entries.
 */
export interface StreamSink {
  /**
   * The form has no pending entries without a consumer. Released entries are then also among those of the
   * consumer with an empty name, which is added if the group has none: a stand-in.
   */
  readonly needsOwners: boolean
  node(node: StreamNode): void
  state(state: StreamState): void
  group(name: Uint8Array, delivered: StreamId, read: bigint, pending: number): void
  pending(entry: PendingEntry): void
  consumers(count: number): void
  /** Times in ms since 1970. */
  consumer(name: Uint8Array, seen: number, active: number, pending: number): void
  owned(entry: PendingEntry): void
  releases(count: number): void
  released(entry: PendingEntry): void
  endGroup(hasStandIn: boolean): void
  endGroups(): void
  producer(producer: Producer): void
  end(): void
}
