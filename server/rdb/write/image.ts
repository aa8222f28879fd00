/**
 * The form in which a snapshot writes the data: RDB (`rdb/write/rdb-image.ts`), or the commands that recreate
 * it (`commands/command-image.ts`). A snapshot decides what is written and when; a form encodes entries,
 * values and elements.
 *
 * An entry is its head followed by its value: written as a whole by `write`; a long string also in pieces, by
 * `begin` and `step`; a large collection element by element, between `open` and `close`.
 */
import type { Blocks } from '../../values/paged/blocks.ts'
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { StreamSink } from '../stream/stream-sink.ts'

/** Takes `chunk[0, length)`, which is valid only during the call. */
export type ImageSink = (chunk: Uint8Array, length: number) => void

/** Everything of an entry except its value, as in a loaded record. */
export interface EntryHead {
  readonly meta: number
  /** Milliseconds since 1970, -1 for never. */
  readonly expireAt: number
  /** It is never evicted (BLESS). */
  readonly isBlessed: boolean
  /** The key is `bytes[keyAt, keyAt + keyLength)`. */
  readonly bytes: Uint8Array
  readonly keyAt: number
  readonly keyLength: number
}

/** Describes a large collection at the time when its walk began. */
export interface Shape {
  readonly head: EntryHead
  /** Number of parts in RDB: elements, or for a list its nodes. */
  readonly parts: number
  readonly elements: number
  /** When the first field of a hash expires, or `UNTIMED` when none does. */
  readonly earliest: number
}

/** In place of that time: the fields of this hash do not expire. */
export const UNTIMED = -1

/** The shape of a collection whose parts are its elements. */
export function shapeOfElements(head: EntryHead, elements: number, earliest: number = UNTIMED): Shape {
  return { head, parts: elements, elements, earliest }
}

/** Encoded output. An incomplete entry is continued by the next call. */
export interface Image {
  /** Number of bytes so far, including buffered ones. */
  readonly bytesWritten: number
  /** Passes the buffered bytes to the sink. */
  flush(): void
  /** Writes bytes that are already encoded. */
  raw(bytes: Uint8Array, off: number, len: number): void
  /** An image of the same form, for a part that is buffered elsewhere first. */
  sibling(sink: ImageSink): Image

  /** The expected number of keys in the next database, and of those that expire: a hint. */
  resizeDb(keys: number, expires: number): void
  select(db: number): void
  /** Begins an entry; idle time in seconds and LFU counter are -1 when they are not saved. */
  head(head: EntryHead, idleSeconds: number, freq: number): void

  /** Writes the value of the record that `owner` has loaded. */
  write(owner: ValueOwner): void
  /** Like `write`, but for a long string writes only what precedes its bytes, and then returns true. */
  begin(owner: ValueOwner): boolean
  /** Writes the next piece of a long string, which must not have changed; true when there is more. */
  step(owner: ValueOwner): boolean

  /** Begins a large collection; elements that changed before their turn follow, as `raw` bytes. */
  open(shape: Shape): void
  /** The remaining elements follow one by one: `left` of them. */
  rest(shape: Shape, left: number): void
  /** All elements were written. */
  close(shape: Shape): void
  /** The next elements of this collection changed before its turn: each is encoded on its own. */
  alone(shape: Shape): void
  /** Writes a part of the collection, which `values` read; see `StoredParts`. */
  part(shape: Shape, values: Values, ref: number): void
  /** Writes a paged value, a piece for each step of the result; `blocks` must stay as they are. */
  paged(head: EntryHead, blocks: Blocks): Iterator<void>
  /** Writes a piece of a saved graph between two entries, if the form has a place for it. */
  graph?(piece: Uint8Array): void
  /** Takes the parts of a stream. */
  readonly streams: StreamSink
}

/** Creates the image of a snapshot, which has its own flyweights to read values. */
export type ImageForm = (values: Values) => Image
