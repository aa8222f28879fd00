/**
 * Writes the value of a record in RDB format, in the dialect of the writer (`dialect.ts`):
 * packed values as they are in memory, large ones element by element. The caller writes the type byte,
 * `rdbType`, before the key. A long string can be written in pieces if it does not change meanwhile: `begin`,
 * then `step` until it returns false. In between, other values need another writer.
 *
 * Departs from Redis in the order of hashes and sets, which is that of their tables. Also, a small set of
 * texts, a listpack in memory, is written as a plain set, because Redis 7.2's own type for it is newer than
 * 7.0.
 */

import { NO_KEY } from '../../values/paged/paged-type.ts'
import { type, typeOf } from '../../values/type-numbers.ts'
import { LARGE, VARIANT, type ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { Dialect } from '../dialect.ts'
import { writePaged } from '../paged/write-paged.ts'
import {
  NODE_PACKED,
  TYPE_ARRAY,
  TYPE_HASH,
  TYPE_HASH_2,
  TYPE_HASH_LISTPACK,
  TYPE_HASH_LISTPACK_EX,
  TYPE_HASH_METADATA,
  TYPE_LIST_QUICKLIST_2,
  TYPE_MODULE_2,
  TYPE_SET,
  TYPE_SET_INTSET,
  TYPE_STRING,
  TYPE_ZSET_2,
  TYPE_ZSET_LISTPACK,
} from '../rdb-format.ts'
import { writeStreamParts } from '../stream/stream-parts.ts'
import { StreamWriter } from '../stream/write-stream.ts'
import { UNTIMED } from './image.ts'
import type { RdbWriter } from './rdb-writer.ts'
import { ElementWriter } from './write-element.ts'

/** Size of a piece in bytes. */
const PIECE_BYTES = 64 * 1024
/** Strings of at least this many bytes are written in pieces. */
const LONG_STRING = 256 * 1024

/** Bytes before the listpack of a hash whose fields expire. */
const SLOT_BYTES = 4

/** The type byte for a value. */
export function rdbType(meta: number, dialect: Dialect): number {
  const large = (meta & LARGE) !== 0
  const variant = (meta & VARIANT) !== 0
  switch (typeOf(meta)) {
    case type.list:
      return TYPE_LIST_QUICKLIST_2
    case type.set:
      return variant ? TYPE_SET_INTSET : TYPE_SET
    case type.zset:
      return large ? TYPE_ZSET_2 : TYPE_ZSET_LISTPACK
    case type.hash:
      if (variant && dialect.fieldTimes === 'none') return TYPE_HASH
      if (variant && dialect.fieldTimes === 'valkey') return TYPE_HASH_2
      if (variant) return large ? TYPE_HASH_METADATA : TYPE_HASH_LISTPACK_EX
      return large ? TYPE_HASH : TYPE_HASH_LISTPACK
    case type.module:
      return TYPE_MODULE_2
    case type.array:
      return TYPE_ARRAY
    case type.stream:
      return dialect.streamType
    case type.string:
      return TYPE_STRING
  }
}

/** Writes one value at a time. */
export class ValueWriter {
  readonly elements: ElementWriter
  readonly streams: StreamWriter
  /** The key of the next paged value; see `PagedType.save`. */
  key: Uint8Array = NO_KEY
  private readonly values: Values
  private readonly writer: RdbWriter
  /** How many bytes of the current string have been written. */
  private position: number

  constructor(values: Values, writer: RdbWriter) {
    this.elements = new ElementWriter(writer)
    this.streams = new StreamWriter(writer)
    this.values = values
    this.writer = writer
    this.position = 0
  }

  /** Writes the whole value of the record that `owner` has loaded. */
  write(owner: ValueOwner): void {
    let more = this.begin(owner)
    while (more) more = this.step(owner)
  }

  /** Writes the value; for a long string only what precedes its bytes, and then returns true. */
  begin(owner: ValueOwner): boolean {
    const { meta } = owner.records
    const large = (meta & LARGE) !== 0
    const variant = (meta & VARIANT) !== 0
    switch (typeOf(meta)) {
      case type.list:
        return this.writeList(owner)
      case type.set:
        return variant ? this.writePacked(owner) : this.writeSet(owner)
      case type.zset:
        return large ? this.writeSortedSet(owner) : this.writePacked(owner)
      case type.hash:
        return large || variant ? this.writeHash(owner) : this.writePacked(owner)
      case type.module:
      case type.array:
        return writePaged(this.writer, this.values, owner, this.key)
      case type.stream:
        return this.writeStream(owner)
      case type.string:
        return this.writeString(owner)
    }
  }

  private writeString(owner: ValueOwner): boolean {
    const { writer } = this
    const { valueLength } = owner.records
    if (valueLength < LONG_STRING || writer.compresses(valueLength)) return this.writePacked(owner)
    this.position = 0
    writer.beginString(valueLength)
    return true
  }

  /** Writes a value that is in RDB format already. */
  private writePacked({ records }: ValueOwner): false {
    this.writer.string(records.valueBytes, records.valueAt, records.valueLength)
    return false
  }

  /** Writes the next piece of a long string, which must not have changed; true when there is more. */
  step({ records }: ValueOwner): boolean {
    const { position } = this
    const size = Math.min(records.valueLength - position, PIECE_BYTES)
    this.writer.raw(records.valueBytes, records.valueAt + position, size)
    this.position = position + size
    return this.position < records.valueLength
  }

  private writeList(owner: ValueOwner): false {
    const { values, writer } = this
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    if ((meta & LARGE) === 0) {
      writer.length(1)
      writer.length(NODE_PACKED)
      writer.string(valueBytes, valueAt, valueLength)
      return false
    }
    values.lists.open(owner)
    const { quicklist } = values.lists
    const { node } = quicklist
    writer.length(quicklist.nodes)
    for (let ref = quicklist.head; ref !== 0; ref = node.next) {
      node.skim(ref)
      this.elements.node(node)
    }
    return false
  }

  private writeStream(owner: ValueOwner): false {
    const { streams } = this.values
    streams.open(owner)
    this.writer.length(streams.nodes.size)
    writeStreamParts(streams, this.streams)
    return false
  }

  private writeSet(owner: ValueOwner): false {
    const { sets } = this.values
    sets.open(owner)
    this.writer.length(sets.length())
    for (let p = sets.walk(0); p >= 0; p = sets.walk(p)) this.elements.member(sets.element)
    return false
  }

  /** Writes the last member first, as Redis does: the reader then inserts each at the front. */
  private writeSortedSet(owner: ValueOwner): false {
    const { zsets } = this.values
    zsets.open(owner)
    const length = zsets.length()
    this.writer.length(length)
    zsets.at(length - 1)
    do this.elements.item(zsets)
    while (zsets.backward())
    return false
  }

  private writeHash(owner: ValueOwner): false {
    const { writer } = this
    const { hashes } = this.values
    const { meta, valueBytes, valueAt, valueLength } = owner.records
    hashes.open(owner)
    const earliest = (meta & VARIANT) === 0 ? UNTIMED : hashes.nextExpiry()
    this.elements.earliest(earliest)
    if ((meta & LARGE) === 0 && writer.dialect.fieldTimes === 'redis') {
      writer.string(valueBytes, valueAt + SLOT_BYTES, valueLength - SLOT_BYTES)
      return false
    }
    writer.length(hashes.length())
    for (let p = hashes.walk(0); p >= 0; p = hashes.walk(p)) this.elements.field(hashes, earliest)
    return false
  }
}
