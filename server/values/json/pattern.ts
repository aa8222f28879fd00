/**
 * The regular expressions of filters. RE2 needs time in proportion to text and expression, so it can be
 * charged.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { ExpressionCache, type Payer } from '../expression-cache.ts'
import type { LoadRe2 } from '../load-re2.ts'
import { JsonError, PATTERN_BYTES_MAX } from './limits.ts'

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

function decoded(text: string): string {
  return decoder.decode(latin1Bytes(text))
}

export class Patterns {
  private readonly cache: ExpressionCache

  constructor(load: LoadRe2) {
    this.cache = new ExpressionCache(load, decoded)
  }

  /** Both are UTF-8 as Latin-1. As in Redis, an invalid expression matches nothing. */
  matches(subject: string, pattern: string, payer: Payer): boolean {
    if (pattern.length > PATTERN_BYTES_MAX)
      throw new JsonError(`ERR a regular expression may have at most ${PATTERN_BYTES_MAX} bytes`)
    const expression = this.cache.get(pattern, payer)
    if (expression === null) return false
    payer.spend(subject.length * expression.programSize())
    return expression.test(decoded(subject))
  }
}
