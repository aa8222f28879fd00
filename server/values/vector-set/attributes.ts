/**
 * Reads one member of an element's attributes for a filter. Attributes are stored as they were sent, and may
 * be anything. So this is no parser of documents: it passes over the members before the wanted one, and never
 * looks at those behind it.
 */
import { parseDouble } from '../../../shared/bytes/double.ts'
import { equalBytes, latin1 } from '../../../shared/bytes/text.ts'

/** Strings are bytes, and booleans are 1 and 0. */
export type Value = number | string | null | readonly Value[]

const [SPACE, QUOTE, COMMA, COLON, BACKSLASH] = [0x20, 0x22, 0x2c, 0x3a, 0x5c]
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [0x5b, 0x5d, 0x7b, 0x7d]
const END = -1
const NINE = 0x39
/** A pair of surrogates is one character. */
const ESCAPES = /\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}|\\./gis
const CONTROLS: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' }

export const LITERALS: ReadonlyMap<string, Value> = new Map([
  ['true', 1],
  ['false', 0],
  ['null', null],
])

/** The text of a string without its escapes, in UTF-8. */
export function unescaped(text: string): string {
  return text.replace(ESCAPES, found => {
    if (found.length === 2) return CONTROLS[found[1]!] ?? found[1]!
    const units = found.split(/\\u/i).slice(1)
    return latin1(Buffer.from(String.fromCharCode(...units.map(hex => Number.parseInt(hex, 16)))))
  })
}

export class AttributeReader {
  private bytes: Uint8Array = new Uint8Array(0)
  private at = 0
  private end = 0
  private hasEscapes = false

  /** Undefined if `bytes[from, to)` has no such member, or its value is damaged or has an object. */
  member(bytes: Uint8Array, from: number, to: number, name: Uint8Array): Value | undefined {
    this.bytes = bytes
    this.at = from
    this.end = to
    if (!this.take(OPEN_OBJECT)) return undefined
    do {
      if (!this.take(QUOTE)) return undefined
      const start = this.at
      const length = this.skipString() - start
      if (!this.take(COLON)) return undefined
      if (equalBytes(bytes, start, length, name, 0, name.length))
        return this.take(OPEN_ARRAY) ? this.array() : this.scalar()
      this.skipValue()
    } while (this.take(COMMA))
    return undefined
  }

  private array(): Value | undefined {
    const items: Value[] = []
    if (this.take(CLOSE_ARRAY)) return items
    do {
      const item = this.peek() === OPEN_ARRAY ? this.innerArray() : this.scalar()
      if (item === undefined) return undefined
      items.push(item)
    } while (this.take(COMMA))
    return this.take(CLOSE_ARRAY) ? items : undefined
  }

  /** No operator looks into it. */
  private innerArray(): Value {
    this.skipValue()
    return []
  }

  private scalar(): Value | undefined {
    const isString = this.take(QUOTE)
    const { bytes, at } = this
    const end = isString ? this.skipString() : this.skipWord()
    if (end <= at) return end === at && isString ? '' : undefined
    if (isString)
      return this.hasEscapes ? unescaped(latin1(bytes, at, end - at)) : latin1(bytes, at, end - at)
    if (bytes[at]! > NINE) return LITERALS.get(latin1(bytes, at, end - at))
    const number = parseDouble(bytes, at, end - at)
    return Number.isNaN(number) ? undefined : number
  }

  private skipValue(): void {
    let depth = 0
    do {
      const byte = this.peek()
      if (byte === END) return
      if (depth === 0 && byte !== QUOTE && byte !== OPEN_ARRAY && byte !== OPEN_OBJECT) {
        this.skipWord()
        return
      }
      this.at++
      if (byte === QUOTE) this.skipString()
      else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) depth++
      else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) depth--
    } while (depth > 0)
  }

  /** Goes from inside a string to behind it. Returns the position of its last quote, or END. */
  private skipString(): number {
    const { bytes, end } = this
    this.hasEscapes = false
    for (let { at } = this; at < end; at++) {
      if (bytes[at] === QUOTE) {
        this.at = at + 1
        return at
      }
      if (bytes[at] !== BACKSLASH) continue
      this.hasEscapes = true
      at++
    }
    this.at = end
    return END
  }

  private skipWord(): number {
    for (; this.at < this.end; this.at++) {
      const byte = this.bytes[this.at]!
      if (byte <= SPACE || byte === COMMA || byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) break
    }
    return this.at
  }

  /** The next byte after white space, or END. */
  private peek(): number {
    while (this.at < this.end && this.bytes[this.at]! <= SPACE) this.at++
    return this.at < this.end ? this.bytes[this.at]! : END
  }

  private take(byte: number): boolean {
    if (this.peek() !== byte) return false
    this.at++
    return true
  }
}
