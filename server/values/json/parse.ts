/**
 * Checks a JSON text and writes it in the form in which documents are stored and returned: no white space,
 * only the necessary escapes, the shortest numbers, each name once. So equal strings have equal bytes, and
 * reading a document is a copy. `JSON.parse` would lose the order of members, 64-bit integers and `1.0`.
 */
import { isUtf8 } from 'node:buffer'
import { latin1, writeLatin1 } from '../../../shared/bytes/text.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from './characters.ts'
import { JsonError, tooDeep } from './limits.ts'
import { Members } from './members.ts'
import { hasTwice, type Nesting } from './nesting.ts'
import { fitsInteger, formatDouble, formatRounded, type Precision } from './numbers.ts'
import { JsonText } from './text.ts'

const [MINUS, PLUS, POINT, ZERO, NINE] = [0x2d, 0x2b, 0x2e, 0x30, 0x39]
/** A decimal number with up to this many digits is the shortest text of its double. */
const EXACT_DIGITS = 15
/** Among so many hashes two are mostly equal anyway, so no more are kept. */
const HASHED_MAX = 65_536
const KEPT_BYTES = 256 * 1024
const NOTHING: Uint8Array = viewedBuffer(0)

/** A checked value. `depth` counts its objects and arrays inside each other. */
export interface JsonValue {
  readonly bytes: Uint8Array
  readonly depth: number
}

export class JsonParser {
  /** The last result is `out[0, length)`, with this depth. */
  out: Uint8Array = NOTHING
  length = 0
  depth = 0
  private input: Uint8Array = NOTHING
  private start = 0
  private at = 0
  private end = 0
  private depthMax = 0
  private precision: Precision | null = null
  /** All bytes of the strings, combined by OR. */
  private seen = 0
  /** The hashes of the names of the objects that have not ended. */
  private readonly names: number[] = []

  /**
   * @param precision to which arrays of floats are rounded
   * @throws JsonError
   */
  parse(
    bytes: Uint8Array,
    off: number,
    len: number,
    depthMax: number,
    precision: Precision | null = null,
  ): void {
    this.begin(bytes, off, len, depthMax, precision)
    this.value(0)
    if (this.next() >= 0) this.fail('trailing characters')
    this.finish()
  }

  /**
   * Parses the next part of a text. Each part but the last ends after a comma. Repeated names stay, and
   * `nesting` tells of them.
   * @throws JsonError
   */
  parsePart(bytes: Uint8Array, nesting: Nesting, isLast: boolean, depthMax: number): void {
    this.begin(bytes, 0, bytes.length, depthMax, null)
    while (isLast || this.at < this.end) {
      if (nesting.isInObject) this.nameOf(nesting)
      const c = this.next()
      if (c === OPEN_OBJECT || c === OPEN_ARRAY) {
        if (nesting.depth >= depthMax) throw tooDeep()
        nesting.enter(c === OPEN_OBJECT ? CLOSE_OBJECT : CLOSE_ARRAY)
        this.copy(c)
        if (this.next() !== nesting.closer) continue
      } else this.value(0)
      for (; nesting.depth > 0 && this.next() === nesting.closer; nesting.leave()) this.copy(nesting.closer)
      if (nesting.depth === 0) break
      if (this.next() !== COMMA) this.fail(`expected \`,\` or \`${String.fromCharCode(nesting.closer)}\``)
      this.copy(COMMA)
    }
    if (this.next() >= 0) this.fail('trailing characters')
    this.finish()
  }

  private nameOf(nesting: Nesting): void {
    if (this.next() !== QUOTE) this.fail('key must be a string')
    const start = this.length
    this.string()
    nesting.name(this.out, start, this.length)
    if (this.next() !== COLON) this.fail('expected `:`')
    this.copy(COLON)
  }

  private begin(
    bytes: Uint8Array,
    off: number,
    len: number,
    depthMax: number,
    precision: Precision | null,
  ): void {
    if (this.out.length < len || this.out.length > KEPT_BYTES) this.out = viewedBuffer(Math.max(len, 4096))
    this.input = bytes
    this.at = this.start = off
    this.end = off + len
    this.length = this.depth = this.seen = this.names.length = 0
    this.depthMax = depthMax
    this.precision = precision
  }

  private finish(): void {
    if (this.seen >= 0x80 && !isUtf8(this.out.subarray(0, this.length)))
      throw new JsonError("ERR Couldn't parse as UTF-8 string")
    this.input = NOTHING
  }

  /** The last result, for keeping. */
  take(): JsonValue {
    const bytes = this.out.subarray(0, this.length)
    const isKept = this.out.length <= KEPT_BYTES
    this.release()
    return { bytes: isKept ? Buffer.from(bytes) : bytes, depth: this.depth }
  }

  /** The last result is not needed any more. */
  release(): void {
    if (this.out.length > KEPT_BYTES) this.out = NOTHING
  }

  /** The next byte that is no white space, without taking it; -1 at the end. */
  private next(): number {
    for (const { input, end } = this; this.at < end; this.at++) {
      const c = input[this.at]!
      if (c > 0x20 || (c !== 0x20 && c !== 0x0a && c !== 0x0d && c !== 0x09)) return c
    }
    return -1
  }

  private copy(c: number): void {
    this.out[this.length++] = c
    this.at++
  }

  private value(depth: number): void {
    const c = this.next()
    if (c === QUOTE) this.string()
    else if (c === MINUS || (c >= ZERO && c <= NINE)) this.number()
    else if (c === OPEN_OBJECT || c === OPEN_ARRAY) {
      if (depth >= this.depthMax) throw tooDeep()
      if (depth >= this.depth) this.depth = depth + 1
      if (c === OPEN_OBJECT) this.object(depth + 1)
      else this.array(depth + 1)
    } else this.word(c === 0x74 ? 'true' : c === 0x66 ? 'false' : 'null')
  }

  private word(word: string): void {
    for (let n = 0; n < word.length; n++) {
      if (this.at === this.end || this.input[this.at] !== word.charCodeAt(n)) this.fail('expected value')
      this.copy(word.charCodeAt(n))
    }
  }

  private array(depth: number): void {
    const start = this.length
    this.copy(OPEN_ARRAY)
    if (this.next() !== CLOSE_ARRAY) {
      for (this.value(depth); this.next() === COMMA; this.value(depth)) this.copy(COMMA)
      if (this.next() !== CLOSE_ARRAY) this.fail('expected `,` or `]`')
    }
    this.copy(CLOSE_ARRAY)
    if (this.precision !== null) this.round(start, this.precision)
  }

  private round(start: number, precision: Precision): void {
    if (this.out[start + 1]! > NINE) return
    const text = latin1(this.out, start + 1, this.length - start - 2)
    if (/[^-\d.e,]/.test(text) || !/[.e]/.test(text)) return
    this.length = start
    this.write(`[${text.split(',').map(each => formatRounded(Number(each), precision))}]`)
  }

  private object(depth: number): void {
    const { names } = this
    const start = this.length
    const first = names.length
    this.copy(OPEN_OBJECT)
    if (this.next() !== CLOSE_OBJECT) {
      for (this.member(depth, first); this.next() === COMMA; this.member(depth, first)) this.copy(COMMA)
      if (this.next() !== CLOSE_OBJECT) this.fail('expected `,` or `}`')
    }
    this.copy(CLOSE_OBJECT)
    if (names.length - first === HASHED_MAX || hasTwice(names, first)) this.dropRepeatedNames(start)
    while (names.length > first) names.pop()
  }

  /** `first` is where the hashes of its object begin in `names`. */
  private member(depth: number, first: number): void {
    if (this.next() !== QUOTE) this.fail('key must be a string')
    const start = this.length
    this.string()
    let hash = 0
    for (let { out, length } = this, i = start + 1; i < length; i++)
      hash = Math.imul(hash ^ out[i]!, 0x01000193)
    if (this.names.length - first < HASHED_MAX) this.names.push(hash >> 1)
    if (this.next() !== COLON) this.fail('expected `:`')
    this.copy(COLON)
    this.value(depth)
  }

  /** A name keeps its first place and its last value. */
  private dropRepeatedNames(start: number): void {
    const text = JsonText.of(Buffer.from(this.out.subarray(start, this.length)))
    const members = new Members(text, 0)
    this.length = start + 1
    for (let first = text.first(0); first >= 0; first = text.after(text.end(first))) {
      const at = members.take(text.name(first))
      if (at < 0) continue
      const member = text.slice(at, text.end(at))
      this.out.set(member, this.length)
      this.length += member.length
      this.out[this.length++] = COMMA
    }
    this.out[this.length - 1] = CLOSE_OBJECT
  }

  private string(): void {
    this.copy(QUOTE)
    for (;;) {
      const { input, out, end } = this
      let { at, length, seen } = this
      let c = -1
      for (; at < end; at++) {
        c = input[at]!
        if (c === QUOTE || c === BACKSLASH || c < 0x20) break
        out[length++] = c
        seen |= c
      }
      this.at = at
      this.length = length
      this.seen = seen
      if (at < end && c === QUOTE) break
      if (at === end || c < 0x20) this.fail('control character in a string')
      this.escape()
    }
    this.copy(QUOTE)
  }

  private escape(): void {
    const c = this.at + 1 < this.end ? String.fromCharCode(this.input[this.at + 1]!) : ' '
    if ('"\\bfnrt/'.includes(c)) {
      if (c === '/') this.at++
      else this.copy(BACKSLASH)
      this.copy(c.charCodeAt(0))
      return
    }
    let character = this.codeUnit()
    if (character >= '\ud800' && character < '\udc00') character += this.codeUnit()
    if (!character.isWellFormed()) this.fail('lone surrogate in hex escape')
    this.write(latin1(Buffer.from(JSON.stringify(character).slice(1, -1))))
  }

  private codeUnit(): string {
    const text = latin1(this.input, this.at, Math.min(6, this.end - this.at))
    if (!/^\\u[\da-fA-F]{4}$/.test(text)) this.fail('invalid escape')
    this.at += 6
    return String.fromCharCode(Number.parseInt(text.slice(2), 16))
  }

  private number(): void {
    const { input, out } = this
    const start = this.at
    if (input[start] === MINUS) this.at++
    const isSmall = input[this.at] === ZERO
    const whole = this.digits()
    if (isSmall && whole > 1) this.failInNumber('invalid number')
    const fraction = this.takes(POINT) ? this.digits() : 0
    const hasExponent = this.takes(0x65) || this.takes(0x45)
    if (hasExponent) {
      if (!this.takes(MINUS)) this.takes(PLUS)
      this.digits()
    }
    const { at } = this
    const isShortest =
      !hasExponent &&
      whole + fraction <= EXACT_DIGITS &&
      (fraction === 0 ? !isSmall || at === start + 1 : fraction === 1 || input[at - 1] !== ZERO) &&
      !(isSmall && fraction > 5 && input[at - fraction] === ZERO)
    if (isShortest) {
      for (let i = start; i < at; i++) out[this.length++] = input[i]!
      return
    }
    const text = latin1(input, start, at - start)
    const isInteger = !hasExponent && fraction === 0 && !isSmall && whole <= 20 && fitsInteger(BigInt(text))
    if (!Number.isFinite(Number(text))) this.failInNumber('number out of range')
    this.write(isInteger ? text : formatDouble(Number(text)))
  }

  private takes(c: number): boolean {
    if (this.at === this.end || this.input[this.at] !== c) return false
    this.at++
    return true
  }

  /** Takes at least one; returns their number. */
  private digits(): number {
    const { input, end, at: start } = this
    let at = start
    while (at < end && input[at]! >= ZERO && input[at]! <= NINE) at++
    if (at === start) this.fail('invalid number')
    this.at = at
    return at - start
  }

  /** For a text that may be longer than its input. There is always room to copy the rest of the input. */
  private write(text: string): void {
    const needed = this.length + text.length + this.end - this.at
    if (needed > this.out.length) {
      const wider = viewedBuffer(needed + (needed >>> 1))
      wider.set(this.out.subarray(0, this.length))
      this.out = wider
    }
    this.length = writeLatin1(this.out, this.length, text)
  }

  /** A number that has been read is at fault, even if the input ends with it. */
  private failInNumber(what: string): never {
    if (this.at === this.end) this.at--
    this.fail(what)
  }

  private fail(what: string): never {
    const { input, start, at, end } = this
    let [line, lineStart] = [1, start]
    for (let i = start; i < at; i++) if (input[i] === 0x0a) [line, lineStart] = [line + 1, i + 1]
    this.input = NOTHING
    this.release()
    const place = `line ${line} column ${Math.min(at + 1, end) - lineStart}`
    throw new JsonError(`ERR ${at < end ? what : 'EOF while parsing a value'} at ${place}`)
  }
}
