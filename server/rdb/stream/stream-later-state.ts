/**
 * Reads the state of a stream that came after Redis 7.0, whether it is part of the value or follows it
 * (`stream-extras.ts`). Each method reads all that it needs before it changes the open stream, so it can be
 * called again when more bytes have arrived.
 */
import { IDMP_DURATION_MAX, IDMP_MAXSIZE_MAX } from '../../values/limits.ts'
import { Slice } from '../../values/slice.ts'
import type { Streams } from '../../values/stream/stream.ts'
import { NO_NAME } from '../../values/stream/stream-groups.ts'
import { StreamId } from '../../values/stream/stream-id.ts'
import { RdbError } from '../rdb-error.ts'
import { ByteSlice, RdbCursor, SHORT } from '../read/rdb-cursor.ts'
import { EXTRAS, extra } from './stream-extras.ts'

const BAD_PRODUCERS = 'Stream IDMP entries loading failed.'

export class LaterState {
  private readonly streams: Streams
  private readonly name = new ByteSlice()
  private readonly id = new StreamId()
  private readonly known = new StreamId()
  /** The current producer, null before the first; the current group of the extras, 0 before the first. */
  private pid: Slice | null = null
  private readonly iid = new Slice()
  private group = 0

  constructor(streams: Streams) {
    this.streams = streams
  }

  settings(cursor: RdbCursor): void {
    const at = cursor.offset()
    const duration = cursor.length()
    const maxsize = cursor.length()
    if (duration < 1 || duration > IDMP_DURATION_MAX) {
      cursor.fail(`impossible IDMP-DURATION ${duration} of a stream`, at, 'Stream IDMP duration out of range')
    }
    if (maxsize < 1 || maxsize > IDMP_MAXSIZE_MAX) {
      cursor.fail(
        `impossible IDMP-MAXSIZE ${maxsize} of a stream`,
        at,
        'Stream IDMP max entries out of range',
      )
    }
    if (this.pid !== null) cursor.fail('the settings of a stream follow its producers', at)
    this.streams.setIdmp(duration, maxsize)
  }

  producer(cursor: RdbCursor): void {
    const at = cursor.offset()
    cursor.string(this.name)
    this.pid ??= new Slice()
    this.pid.set(this.name.copy(), 0, this.name.len)
    if (this.streams.producers.findProducer(this.pid) !== 0) {
      cursor.fail('a producer is twice in a stream', at, BAD_PRODUCERS)
    }
  }

  remembered(cursor: RdbCursor): void {
    const { name, id, pid, iid } = this
    const { producers } = this.streams
    const at = cursor.offset()
    cursor.string(name)
    readId(cursor, id)
    iid.set(name.bytes, name.off, name.len)
    if (pid === null) cursor.fail('an idempotent ID without a producer', at)
    if (producers.find(pid, iid, this.known))
      cursor.fail('an idempotent ID is twice in a producer', at, BAD_PRODUCERS)
    producers.remember(pid, iid, id)
  }

  /** `always`: the stream has a ledger even if nothing shows that it was used. */
  counts(cursor: RdbCursor, always: boolean): void {
    const { streams } = this
    const added = cursor.length()
    const duplicates = cursor.length()
    if (always || added + duplicates > 0 || streams.ledger !== 0)
      streams.producers.setCounts(added, duplicates)
  }

  /** Releases a pending entry of the open group, which must belong to `owner`; 0 for no consumer. */
  release(cursor: RdbCursor, at: number, id: StreamId, owner: number): void {
    const { streams } = this
    const ref = streams.pending.get(id)
    if (ref === 0) {
      cursor.fail(
        'a released entry is not pending',
        at,
        'Stream NACK zone entry not found in group global PEL',
      )
    }
    if (streams.isReleased(ref)) cursor.fail('an entry is released twice', at)
    if (streams.consumerOf(ref) !== owner) {
      cursor.fail('a released entry has a consumer', at, 'Stream NACK zone entry has a consumer assigned')
    }
    streams.release(ref, streams.deliveries(ref))
  }

  /** Applies one field of extras, which began at offset `at` of `outer`. */
  extras(outer: RdbCursor, at: number, { bytes, off, len }: ByteSlice): void {
    const cursor = RdbCursor.over(bytes, off, len)
    if (this.group !== 0) this.streams.openGroup(this.group)
    try {
      while (cursor.pos < cursor.end) this.record(cursor)
    } catch (error) {
      if (error instanceof RdbError) outer.fail(`corrupt field ${EXTRAS} (${error.message})`, at)
      if (error === SHORT) outer.fail(`corrupt field ${EXTRAS} (a record is cut short)`, at)
      throw error
    }
  }

  private record(cursor: RdbCursor): void {
    const tag = cursor.byte()
    if (tag === extra.settings) this.settings(cursor)
    else if (tag === extra.usedNack) this.streams.noteNack()
    else if (tag === extra.group) this.openGroup(cursor)
    else if (tag === extra.producer) this.producer(cursor)
    else if (tag === extra.remembered) this.remembered(cursor)
    else if (tag === extra.counts) this.counts(cursor, true)
    else if (tag > extra.counts || tag === 0) cursor.fail(`unknown record ${tag}`)
    else if (this.group === 0) cursor.fail(`record ${tag} without a group`)
    else if (tag === extra.active) this.active(cursor)
    else if (tag === extra.released) this.released(cursor)
    else this.removeStandIn(cursor)
  }

  private openGroup(cursor: RdbCursor): void {
    const { name, streams } = this
    cursor.string(name)
    if (!streams.findGroup(name.bytes, name.off, name.len)) cursor.fail('no such group')
    this.group = streams.group
  }

  private active(cursor: RdbCursor): void {
    const { name, streams } = this
    cursor.string(name)
    const consumer = streams.findConsumer(name.bytes, name.off, name.len)
    if (consumer === 0) cursor.fail('no such consumer')
    streams.setActive(consumer, cursor.int64LE())
  }

  private released(cursor: RdbCursor): void {
    const at = cursor.offset()
    readId(cursor, this.id)
    this.release(cursor, at, this.id, this.streams.findConsumer(NO_NAME, 0, 0))
  }

  private removeStandIn(cursor: RdbCursor): void {
    const { streams } = this
    const consumer = streams.findConsumer(NO_NAME, 0, 0)
    if (consumer === 0 || streams.own.size > 0) cursor.fail('no consumer that only stands in')
    streams.removeConsumer(consumer)
  }
}

/** Reads an ID stored as two numbers. */
export function readId(cursor: RdbCursor, id: StreamId): void {
  const ms = cursor.length64()
  id.setBigInts(ms, cursor.length64())
}
