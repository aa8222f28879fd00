/**
 * The regular expressions of filters. RE2 needs time in proportion to text and expression, so it can be
 * charged.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Expression, LoadRe2 } from '../load-re2.ts'
import { JsonError, PATTERN_BYTES_MAX } from './limits.ts'

const KEPT = 16
const COMPILE_WORK = 1024
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

export class Patterns {
  private readonly load: LoadRe2
  /** Null for one that is invalid. */
  private readonly compiled = new Map<string, Expression | null>()

  constructor(load: LoadRe2) {
    this.load = load
  }

  /** Both are UTF-8 as Latin-1. As in Redis, an invalid expression matches nothing. */
  matches(subject: string, pattern: string, payer: { spend(work: number): void }): boolean {
    let compiled = this.compiled.get(pattern)
    if (compiled === undefined) {
      compiled = this.compile(pattern)
      payer.spend(COMPILE_WORK * (compiled?.programSize() ?? pattern.length))
      if (this.compiled.size === KEPT) this.compiled.clear()
      this.compiled.set(pattern, compiled)
    }
    if (compiled === null) return false
    payer.spend(subject.length * compiled.programSize())
    return compiled.test(decoder.decode(latin1Bytes(subject)))
  }

  private compile(pattern: string): Expression | null {
    if (pattern.length > PATTERN_BYTES_MAX)
      throw new JsonError(`ERR a regular expression may have at most ${PATTERN_BYTES_MAX} bytes`)
    const re2 = this.load()
    try {
      return re2.compile(decoder.decode(latin1Bytes(pattern)))
    } catch {
      return null
    }
  }
}
