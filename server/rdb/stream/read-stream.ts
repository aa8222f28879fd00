/**
 * Reads streams of the five versions of the type: nodes, then the state, then the groups, then (since the
 * fourth) the idempotent producers, then our extras. A group has its pending entries, its consumers, each of
 * which lists the entries that it owns, and (in the fifth) the entries that are released. An empty stream is
 * a valid value.
 */

import { edgesOf } from '../../values/packed/edges.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { UNKNOWN_READ } from '../../values/stream/stream-groups.ts'
import { ID_BYTES, StreamId } from '../../values/stream/stream-id.ts'
import { streamType } from '../../values/stream/stream-type.ts'
import {
  TYPE_STREAM_LISTPACKS,
  TYPE_STREAM_LISTPACKS_3,
  TYPE_STREAM_LISTPACKS_4,
  TYPE_STREAM_LISTPACKS_5,
} from '../rdb-format.ts'
import { widen } from '../read/packed-check.ts'
import type { RdbEntry, RdbValueRun } from '../read/rdb-codec.ts'
import type { ByteSlice, RdbCursor } from '../read/rdb-cursor.ts'
import type { Reading } from '../read/value-reading.ts'
import { checkStreamNode } from './stream-check.ts'
import { EXTRAS } from './stream-extras.ts'
import { LaterState, readId } from './stream-later-state.ts'

const INT64_MAX = 2n ** 63n - 1n

type Stage =
  | 'count'
  | 'nodes'
  | 'state'
  | 'group'
  | 'pending'
  | 'consumers'
  | 'consumer'
  | 'own'
  | 'releases'
  | 'released'
  | 'settings'
  | 'producers'
  | 'producer'
  | 'ids'
  | 'remembered'
  | 'counts'
  | 'extras'
  | 'done'

export class StreamRun implements RdbValueRun {
  private readonly reading: Reading
  private readonly entry: RdbEntry
  private readonly onValue: (entry: RdbEntry) => void
  private stage: Stage = 'count'
  /**
   * How many nodes, groups, consumers and producers are still to come, and how many entries or IDs of the
   * current group, consumer or producer.
   */
  private nodes = 0
  private groups = 0
  private consumers = 0
  private producers = 0
  private pending = 0
  /** The current group, and its current consumer. */
  private group = 0
  private consumer = 0
  private readonly id = new StreamId()
  private readonly later: LaterState

  constructor(reading: Reading, entry: RdbEntry, onValue: (entry: RdbEntry) => void) {
    this.reading = reading
    this.entry = entry
    this.onValue = onValue
    this.later = new LaterState(reading.builder.values.streams)
  }

  advance(cursor: RdbCursor): boolean {
    const { builder } = this.reading
    const { streams } = builder.values
    if (this.stage !== 'count') {
      builder.resume()
      if (this.group !== 0) streams.openGroup(this.group)
      if (this.consumer !== 0) streams.openOwn(this.consumer)
    }
    while (this.stage !== 'done') {
      builder.values.blocks.arena.demand()
      this.stage = this.step(cursor, streams)
      cursor.commit()
    }
    builder.finish()
    this.onValue(this.entry)
    return true
  }

  private step(cursor: RdbCursor, streams: Streams): Stage {
    switch (this.stage) {
      case 'count':
        return this.begin(cursor)
      case 'nodes':
        return this.node(cursor, streams)
      case 'state':
        return this.state(cursor, streams)
      case 'group':
        return this.groups === 0 ? 'settings' : this.beginGroup(cursor, streams)
      case 'pending':
        return this.pendingEntry(cursor, streams)
      case 'consumers':
        this.consumers = cursor.length()
        return 'consumer'
      case 'consumer':
        return this.beginConsumer(cursor, streams)
      case 'own':
        return this.ownEntry(cursor, streams)
      case 'releases':
        this.pending = this.entry.type >= TYPE_STREAM_LISTPACKS_5 ? cursor.length() : 0
        return 'released'
      case 'released':
        return this.pending === 0 ? this.endGroup(cursor, streams) : this.releasedEntry(cursor)
      case 'settings':
        if (this.entry.type < TYPE_STREAM_LISTPACKS_4) return 'extras'
        this.later.settings(cursor)
        return 'producers'
      case 'producers':
        this.producers = cursor.length()
        return 'producer'
      case 'producer':
        if (this.producers === 0) return 'counts'
        this.later.producer(cursor)
        this.producers--
        return 'ids'
      case 'ids':
        this.pending = cursor.length()
        return this.pending === 0 ? 'producer' : 'remembered'
      case 'remembered':
        this.later.remembered(cursor)
        return --this.pending === 0 ? 'producer' : 'remembered'
      case 'counts':
        // Settings that differ from the directives count as a use of XCFGSET.
        this.later.counts(cursor, !streams.hasIdmpOf(streams.limits))
        return 'extras'
      case 'extras':
        return this.extras(cursor)
      case 'done':
        return 'done'
    }
  }

  private begin(cursor: RdbCursor): Stage {
    const { entry } = this
    this.nodes = cursor.length()
    this.reading.builder.begin(streamType, entry.key, 0, entry.key.length, entry.expireAtMs, 0)
    return this.nodes === 0 ? 'state' : 'nodes'
  }

  private node(cursor: RdbCursor, streams: Streams): Stage {
    const { element, other } = this.reading
    const at = cursor.offset()
    cursor.string(element)
    if (element.len !== ID_BYTES) {
      cursor.fail('the ID of a node of a stream', at, 'Stream node key entry is not the size of a stream ID')
    }
    this.id.decode(element.bytes, element.off)
    cursor.string(other)
    widen(other)
    const { bytes, off, len } = other
    const state = checkStreamNode(this.id, bytes, off, len)
    if (state === 'damaged') {
      cursor.fail('corrupt node of a stream', at, 'Stream listpack integrity check failed.')
    }
    if (state === 'empty') cursor.fail('empty node of a stream', at, 'Empty listpack inside stream')
    if (state === 'spent' || edgesOf(bytes, off).length > 0) this.reading.builder.isDisputed = true
    if (state === 'whole' && !streams.adoptNode(this.id, bytes, off, len)) {
      cursor.fail('a node is twice in a stream', at, 'Listpack re-added with existing key')
    }
    return --this.nodes === 0 ? 'state' : 'nodes'
  }

  private state(cursor: RdbCursor, streams: Streams): Stage {
    const { id, entry } = this
    const at = cursor.offset()
    const length = cursor.length()
    if (length > 0 && streams.nodes.size === 0) {
      cursor.fail('a stream of entries without nodes', at, 'Stream length inconsistent with rax entries')
    }
    const entries = streams.countOrdered()
    if (entries < 0)
      cursor.fail('nodes of a stream that overlap', at, 'Stream listpack integrity check failed.')
    // The actual number of entries counts, even if the file contains another.
    streams.length = entries
    readId(cursor, id)
    streams.setLast(id)
    if (entry.type === TYPE_STREAM_LISTPACKS) {
      // Old versions have no such fields: it is assumed that nothing was deleted.
      streams.added = BigInt(entries)
      streams.findFirst()
    } else {
      readId(cursor, id)
      streams.setFirst(id)
      readId(cursor, id)
      streams.setMaxDeleted(id)
      streams.added = cursor.length64()
    }
    this.groups = cursor.length()
    return 'group'
  }

  private beginGroup(cursor: RdbCursor, streams: Streams): Stage {
    const { id } = this
    const { element } = this.reading
    const at = cursor.offset()
    cursor.string(element)
    readId(cursor, id)
    let read = UNKNOWN_READ
    if (this.entry.type === TYPE_STREAM_LISTPACKS) read = streams.addedUpTo(id)
    else {
      const told = cursor.length64()
      read = told > INT64_MAX ? UNKNOWN_READ : told
      // Some versions of XSETID leave that, and Redis 8.10 refuses it. The group gets the lower number.
      if (read > streams.added) this.reading.builder.isDisputed = true
    }
    this.pending = cursor.length()
    this.groups--
    if (!streams.createGroup(element.bytes, element.off, element.len, id, read)) {
      cursor.fail('a group is twice in a stream', at, `Duplicated consumer group name ${element.text()}`)
    }
    this.group = streams.group
    return this.pending === 0 ? 'consumers' : 'pending'
  }

  /** Reads a pending entry of the group; its owner becomes known with the consumers. */
  private pendingEntry(cursor: RdbCursor, streams: Streams): Stage {
    const at = cursor.offset()
    this.rawId(cursor)
    const ms = cursor.int64LE()
    const count = cursor.length64()
    if (!streams.addUnowned(this.id, ms, count)) {
      const words = 'Duplicated global PEL entry loading stream consumer group'
      cursor.fail('an entry is pending twice', at, words)
    }
    return --this.pending === 0 ? 'consumers' : 'pending'
  }

  private beginConsumer(cursor: RdbCursor, streams: Streams): Stage {
    const { element } = this.reading
    if (this.consumers === 0) return 'releases'
    const at = cursor.offset()
    cursor.string(element)
    const { bytes, off, len }: ByteSlice = element
    const seen = cursor.int64LE()
    const active = this.entry.type >= TYPE_STREAM_LISTPACKS_3 ? cursor.int64LE() : seen
    this.pending = cursor.length()
    if (streams.findConsumer(bytes, off, len) !== 0) {
      cursor.fail('a consumer is twice in a group', at, 'Duplicate stream consumer detected.')
    }
    this.consumer = streams.createConsumer(bytes, off, len, seen, active)
    this.consumers--
    return this.pending === 0 ? 'consumer' : 'own'
  }

  private ownEntry(cursor: RdbCursor, streams: Streams): Stage {
    const at = cursor.offset()
    this.rawId(cursor)
    const owned = streams.adoptUnowned(this.id, this.consumer)
    if (owned === 'unknown') {
      const words = 'Consumer entry not found in group global PEL'
      cursor.fail('a consumer has an entry that is not pending', at, words)
    }
    if (owned === 'taken') {
      const words = 'Duplicated consumer PEL entry  loading a stream consumer group'
      cursor.fail('an entry is pending for two consumers', at, words)
    }
    return --this.pending === 0 ? 'consumer' : 'own'
  }

  private releasedEntry(cursor: RdbCursor): Stage {
    const at = cursor.offset()
    this.rawId(cursor)
    this.later.release(cursor, at, this.id, 0)
    this.pending--
    return 'released'
  }

  private extras(cursor: RdbCursor): Stage {
    const { other } = this.reading
    const at = cursor.offset()
    if (!cursor.takeAux(EXTRAS, other)) return 'done'
    this.later.extras(cursor, at, other)
    return 'extras'
  }

  private endGroup(cursor: RdbCursor, streams: Streams): Stage {
    this.consumer = 0
    this.group = 0
    if (streams.hasUnowned()) cursor.fail('a pending entry has no consumer')
    return 'group'
  }

  /** Reads an ID stored as 16 bytes. */
  private rawId(cursor: RdbCursor): void {
    cursor.require(ID_BYTES)
    this.id.decode(cursor.buf, cursor.pos)
    cursor.pos += ID_BYTES
  }
}
