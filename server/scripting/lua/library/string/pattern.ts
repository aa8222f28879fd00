/**
 * Compiles a pattern (section 5.4.1 of the reference manual) to a list of items. Lua notices a mistake in a
 * pattern only when matching gets that far, so a mistake is an item too. A long pattern is compiled in
 * stretches, each when matching has come to it.
 */
import { spend } from '../../runtime/machine.ts'
import { allocate } from '../../runtime/memory.ts'
import { STRETCH } from '../../runtime/stretches.ts'
import { beforeZero } from '../../runtime/text-builder.ts'

/** The kinds of items. 0 to 4 match bytes of a set: one, or as the signs `?`, `*`, `+` and `-` say. */
export const ONE = 0
export const OPTIONAL = 1
export const SOME = 3
export const FEW = 4
/** The start and the end of a capture. */
export const MARK = 5
export const BALANCED = 6
export const FRONTIER = 7
export const REPEATED = 8
export const AT_END = 9
/** A run of ordinary bytes in a long pattern. */
export const LITERAL = 10
/** Stands for what has not been compiled yet. */
export const UNREAD = 11
const MISTAKE = 12
export const DONE = 13

export interface Item {
  readonly kind: number
  /** 1 for each byte that belongs to it. */
  readonly set: Uint8Array
  /** MARK: twice the number of the capture, plus 1 for its end. REPEATED: the number of the capture. */
  readonly index: number
  /** BALANCED: the two delimiters. LITERAL: the bytes. MISTAKE: the message. */
  readonly text: string
}

type Capture = 'text' | 'position' | 'unfinished'
/** Yields after each stretch of the text. */
type Reading<Returned> = Generator<undefined, Returned>

const CAPTURES_MAX = 32
const CACHED_MAX = 256
const CACHED_LENGTH = 256
const ITEM_BYTES = 80
const SET_BYTES = 512
/** Ordinary bytes, the last of which is not repeated. */
const RUN = /[^$*+?.()[%-]{32,4096}(?![*+?-])/y

function setOf(has: (c: string) => boolean): Uint8Array {
  return Uint8Array.from({ length: 256 }, (_, code) => Number(has(String.fromCharCode(code))))
}

const CLASSES = new Map<string, RegExp>([
  ['a', /[A-Za-z]/],
  ['c', /[^ -~\x80-\xff]/],
  ['d', /\d/],
  ['l', /[a-z]/],
  ['p', /[!-/:-@[-`{-~]/],
  ['s', /[ \t-\r]/],
  ['u', /[A-Z]/],
  ['w', /[A-Za-z\d]/],
  ['x', /[A-Fa-f\d]/],
  ['z', /\0/],
])
const NONE = new Uint8Array(256)
const ANY = new Uint8Array(256).fill(1)
/** The sets of single bytes, and of `%` with a byte; made when they are first needed. */
const singles: Uint8Array[] = []
const escapes: Uint8Array[] = []

function single(c: string): Uint8Array {
  return (singles[c.charCodeAt(0)] ??= setOf(each => each === c))
}

function escaped(c: string): Uint8Array {
  const code = c.charCodeAt(0)
  const members = CLASSES.get(String.fromCharCode(code | 32))
  if (members === undefined) return single(c)
  return (escapes[code] ??= setOf(each => members.test(each) === code >= 97))
}

function item(kind: number, set: Uint8Array = ANY, index = 0, text = ''): Item {
  return { kind, set, index, text }
}

function mistake(message: string): Item {
  return item(MISTAKE, ANY, 0, message)
}

const REST = item(UNREAD)

export class Pattern {
  readonly items: Item[] = [REST]
  readonly anchored: boolean
  /** The first item that is no mark; null if the pattern refers to a capture, or may still do so. */
  leading: Item | null = null
  readonly captures: Capture[] = []
  private readonly text: string
  private at: number
  /** What the present stretch has taken. */
  private steps = 0
  private bytes = 0
  private readonly reading: Reading<void>

  constructor(text: string, anchored: boolean) {
    this.text = beforeZero(text)
    this.anchored = anchored
    this.at = Number(anchored)
    this.reading = this.read()
    this.readOn()
  }

  /** Compiles the next stretch, whose items take the place of UNREAD. */
  readOn(): void {
    const { items } = this
    this.steps = 0
    this.bytes = 0
    items.pop()
    if (!this.reading.next().done) items.push(REST)
    else if (!items.some(({ kind }) => kind === REPEATED))
      this.leading = items.find(({ kind }) => kind !== MARK)!
    spend(this.steps)
    allocate(this.bytes)
  }

  /** Counts work; returns whether the stretch is at its end. */
  private took(steps: number): boolean {
    this.steps += steps
    return this.steps > STRETCH
  }

  private *read(): Reading<void> {
    const { text } = this
    for (;;) {
      const isFrontier = text.startsWith('%f[', this.at)
      if (isFrontier) this.at += 2
      const next = text[this.at] === '[' ? yield* this.bracketed(isFrontier) : this.next()
      this.items.push(next)
      this.bytes += ITEM_BYTES
      if (next.kind >= MISTAKE) return
      if (this.took(8)) yield
    }
  }

  /** Reads an item that has no brackets. */
  private next(): Item {
    const { text, at } = this
    const c = text[at]
    if (c === undefined) return item(DONE)
    if (c === '(' || c === ')') return this.mark(c)
    RUN.lastIndex = at
    if (text.length > CACHED_LENGTH && RUN.test(text)) {
      this.at = RUN.lastIndex
      this.took((this.at - at) >> 4)
      return item(LITERAL, ANY, 0, text.slice(at, this.at))
    }
    this.at++
    if (c === '$' && this.at === text.length) return item(AT_END)
    if (c !== '%') return this.repeated(c === '.' ? ANY : single(c))
    const letter = text[this.at++]
    if (letter === undefined) return mistake("malformed pattern (ends with '%')")
    return /[bf\d]/.test(letter) ? this.special(letter) : this.repeated(escaped(letter))
  }

  /** The item for a set, with the sign that may follow it. */
  private repeated(set: Uint8Array): Item {
    const kind = ONE + 1 + '?*+-'.indexOf(this.text[this.at] ?? ' ')
    if (kind !== ONE) this.at++
    return item(kind, set)
  }

  private mark(c: string): Item {
    const { captures } = this
    this.at++
    if (c === ')') {
      const open = captures.lastIndexOf('unfinished')
      if (open < 0) return mistake('invalid pattern capture')
      captures[open] = 'text'
      return item(MARK, ANY, 2 * open + 1)
    }
    if (captures.length === CAPTURES_MAX) return mistake('too many captures')
    const isPosition = this.text[this.at] === ')'
    if (isPosition) this.at++
    return item(MARK, ANY, 2 * (captures.push(isPosition ? 'position' : 'unfinished') - 1))
  }

  private special(letter: string): Item {
    const { text } = this
    if (letter === 'b') {
      this.at += 2
      if (this.at > text.length) return mistake('unbalanced pattern')
      return item(BALANCED, ANY, 0, text.slice(this.at - 2, this.at))
    }
    if (letter === 'f') return mistake("missing '[' after '%f' in pattern")
    const index = Number(letter) - 1
    const capture = this.captures[index] ?? 'unfinished'
    if (capture === 'unfinished') return mistake('invalid capture index')
    return capture === 'text' ? item(REPEATED, ANY, index) : item(ONE, NONE)
  }

  /** Reads a set between brackets. As in Lua, its end is found first, without regard to ranges. */
  private *bracketed(isFrontier: boolean): Reading<Item> {
    const { text } = this
    const isNegated = text[this.at + 1] === '^'
    const from = this.at + (isNegated ? 2 : 1)
    let end = from
    do {
      if (end >= text.length) return mistake("malformed pattern (missing ']')")
      end += text[end] === '%' ? 2 : 1
      if (this.took(1)) yield
    } while (text[end] !== ']')
    this.at = end + 1
    this.bytes += SET_BYTES
    const set = new Uint8Array(256)
    for (let i = from; i < end; i++) {
      if (text[i] === '%') {
        const members = escaped(text[++i]!)
        for (let code = 0; code < 256; code++) set[code]! |= members[code]!
      } else if (text[i + 1] === '-' && i + 2 < end) {
        set.fill(1, text.charCodeAt(i), text.charCodeAt(i + 2) + 1)
        i += 2
      } else set[text.charCodeAt(i)] = 1
      if (this.took(8)) yield
    }
    if (isNegated) for (let code = 0; code < 256; code++) set[code]! ^= 1
    return isFrontier ? item(FRONTIER, set) : this.repeated(set)
  }
}

const cache = new Map<string, Pattern>()

/** For `gmatch`, a `^` at the beginning is an ordinary byte. */
export function patternOf(text: string, mayAnchor: boolean): Pattern {
  const anchored = text[0] === '^'
  if ((anchored && !mayAnchor) || text.length > CACHED_LENGTH) return new Pattern(text, anchored && mayAnchor)
  let pattern = cache.get(text)
  if (pattern === undefined) {
    if (cache.size === CACHED_MAX) cache.clear()
    // A part of a long string would keep all of it alive.
    const own = [...text].join('')
    pattern = new Pattern(own, anchored)
    cache.set(own, pattern)
  }
  return pattern
}
