/** What the descriptor of a type (`types/stored-type.ts`) writes its values to: RDB, or commands. */
import type { ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import type { StreamSink } from '../stream/stream-sink.ts'
import type { EntryHead } from './image.ts'
import type { RdbWriter } from './rdb-writer.ts'

export interface RdbOutput {
  readonly writer: RdbWriter
  /** Flyweights that read whole values. */
  readonly values: Values
  readonly streams: StreamSink
  /** The key of a paged value; see `PagedType.save`. */
  readonly key: Uint8Array
  /** A buffer of at least `size` bytes, valid until the next call. */
  scratch(size: number): Uint8Array
}

/** Implemented in `server/persistence/commands`. */
export interface CommandOutput {
  readonly writer: RequestWriter
  /** Flyweights that read whole values. */
  readonly values: Values
  readonly elements: ElementBatches
  /** Takes the parts of the stream that `head` names. */
  readonly streams: StreamSink & { head: EntryHead | null }
  /** Writes the value as a payload of RESTORE. */
  restore(owner: ValueOwner, head: EntryHead): boolean
}

/** Writes requests: `request`, then each of its arguments. */
export interface RequestWriter {
  /** Begins a request of `argc` arguments, including its name. */
  request(argc: number, name: string): void
  bytes(bytes: Uint8Array, off: number, len: number): void
  text(text: string): void
  integer(n: number): void
  double(n: number): void
  /** Begins an argument of `len` bytes, which the caller of `writeCommands` completes. */
  begin(len: number): void
}

/** Groups the elements of a collection into commands. */
export interface ElementBatches {
  /** Begins an entry with `left` more elements. */
  begin(head: EntryHead, left: number): void
  /** Begins elements of this entry that get a command each. */
  alone(head: EntryHead): void
  /** Prepares for an element of `size` arguments: begins a command unless the current one has room. */
  next(name: string, size: number): void
  /** Writes the entry's key as an argument. */
  key(): void
}
