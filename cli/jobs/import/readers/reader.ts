/**
 * A reader gets a value with the commands of its type, piece by piece, and turns it into the commands that
 * build it. Those are sent to the target, or summed up to compare two values. It is a generator of requests,
 * so that the readers of many keys share their round trips.
 */
import type { Value } from '../../../core/connect/values.ts'

/** Yields requests, and gets their replies, of which none is an error. */
export type Reading<Result = void> = Generator<string[][], Result, Value[]>

/** A `command` is the words before the key, with spaces. */
export interface Output {
  /** @param compared the arguments that two equal values have in common, if not all */
  command(command: string, args: string[], compared?: string[]): void
  /** More elements of a sequence. */
  elements(command: string, items: string[]): void
  /** More bytes of a string. */
  bytes(text: string): void
  /** Members of `width` items each, in any order; with their replies to HPEXPIRETIME or SPEXPIRETIME. */
  members(command: string, items: string[], width: number, expiries?: string[]): void
  /** A vector that each server rounds in its own way. */
  vector(components: string[]): void
  /** Names a part of the value that does not come over. */
  lacks(what: string): void
}

export interface Context {
  readonly key: string
  readonly out: Output
  readonly portion: Portion
  /** Whether fields of hashes, and members of sets, may have expiry times. */
  readonly hasTimedFields: boolean
  readonly hasTimedMembers: boolean
  /** Whether both sides count the entries that a stream has had, as from Redis 7 on. */
  readonly countsEntries: boolean
}

export type Reader = (context: Context) => Reading

/** The value cannot be read; the message is a clause. */
export class Unreadable extends Error {}

const COUNT_MAX = 2048

/** How many elements to ask for, so that a reply has about `bytes`. */
export class Portion {
  readonly bytes: number
  count: number

  constructor(isLarge: boolean, bytes: number) {
    this.bytes = bytes
    this.count = isLarge ? 2 : 512
  }

  adapt(reply: Value): void {
    const factor = Math.min(4, this.bytes / (1 + bytesOf(reply)))
    this.count = Math.min(COUNT_MAX, Math.ceil(this.count * factor))
  }
}

export function bytesOf(value: Value): number {
  if (typeof value === 'string') return value.length
  let bytes = 0
  if (Array.isArray(value)) for (const item of value) bytes += bytesOf(item)
  return bytes
}

export function* ask<Reply extends Value = string>(...words: string[]): Reading<Reply> {
  return (yield [words])[0] as Reply
}

/** Reads a range to its end. `request` gets the last item so far. */
export function* pages<Item extends Value>(
  portion: Portion,
  request: (last: Item | undefined, count: string) => string[] | null,
  take: (items: Item[]) => void,
): Reading {
  for (let last: Item | undefined; ;) {
    const words = request(last, String(portion.count))
    const items = words === null ? [] : yield* ask<Item[]>(...words)
    if (items.length > 0) take(items)
    if (items.length < portion.count) return
    last = items.at(-1)
    portion.adapt(items)
  }
}

/** Servers print the same double in different ways. */
export function doubleText(text: string): string {
  return Number.isFinite(Number(text)) ? String(Number(text)) : text
}
