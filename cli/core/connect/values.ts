/**
 * RESP2 for millions of requests. Everything is text with one character per byte, because slices of a string
 * cost a fraction of those of a Buffer. An integer stays text too: it may have 64 bits.
 */
import { writeInteger } from '../../../shared/bytes/integer.ts'
import type { ErrorReply } from '../../../shared/resp/reply.ts'

export type Value = string | null | ErrorReply | Value[]

/** Stands for a reply that was passed over. */
export const TOO_LARGE: ErrorReply = { error: 'the reply is too large' }

const LINE_MAX = 64 * 1024

/** Up to this length a loop copies a text faster than a call of the runtime. */
const SHORT = 24
/** More than a length takes, with its mark and two line ends. */
const FRAME_BYTES = 16

/** Encoded requests. */
export class Pipeline {
  count = 0
  length = 0
  private buffer: Buffer = Buffer.allocUnsafe(256)

  get bytes(): Buffer {
    return this.buffer.subarray(0, this.length)
  }

  add(words: readonly string[]): this {
    let most = this.length + FRAME_BYTES
    for (const word of words) most += word.length + FRAME_BYTES
    if (most > this.buffer.length) {
      const larger = Buffer.allocUnsafe(most + 2 * this.length)
      larger.set(this.bytes)
      this.buffer = larger
    }
    const { buffer } = this
    let at = writeLength(buffer, this.length, 42, words.length)
    for (const word of words) {
      const { length } = word
      at = writeLength(buffer, at, 36, length)
      if (length > SHORT) at += buffer.latin1Write(word, at, length)
      else for (let i = 0; i < length; i++) buffer[at++] = word.charCodeAt(i)
      buffer[at++] = 13
      buffer[at++] = 10
    }
    this.length = at
    this.count++
    return this
  }
}

function writeLength(buffer: Buffer, from: number, mark: number, length: number): number {
  buffer[from] = mark
  const at = writeInteger(buffer, from + 1, length)
  buffer[at] = 13
  buffer[at + 1] = 10
  return at + 2
}

export function errorIn(value: Value | undefined): string | null {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? value.error : null
}

/** Empty for anything but an array. */
export function listIn<Item extends Value = string>(value: Value | undefined): Item[] {
  return Array.isArray(value) ? (value as Item[]) : []
}

/** A reply of the form name, value, name, value. */
export function pairsIn(value: Value | undefined): Record<string, Value | undefined> {
  const list = listIn<Value>(value)
  return Object.fromEntries(list.flatMap((name, at) => (at % 2 === 0 ? [[name, list[at + 1]]] : [])))
}

/** A copy to keep: a slice holds on to all the text that it was cut from. */
export function detached(text: string): string {
  return Buffer.from(text, 'latin1').latin1Slice()
}

export class ValueParser {
  readonly values: Value[] = []
  /** It stops after so many. */
  most: number
  private room: number
  private readonly open: { readonly items: Value[]; readonly length: number }[] = []
  /** The beginning of a string, and the number of its bytes that are to come, with the line's end. */
  private begun = ''
  private missing = 0
  private isDropped = false

  /** @param room how many bytes of strings are kept; a reply that does not fit becomes TOO_LARGE */
  constructor(most: number, room: number) {
    this.most = most
    this.room = room
  }

  get isWithinValue(): boolean {
    return this.missing > 0 || this.open.length > 0
  }

  /** Returns how many characters it has used, or -1 if they are not RESP2. */
  feed(text: string): number {
    let at = this.missing > 0 ? this.continueString(text, 0) : 0
    while (at < text.length && this.values.length < this.most) {
      const mark = text.charCodeAt(at++)
      let end = at
      let length = 0
      for (let c = 0; end < text.length && (c = text.charCodeAt(end)) !== 13; end++)
        length = (length * 10 + c - 48) >>> 0
      if (end + 2 > text.length) return end - at > LINE_MAX ? -1 : at - 1
      const start = at
      at = end + 2
      // : + - $ *
      if (mark === 58 || mark === 43) this.add(text.slice(start, end))
      else if (mark === 45) this.add({ error: text.slice(start, end) })
      else if (mark !== 36 && mark !== 42) return -1
      else if (text.charCodeAt(start) === 45) this.add(null)
      else if (mark === 36) {
        if (length > this.room) this.isDropped = true
        else this.room -= length
        this.missing = length + 2
        at = this.continueString(text, at)
      } else if (length === 0) this.add([])
      else this.open.push({ items: [], length })
    }
    return at
  }

  private continueString(text: string, at: number): number {
    const { missing } = this
    const string = this.isDropped ? '' : this.begun + text.slice(at, at + Math.max(0, missing - 2))
    const used = Math.min(missing, text.length - at)
    this.missing -= used
    this.begun = used === missing ? '' : string
    if (used === missing) this.add(string)
    return at + used
  }

  private add(item: Value): void {
    const { open } = this
    let value = item
    while (open.length > 0) {
      const { items, length } = open[open.length - 1]!
      if (items.push(value) < length) return
      open.pop()
      value = items
    }
    this.values.push(this.isDropped ? TOO_LARGE : value)
    this.isDropped = false
  }
}
