/**
 * Writes the parts of streams, as the type of the writer's dialect. What that type has no place for follows
 * the value (`stream-extras.ts`).
 */

import { viewedBuffer } from '../../../shared/bytes/view.ts'
import { narrowed } from '../../values/packed/edges.ts'
import type { PendingEntry } from '../../values/stream/pending-entry.ts'
import type { Producer } from '../../values/stream/producers.ts'
import { NO_NAME } from '../../values/stream/stream-groups.ts'
import { ID_BYTES, StreamId } from '../../values/stream/stream-id.ts'
import type { StreamNode } from '../../values/stream/stream-node.ts'
import { TYPE_STREAM_LISTPACKS_3, TYPE_STREAM_LISTPACKS_4, TYPE_STREAM_LISTPACKS_5 } from '../rdb-format.ts'
import type { RdbWriter } from '../write/rdb-writer.ts'
import { ExtrasWriter, extra } from './stream-extras.ts'
import type { StreamSink, StreamState } from './stream-sink.ts'

export class StreamWriter implements StreamSink {
  readonly needsOwners: boolean
  /** Whether the type has the times when consumers were active, and idempotency. */
  private readonly hasActive: boolean
  private readonly hasProducers: boolean
  private readonly writer: RdbWriter
  private readonly extras: ExtrasWriter
  private readonly id = new StreamId()
  private readonly bytes = viewedBuffer(ID_BYTES)
  private current: StreamState | null = null
  private hasReleased = false
  /** The current group, and whether the extras have named it. */
  private groupName: Uint8Array = NO_NAME
  private isGroupNamed = false

  constructor(writer: RdbWriter) {
    const { streamType } = writer.dialect
    this.needsOwners = streamType < TYPE_STREAM_LISTPACKS_5
    this.hasActive = streamType >= TYPE_STREAM_LISTPACKS_3
    this.hasProducers = streamType >= TYPE_STREAM_LISTPACKS_4
    this.writer = writer
    this.extras = new ExtrasWriter(writer)
  }

  node({ words, w, bytes, at, total }: StreamNode): void {
    this.id.load(words, w)
    this.id.encode(this.bytes, 0)
    this.writer.string(this.bytes, 0, ID_BYTES)
    const narrow = this.writer.dialect.isNarrow ? narrowed(bytes, at) : null
    if (narrow === null) this.writer.string(bytes, at, total)
    else this.writer.string(narrow, 0, narrow.length)
  }

  state(state: StreamState): void {
    const { writer } = this
    this.current = state
    this.hasReleased = false
    writer.length(state.length)
    for (const id of [state.last, state.first, state.maxDeleted]) writeNumbers(writer, id)
    writer.length64(state.added)
    writer.length(state.groups)
  }

  group(name: Uint8Array, delivered: StreamId, read: bigint, pending: number): void {
    const { writer } = this
    this.groupName = name
    this.isGroupNamed = false
    writeName(writer, name)
    writeNumbers(writer, delivered)
    writer.length64(BigInt.asUintN(64, read))
    writer.length(pending)
  }

  pending({ id, deliveredAt, deliveries }: PendingEntry): void {
    this.raw(id)
    this.writer.int64LE(deliveredAt)
    this.writer.length64(BigInt.asUintN(64, deliveries))
  }

  consumers(count: number): void {
    this.writer.length(count)
  }

  consumer(name: Uint8Array, seen: number, active: number, pending: number): void {
    const { writer } = this
    writeName(writer, name)
    writer.int64LE(seen)
    if (this.hasActive) writer.int64LE(active)
    else if (active !== seen) {
      const record = this.ofGroup(extra.active)
      writeName(record, name)
      record.int64LE(active)
    }
    writer.length(pending)
  }

  owned({ id }: PendingEntry): void {
    this.raw(id)
  }

  releases(count: number): void {
    if (count > 0) this.hasReleased = true
    if (!this.needsOwners) this.writer.length(count)
  }

  released({ id }: PendingEntry): void {
    if (this.needsOwners) writeNumbers(this.ofGroup(extra.released), id)
    else this.raw(id)
  }

  endGroup(hasStandIn: boolean): void {
    if (hasStandIn) this.ofGroup(extra.standIn)
  }

  endGroups(): void {
    const { idmpDuration, idmpMaxsize, hasOwnSettings, ledger } = this.current!
    if (!this.hasProducers && !hasOwnSettings && ledger === null) return
    const to = this.hasProducers ? this.writer : this.extras.record(extra.settings)
    to.length(idmpDuration)
    to.length(idmpMaxsize)
    if (this.hasProducers) to.length(ledger?.producers ?? 0)
  }

  producer({ name, ids }: Producer): void {
    const { writer, extras, hasProducers } = this
    writeName(hasProducers ? writer : extras.record(extra.producer), name)
    if (hasProducers) writer.length(ids.length)
    for (const { iid, id } of ids) {
      const to = hasProducers ? writer : extras.record(extra.remembered)
      writeName(to, iid)
      writeNumbers(to, id)
    }
    if (!hasProducers) extras.writeSome()
  }

  end(): void {
    const { writer, extras, hasProducers } = this
    const { ledger, usedNack } = this.current!
    if (hasProducers) writeCounts(writer, ledger)
    // The type itself cannot tell an unused ledger from none.
    if (ledger !== null && (!hasProducers || ledger.added === 0))
      writeCounts(extras.record(extra.counts), ledger)
    if (usedNack && !this.hasReleased) extras.record(extra.usedNack)
    extras.end()
  }

  /** Begins a record about the current group. */
  private ofGroup(tag: typeof extra.active | typeof extra.released | typeof extra.standIn): RdbWriter {
    if (!this.isGroupNamed) writeName(this.extras.record(extra.group), this.groupName)
    this.isGroupNamed = true
    return this.extras.record(tag)
  }

  private raw(id: StreamId): void {
    id.encode(this.bytes, 0)
    this.writer.raw(this.bytes, 0, ID_BYTES)
  }
}

function writeName(to: RdbWriter, name: Uint8Array): void {
  to.string(name, 0, name.length)
}

function writeNumbers(to: RdbWriter, id: StreamId): void {
  to.length64(id.bigMs)
  to.length64(id.bigSeq)
}

function writeCounts(to: RdbWriter, ledger: StreamState['ledger']): void {
  to.length(ledger?.added ?? 0)
  to.length(ledger?.duplicates ?? 0)
}
