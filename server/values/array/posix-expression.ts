/**
 * Translates the regular expressions of ARGREP into RE2's syntax. They are POSIX extended expressions over
 * bytes, with the escapes that Redis's library, TRE, adds; the texts of errors are Redis's. Every byte or
 * class becomes an explicit class of RE2, because RE2 would ignore case beyond ASCII too.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { ExpressionError, type Translation } from './expressions.ts'

const REPEAT_MAX = 255
const DEPTH_MAX = 100

/** The first and last character of each range. */
const NAMED_CLASSES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    alnum: '09AZaz',
    alpha: 'AZaz',
    blank: '\t\t  ',
    cntrl: '\0\x1f\x7f\x7f',
    digit: '09',
    graph: '!~',
    lower: 'az',
    print: ' ~',
    punct: '!/:@[`{~',
    space: '\t\r  ',
    upper: 'AZ',
    xdigit: '09AFaf',
  }),
)
const CLASS_ESCAPES: Readonly<Record<string, string>> = { d: '09', s: '\t\r  ', w: '09AZ__az' }
const BYTE_ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  e: '\x1b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
}
/** RE2 cannot tell the beginning of a word from its end. */
const BOUNDARIES: Readonly<Record<string, string>> = { b: '\\b', B: '\\B', '<': '\\b', '>': '\\b' }

/** `pattern` is Latin-1. @throws ExpressionError */
export function translate(pattern: string, ignoresCase: boolean): Translation {
  if (pattern === '') throw new ExpressionError('ERR regular expression is empty')
  return new Translator(pattern, ignoresCase).alternatives()
}

function invalid(why: string): never {
  throw new ExpressionError(`ERR invalid regular expression: ${why}`)
}

function single(source: string): Translation {
  return { source, size: 1 }
}

function joined(parts: readonly Translation[], separator: string): Translation {
  return {
    source: parts.map(part => part.source).join(separator),
    size: parts.reduce((sum, part) => sum + part.size, separator.length * parts.length),
  }
}

function hex(code: number): string {
  return `\\x{${code.toString(16)}}`
}

class Translator {
  private rest: string
  private ignoresCase: boolean
  private depth = 0
  private groups = 0

  constructor(pattern: string, ignoresCase: boolean) {
    this.rest = pattern
    this.ignoresCase = ignoresCase
  }

  alternatives(): Translation {
    const branches: Translation[] = []
    do {
      const pieces: Translation[] = []
      while (this.rest !== '' && this.rest[0] !== '|' && (this.rest[0] !== ')' || this.depth === 0))
        pieces.push(this.repeated(this.atom()))
      branches.push(joined(pieces, ''))
    } while (this.take(/^\|/))
    return joined(branches, '|')
  }

  /** Removes what the expression matches from the beginning of the rest. */
  private take(expression: RegExp): RegExpExecArray | null {
    const found = expression.exec(this.rest)
    if (found !== null) this.rest = this.rest.slice(found[0].length)
    return found
  }

  private character(): string {
    return this.take(/^./s)![0]
  }

  private repeated(atom: Translation): Translation {
    let { source, size } = atom
    for (let found = this.take(/^[*+?{]/); found !== null; found = this.take(/^[*+?{]/)) {
      const [operator, copies] = found[0] === '{' ? this.bounds() : [found[0], 1]
      if (this.take(/^\?/) === null && /^[*+]/.test(this.rest)) invalid('Invalid use of repetition operators')
      source = `(?:${source})${operator}`
      size = (size + 1) * copies
    }
    return { source, size }
  }

  private bounds(): [operator: string, copies: number] {
    const [, least = '', comma, most = ''] = this.take(/^(\d*)(,?)(\d*)/)!
    if (/^[-+#~<]/.test(this.rest)) invalid('approximate matching is not supported')
    if (this.rest === '') invalid("Missing '}'")
    const isReversed = most !== '' && Number(most) < Number(least)
    if (this.take(/^\}/) === null || least + comma === '' || isReversed) invalid('Invalid contents of {}')
    const copies = Math.max(Number(least), Number(most), 1)
    if (copies > REPEAT_MAX) invalid(`Maximum repetition in {} larger than ${REPEAT_MAX}`)
    return [`{${Number(least)}${comma}${most === '' ? '' : Number(most)}}`, copies]
  }

  private atom(): Translation {
    // An operator without an operand repeats the empty text.
    if (/^[*+?{]/.test(this.rest)) return single('')
    const character = this.character()
    if (character === '(') return this.group()
    if (character === '[') return this.bracket()
    if (character === '\\') return this.escaped()
    return '.^$'.includes(character) ? single(character) : this.literal(character)
  }

  private group(): Translation {
    if (this.take(/^\?#[^)]*\)/)) return single('')
    if (++this.depth > DEPTH_MAX) invalid(`more than ${DEPTH_MAX} levels of parentheses`)
    const outer = this.ignoresCase
    const flags = this.take(/^\?(-?i)?([:)])/)
    if (flags === null && this.rest[0] === '?') invalid('Invalid regexp')
    if (flags === null) this.groups++
    else if (flags[1] !== undefined) this.ignoresCase = flags[1] === 'i'
    // `(?i)` applies to the rest of the enclosing group, and has no parenthesis to close.
    const isOpen = flags?.[2] !== ')'
    const { source, size } = this.alternatives()
    if (isOpen && this.take(/^\)/) === null) invalid("Missing ')'")
    this.ignoresCase = outer
    this.depth--
    return { source: `(?:${source})`, size: size + 1 }
  }

  private escaped(): Translation {
    if (this.rest === '') invalid('Trailing backslash')
    const character = this.character()
    if (character === 'x') return this.hexadecimal()
    if (character === 'Q') {
      const quoted = this.take(/^(.*?)(?:\\E|$)/s)![1]!
      return joined(
        [...quoted].map(each => this.literal(each)),
        '',
      )
    }
    if (/\d/.test(character)) {
      if (Number(character) > this.groups) invalid('Invalid back reference')
      throw new ExpressionError('ERR regular expression backreferences are not supported')
    }
    const lower = lowerCase(character)
    if (lower in CLASS_ESCAPES) return this.byteClass(CLASS_ESCAPES[lower]!, lower !== character)
    if (character in BOUNDARIES) return single(BOUNDARIES[character]!)
    return this.literal(BYTE_ESCAPES[character] ?? character)
  }

  private hexadecimal(): Translation {
    const digits = this.take(this.rest[0] === '{' ? /^\{([\da-f]*)\}/i : /^([\da-f]{0,2})/i)
    if (digits === null) invalid("Missing '}'")
    // No byte has a code above 255.
    return this.literal(String.fromCharCode(Math.min(Number.parseInt(`0${digits[1]}`, 16), 256)))
  }

  private bracket(): Translation {
    const isNegated = this.take(/^\^/) !== null
    let ranges = ''
    do {
      if (this.rest === '') invalid("Missing ']'")
      ranges += this.bracketItem(ranges === '')
    } while (this.take(/^\]/) === null)
    return this.byteClass(ranges, isNegated)
  }

  private bracketItem(isFirst: boolean): string {
    const range = this.take(/^(.)-([^\]])/s)
    if (range !== null)
      return range[1]! <= range[2]! ? range[1]! + range[2]! : invalid('Invalid character range')
    if (/^\[[.=]/.test(this.rest)) invalid('Unknown collating element')
    if (this.take(/^\[:/))
      return NAMED_CLASSES.get(this.take(/^([^:]*):\]/)?.[1] ?? '') ?? invalid('Unknown character class name')
    if (!isFirst && /^-[^\]]/.test(this.rest)) invalid('Invalid character range')
    return this.character().repeat(2)
  }

  private literal(character: string): Translation {
    return this.byteClass(character + character, false)
  }

  private byteClass(ranges: string, isNegated: boolean): Translation {
    let members = ''
    const add = (first: number, last: number, shift: number): void => {
      if (first <= last) members += `${hex(first + shift)}-${hex(last + shift)}`
    }
    for (let i = 0; i < ranges.length; i += 2) {
      const [first, last] = [ranges.charCodeAt(i), ranges.charCodeAt(i + 1)]
      add(first, last, 0)
      if (!this.ignoresCase) continue
      add(Math.max(first, 0x41), Math.min(last, 0x5a), 0x20)
      add(Math.max(first, 0x61), Math.min(last, 0x7a), -0x20)
    }
    return single(`[${isNegated ? '^' : ''}${members}]`)
  }
}
