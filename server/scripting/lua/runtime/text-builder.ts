/** Strings from bytes, and bytes from strings. */
import { viewedBuffer } from '../../../../shared/bytes/view.ts'
import { outOfMemory } from './errors.ts'
import { spend } from './machine.ts'
import { allocate, allocateString } from './memory.ts'

const { latin1Slice, latin1Write } = Buffer.prototype
const char = String.fromCharCode

/** Node keeps a string of a megabyte or more outside the heap, where it would not be counted. */
const PIECE_MAX = 512 * 1024
/** Below this many bytes a loop is faster than a call of Node. */
const NATIVE_FROM = 40
const BUFFER = 32 * 1024
const SPARE_MAX = 4
/** Pieces may be one string many times over, so the heap does not limit their sum. */
const TOTAL_MAX = 2 ** 30

/** `bytes[from, to)` as a string. */
export function textOf(bytes: Uint8Array, from: number, to: number): string {
  const length = to - from
  if (length <= 12) return shortText(bytes, from, length)
  allocateString(length)
  if (length <= PIECE_MAX) return latin1Slice.call(bytes as Buffer, from, to)
  const pieces: string[] = []
  for (let at = from; at < to; at += PIECE_MAX) pieces.push(textOf(bytes, at, Math.min(to, at + PIECE_MAX)))
  return pieces.join('')
}

function shortText(b: Uint8Array, at: number, length: number): string {
  switch (length) {
    case 0:
      return ''
    case 1:
      return char(b[at]!)
    case 2:
      return char(b[at]!, b[at + 1]!)
    case 3:
      return char(b[at]!, b[at + 1]!, b[at + 2]!)
    case 4:
      return char(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!)
    case 5:
      return char(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!)
    default: {
      const six = char(b[at]!, b[at + 1]!, b[at + 2]!, b[at + 3]!, b[at + 4]!, b[at + 5]!)
      return length === 6 ? six : six + shortText(b, at + 6, length - 6)
    }
  }
}

/** Writes a string at `bytes[at]`; returns the offset after it. */
export function writeText(bytes: Uint8Array, at: number, text: string): number {
  const { length } = text
  const isNative = length >= NATIVE_FROM
  // The first character in any case; see `writeLatin1`.
  for (let i = 0; i < (isNative ? 1 : length); i++) bytes[at + i] = text.charCodeAt(i)
  if (isNative) latin1Write.call(bytes as Buffer, text, at, length)
  return at + length
}

/** V8 keeps a string alive as long as a part of it. Only strings up to this length are shared that way. */
export const SHARED_MAX = 1024
/** V8 copies a shorter part by itself. */
const SHARED_FROM = 13

/** `text[from, to)` as a value that a script may keep, which holds no long string in memory. */
export function partOf(text: string, from: number, to: number): string {
  const length = to - from
  if (length < SHARED_FROM || text.length <= SHARED_MAX || length === text.length) {
    allocate(32)
    return text.slice(from, to)
  }
  allocateString(length)
  spend(length >> 4)
  return [text[from], text.slice(from + 1, to)].join('')
}

/** Like `partOf`, for many parts from left to right: short neighbours share one copy, which is faster. */
export class Parts {
  declare readonly text: string
  /** A copy of the text from `windowAt` on. */
  declare window: string
  declare windowAt: number

  constructor(text: string) {
    this.text = text
    this.window = ''
    this.windowAt = 0
  }

  next(from: number, to: number): string {
    const { text } = this
    if (to - from < SHARED_FROM || to - from > SHARED_MAX / 4) return partOf(text, from, to)
    if (to > this.windowAt + this.window.length) {
      this.window = partOf(text, from, Math.min(text.length, from + SHARED_MAX))
      this.windowAt = from
    }
    return partOf(this.window, from - this.windowAt, to - this.windowAt)
  }
}

/** The part of a string that C sees: up to its first zero byte. */
export function beforeZero(text: string): string {
  const zero = text.indexOf('\0')
  spend((zero < 0 ? text.length : zero) >> 6)
  return zero < 0 ? text : text.slice(0, zero)
}

const spare: ReturnType<typeof viewedBuffer>[] = []

/** Collects the bytes of a string. What exceeds its buffer is kept in pieces on the heap, where it counts. */
export class TextBuilder {
  declare readonly bytes: ReturnType<typeof viewedBuffer>
  /** Number of bytes in `bytes`. */
  declare at: number
  /** What comes before them, if anything, and its length. */
  declare pieces: string[] | null
  declare before: number

  constructor() {
    this.bytes = spare.pop() ?? viewedBuffer(BUFFER)
    this.at = 0
    this.pieces = null
    this.before = 0
  }

  /** Makes room for a few bytes, which the caller writes at `at`. */
  reserve(count: number): void {
    if (this.at + count > BUFFER) this.flush()
  }

  byte(code: number): void {
    if (this.at === BUFFER) this.flush()
    this.bytes[this.at++] = code
  }

  text(text: string): void {
    if (this.at + text.length > BUFFER) {
      this.flush()
      if (text.length > BUFFER) return this.addPiece(text)
    }
    this.at = writeText(this.bytes, this.at, text)
  }

  /** Adds `text[from, to)`. */
  part(text: string, from: number, to: number): void {
    if (to - from >= NATIVE_FROM) return this.text(text.slice(from, to))
    this.reserve(NATIVE_FROM)
    const { bytes } = this
    let { at } = this
    for (let i = from; i < to; i++) bytes[at++] = text.charCodeAt(i)
    this.at = at
  }

  private flush(): void {
    if (this.at > 0) this.addPiece(textOf(this.bytes, 0, this.at))
    this.at = 0
  }

  private addPiece(piece: string): void {
    if (this.before + piece.length > TOTAL_MAX) throw outOfMemory()
    this.pieces ??= []
    this.pieces.push(piece)
    this.before += piece.length
    spend(piece.length)
  }

  /** Returns the string; the builder must not be used again. */
  finish(): string {
    spend(this.at)
    let text: string
    if (this.pieces === null) text = textOf(this.bytes, 0, this.at)
    else {
      this.flush()
      allocateString(this.before)
      text = this.pieces.join('')
    }
    this.release()
    return text
  }

  /** Lets another builder use the buffer. */
  release(): void {
    if (spare.length < SPARE_MAX) spare.push(this.bytes)
  }
}
