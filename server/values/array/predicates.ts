/** The conditions that ARGREP tests on the text of an element. */
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Expression } from '../load-re2.ts'
import type { Slice } from '../slice.ts'

export interface Predicate {
  /** The most work for each byte of the text, in steps of a regular expression. */
  readonly weight: number
  test(text: Slice): boolean
}

/** So many comparisons of bytes take about as long as a step. */
const BYTES_PER_STEP = 8
const AS_IT_IS = Uint8Array.from({ length: 256 }, (_, byte) => byte)
const LOWER_CASE = AS_IT_IS.map(byte => (byte >= 0x41 && byte <= 0x5a ? byte + 0x20 : byte))

/** The text contains the bytes, or consists of them if `isWhole`. */
export class Contains implements Predicate {
  readonly weight: number
  private readonly fold: Uint8Array
  private readonly needle: Uint8Array
  private readonly isWhole: boolean

  /** Takes `needle` over. */
  constructor(needle: Uint8Array, ignoresCase: boolean, isWhole: boolean) {
    this.weight = (isWhole ? 1 : needle.length) / BYTES_PER_STEP
    this.fold = ignoresCase ? LOWER_CASE : AS_IT_IS
    this.needle = needle
    this.isWhole = isWhole
    if (ignoresCase) for (let i = 0; i < needle.length; i++) needle[i] = LOWER_CASE[needle[i]!]!
  }

  test({ bytes, off, len }: Slice): boolean {
    const { needle, fold } = this
    const { length } = needle
    if (this.isWhole && len !== length) return false
    if (length === 0) return true
    const first = needle[0]!
    for (let at = off, last = off + len - length; at <= last; at++) {
      if (fold[bytes[at]!] !== first) continue
      let same = 1
      while (same < length && fold[bytes[at + same]!] === needle[same]) same++
      if (same === length) return true
    }
    return false
  }
}

export class MatchesGlob implements Predicate {
  readonly weight: number
  private readonly pattern: Uint8Array
  private readonly ignoresCase: boolean

  constructor(pattern: Uint8Array, ignoresCase: boolean) {
    this.weight = pattern.length / BYTES_PER_STEP
    this.pattern = pattern
    this.ignoresCase = ignoresCase
  }

  test({ bytes, off, len }: Slice): boolean {
    return matchGlob(this.pattern, 0, this.pattern.length, bytes, off, len, this.ignoresCase)
  }
}

export class MatchesExpression implements Predicate {
  readonly weight: number
  private readonly expression: Expression

  constructor(expression: Expression) {
    this.weight = expression.programSize()
    this.expression = expression
  }

  test({ bytes, off, len }: Slice): boolean {
    return this.expression.test(latin1(bytes, off, len))
  }
}
