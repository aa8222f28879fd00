/**
 * Reads a document, which is its JSON text in one form (`parse.ts`). A value is named by the position of its
 * first byte.
 *
 * A long text is in pages that end after a comma, so a string, a number or a member's name never spans two.
 * The notes of a page say how the nesting changes in it, so a search passes over whole pages unread.
 */
import { copyBytes, sameBytes } from '../../../shared/bytes/copy.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import {
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COMMA,
  closingQuote,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from './characters.ts'
import { tooMuchWork } from './limits.ts'
import { isInteger, type JsonNumber, readNumber } from './numbers.ts'
import type { Page, Pages } from './pages.ts'
import type { Patterns } from './pattern.ts'

export const PAGE_BYTES = 4096
/** A page's notes, relative to the depth at its start: that at its end, the lowest, and the commas there. */
const [LAST_DEPTH, LOWEST_DEPTH, COMMAS] = [0, 1, 2]
/** The work of one search, beside that of its bytes. */
const STEP_WORK = 4

export type Kind = 'object' | 'array' | 'string' | 'number' | 'boolean' | 'null'

/** Cuts a text, or a part of one from after a comma, into pages. */
export function paginate(bytes: Uint8Array): Page[] {
  const pages: Page[] = []
  let [start, depth, lowest, commas] = [0, 0, 0, 0]
  for (let i = 0; i < bytes.length; i++) {
    const c = bytes[i]!
    if (c === QUOTE) i = closingQuote(bytes, i)
    else if (c === OPEN_ARRAY || c === OPEN_OBJECT) depth++
    else if ((c === CLOSE_ARRAY || c === CLOSE_OBJECT) && --depth < lowest) [lowest, commas] = [depth, 0]
    else if (c === COMMA && depth === lowest) commas++
    const isFull = c === COMMA && i - start >= PAGE_BYTES && bytes.length - i > PAGE_BYTES / 2
    if (!isFull && i < bytes.length - 1) continue
    pages.push({ bytes: bytes.subarray(start, i + 1), notes: [depth, lowest, commas] })
    start = i + 1
    depth = lowest = commas = 0
  }
  return pages
}

export class JsonText {
  length = 0
  /** What may still be spent; see `workAllowed`. */
  work = Infinity
  /** For the filters of paths. */
  patterns: Patterns | null = null
  /** Holds the page that `seek` has found. */
  bytes: Uint8Array = Buffer.alloc(0)
  /** The positions of that page, and what makes an index into `bytes` of one. */
  private from = 0
  private to = 0
  private shift = 0
  private page = 0
  private pages: Pages | null = null
  /** The commas that the last `pass` has counted. */
  private passed = 0

  static of(bytes: Uint8Array): JsonText {
    return new JsonText().showBytes(bytes, 0, bytes.length)
  }

  showBytes(bytes: Uint8Array, off: number, len: number): this {
    this.pages = null
    this.bytes = bytes
    this.from = 0
    this.to = this.length = len
    this.shift = off
    return this
  }

  showPages(pages: Pages): this {
    this.pages = pages
    this.length = pages.length
    this.turnTo(0)
    return this
  }

  spend(work: number): void {
    if ((this.work -= work) < 0) throw tooMuchWork()
  }

  /** Returns the index of a position in `bytes`. */
  seek(at: number): number {
    if ((at < this.from || at >= this.to) && this.pages !== null) this.turnTo(this.pages.find(at))
    return at + this.shift
  }

  byte(at: number): number {
    const index = this.seek(at)
    return this.bytes[index]!
  }

  kind(at: number): Kind {
    const c = this.byte(at)
    if (c === OPEN_OBJECT) return 'object'
    if (c === OPEN_ARRAY) return 'array'
    if (c === QUOTE) return 'string'
    return c <= 0x39 ? 'number' : c === 0x6e ? 'null' : 'boolean'
  }

  /** The name in JSON.TYPE's reply. */
  typeName(at: number): string {
    const kind = this.kind(at)
    return kind === 'number' && isInteger(this.number(at)) ? 'integer' : kind
  }

  /** The position after a value, or after a member. */
  end(at: number): number {
    return at === 0 ? this.length : this.pass(at, 1)
  }

  /** The first element of an array, or the first member's name; -1 if there is none. */
  first(container: number): number {
    return this.byte(container + 1) === this.byte(container) + 2 ? -1 : container + 1
  }

  /** The element or member after the one that ends here; -1 if there is none. */
  after(end: number): number {
    return this.byte(end) === COMMA ? end + 1 : -1
  }

  /** The value of the member whose name is here. */
  valueOf(name: number): number {
    const index = this.seek(name)
    return name + closingQuote(this.bytes, index) - index + 2
  }

  /** The positions of all elements, or of all members' names. */
  children(container: number): number[] {
    const found: number[] = []
    for (let at = this.first(container); at >= 0; at = this.after(this.end(at))) found.push(at)
    return found
  }

  /** The number of elements or members. */
  size(container: number): number {
    if (this.first(container) < 0) return 0
    this.pass(container + 1, Infinity)
    return this.passed + 1
  }

  /** -1 beyond the last. */
  element(array: number, index: number): number {
    const first = this.first(array)
    return index === 0 || first < 0 ? first : this.after(this.pass(first, index))
  }

  /** The position of a name, which is given with its quotes; -1 if the object lacks it. */
  member(object: number, name: Uint8Array): number {
    for (let at = this.first(object); at >= 0; at = this.after(this.pass(at, 1))) {
      const index = this.seek(at)
      if (at + name.length <= this.to && sameBytes(this.bytes, index, name, 0, name.length)) return at
    }
    return -1
  }

  /** Passes the bytes between two positions to `take`, in pieces. */
  read(from: number, to: number, take: (bytes: Uint8Array, off: number, len: number) => void): void {
    for (let at = from; at < to;) {
      const index = this.seek(at)
      const len = Math.min(to, this.to) - at
      take(this.bytes, index, len)
      at += len
    }
  }

  /** In place where they are in one page. */
  slice(from: number, to: number): Uint8Array {
    const index = this.seek(from)
    if (to <= this.to) return this.bytes.subarray(index, index + to - from)
    const copy = Buffer.allocUnsafe(to - from)
    let at = 0
    this.read(from, to, (bytes, off, len) => {
      copyBytes(bytes, off, copy, at, len)
      at += len
    })
    return copy
  }

  /** The text of a value, as Latin-1. */
  source(at: number): string {
    return latin1(this.slice(at, this.end(at)))
  }

  number(at: number): JsonNumber {
    return readNumber(this.source(at))
  }

  /** The name of a member as it is stored, with its quotes. */
  name(at: number): Uint8Array {
    return this.slice(at, this.valueOf(at) - 1)
  }

  /** A string or a name without quotes and escapes: its UTF-8, as Latin-1. */
  string(at: number): string {
    const text = latin1(this.name(at))
    this.spend(text.length)
    // Only characters below 128 are escaped.
    return text.includes('\\') ? JSON.parse(text) : text.slice(1, -1)
  }

  /** Goes on to the `count`-th comma at this depth, or else to the bracket that ends the depth. */
  private pass(from: number, count: number): number {
    let depth = 0
    let passed = 0
    for (let i = this.seek(from); ; i = this.from + this.shift) {
      const { bytes, shift, pages } = this
      const end = this.to + shift
      const began = i
      for (; i < end; i++) {
        const c = bytes[i]!
        if (c === QUOTE) i = closingQuote(bytes, i)
        else if (c === COMMA) {
          if (depth === 0 && ++passed === count) break
        } else if (c === OPEN_ARRAY || c === OPEN_OBJECT) depth++
        else if ((c === CLOSE_ARRAY || c === CLOSE_OBJECT) && --depth < 0) break
      }
      this.spend(i - began + STEP_WORK)
      this.passed = passed
      if (i < end || this.to === this.length) return i - shift
      let page = this.page + 1
      for (const last = pages!.count - 1; page < last; page++) {
        const lowest = depth + pages!.note(page, LOWEST_DEPTH)
        const commas = lowest === 0 ? pages!.note(page, COMMAS) : 0
        if (lowest < 0 || passed + commas >= count) break
        passed += commas
        depth += pages!.note(page, LAST_DEPTH)
      }
      this.spend(page - this.page)
      this.turnTo(page)
    }
  }

  private turnTo(page: number): void {
    const pages = this.pages!
    const at = pages.blocks.read(pages.block(page))
    this.page = page
    this.bytes = pages.blocks.bytes
    this.from = pages.start(page)
    this.to = this.from + pages.size(page)
    this.shift = at - this.from
  }
}
