/**
 * Compiles a pattern (section 5.4.1 of the reference manual) to a list of items. Lua notices a mistake in a
 * pattern only when matching gets that far, so a mistake is an item too.
 */
import { spend } from '../../runtime/machine.ts'
import { allocate } from '../../runtime/memory.ts'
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
const MISTAKE = 10
export const DONE = 11

export interface Item {
  readonly kind: number
  /** 1 for each byte that belongs to it. */
  readonly set: Uint8Array
  /** MARK: twice the number of the capture, plus 1 for its end. REPEATED: the number of the capture. */
  readonly index: number
  /** BALANCED: the two delimiters. MISTAKE: the message. */
  readonly text: string
}

export interface Pattern {
  readonly items: readonly Item[]
  readonly anchored: boolean
  /** The first item that is no mark; null if the pattern refers to a capture. */
  readonly leading: Item | null
  readonly captures: readonly ('text' | 'position' | 'unfinished')[]
}

const CAPTURES_MAX = 32
const CACHED_MAX = 256
const CACHED_LENGTH = 256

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

/** The set that stands between brackets. */
function bracketed(text: string): Uint8Array {
  allocate(512)
  const set = new Uint8Array(256)
  const isNegated = text[0] === '^'
  for (let i = Number(isNegated); i < text.length; i++) {
    if (text[i] === '%') {
      const members = escaped(text[++i] ?? ']')
      for (let code = 0; code < 256; code++) set[code]! |= members[code]!
    } else if (text[i + 1] === '-' && i + 2 < text.length) {
      set.fill(1, text.charCodeAt(i), text.charCodeAt(i + 2) + 1)
      i += 2
    } else set[text.charCodeAt(i)] = 1
  }
  return isNegated ? set.map(member => member ^ 1) : set
}

function item(kind: number, set: Uint8Array = ANY, index = 0, text = ''): Item {
  return { kind, set, index, text }
}

function mistake(message: string): Item {
  return item(MISTAKE, ANY, 0, message)
}

class Reader {
  readonly captures: Pattern['captures'][number][] = []
  private readonly text: string
  private at: number

  constructor(text: string, from: number) {
    this.text = text
    this.at = from
  }

  next(): Item {
    const { text, at } = this
    const c = text[at]
    if (c === undefined) return item(DONE)
    if (c === '(' || c === ')') return this.mark(c)
    if (c === '$' && at === text.length - 1) {
      this.at++
      return item(AT_END)
    }
    if (c === '%' && /[bf\d]/.test(text.charAt(at + 1))) return this.special(text[at + 1]!)
    const set = this.set()
    if (typeof set === 'string') return mistake(set)
    const kind = ONE + 1 + '?*+-'.indexOf(text[this.at] ?? ' ')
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
    this.at += 2
    if (letter === 'b') {
      this.at += 2
      if (this.at > text.length) return mistake('unbalanced pattern')
      return item(BALANCED, ANY, 0, text.slice(this.at - 2, this.at))
    }
    if (letter === 'f') {
      const set = text[this.at] === '[' ? this.set() : "missing '[' after '%f' in pattern"
      return typeof set === 'string' ? mistake(set) : item(FRONTIER, set)
    }
    const index = Number(letter) - 1
    const capture = this.captures[index] ?? 'unfinished'
    if (capture === 'unfinished') return mistake('invalid capture index')
    return capture === 'text' ? item(REPEATED, ANY, index) : item(ONE, new Uint8Array(256))
  }

  /** Reads a byte, a class or a set; or returns what is wrong with it. */
  private set(): Uint8Array | string {
    const { text } = this
    const c = text[this.at++]!
    if (c === '%')
      return this.at < text.length ? escaped(text[this.at++]!) : "malformed pattern (ends with '%')"
    if (c !== '[') return c === '.' ? ANY : single(c)
    const from = this.at
    if (text[this.at] === '^') this.at++
    do {
      if (this.at >= text.length) return "malformed pattern (missing ']')"
      this.at += text[this.at] === '%' ? 2 : 1
    } while (text[this.at] !== ']')
    return bracketed(text.slice(from, this.at++))
  }
}

function compile(text: string, anchored: boolean): Pattern {
  const reader = new Reader(beforeZero(text), Number(anchored))
  const items: Item[] = []
  do {
    allocate(80)
    spend(8)
  } while (items[items.push(reader.next()) - 1]!.kind < MISTAKE)
  const leading = items.some(({ kind }) => kind === REPEATED)
    ? null
    : items.find(({ kind }) => kind !== MARK)!
  return { items, anchored, leading, captures: reader.captures }
}

const cache = new Map<string, Pattern>()

/** For `gmatch`, a `^` at the beginning is an ordinary byte. */
export function patternOf(text: string, mayAnchor: boolean): Pattern {
  const anchored = text[0] === '^'
  if ((anchored && !mayAnchor) || text.length > CACHED_LENGTH) return compile(text, anchored && mayAnchor)
  let pattern = cache.get(text)
  if (pattern === undefined) {
    if (cache.size === CACHED_MAX) cache.clear()
    pattern = compile(text, anchored)
    // A part of a long string would keep all of it alive.
    cache.set([...text].join(''), pattern)
  }
  return pattern
}
