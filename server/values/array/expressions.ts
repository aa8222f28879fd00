/** Compiles the regular expressions of ARGREP, within limits. */
import { EXPRESSIONS_KEPT, ExpressionCache } from '../expression-cache.ts'
import type { Expression, LoadRe2 } from '../load-re2.ts'

/** Its message is the error reply. */
export class ExpressionError extends Error {}

/** Source for RE2, and about how many instructions it compiles to. */
export interface Translation {
  readonly source: string
  readonly size: number
}

/** Loads posix-expression.ts. */
export type LoadPosix = () => { translate(pattern: string, ignoresCase: boolean): Translation }

/** Of all expressions of a request, with repetitions written out. */
const SIZE_MAX = 20_000

export class Expressions {
  private readonly cache: ExpressionCache
  private readonly loadPosix: LoadPosix

  constructor(load: LoadRe2, loadPosix: LoadPosix) {
    this.loadPosix = loadPosix
    this.cache = new ExpressionCache(load, source => `(?s)${source}`)
  }

  /**
   * The patterns are Latin-1. Unless all must match, they become one expression.
   * @throws ExpressionError
   */
  compile(patterns: readonly string[], ignoresCase: boolean, needsAll: boolean): Expression[] {
    let total = 0
    const sources = patterns.map(pattern => {
      const { source, size } = this.loadPosix().translate(pattern, ignoresCase)
      total += size
      if (total > SIZE_MAX)
        throw new ExpressionError(`ERR regular expressions are too large, maximum is ${SIZE_MAX} steps`)
      return source
    })
    if (!needsAll && sources.length > 1) return [this.compileOne(sources.join('|'))]
    if (sources.length > EXPRESSIONS_KEPT)
      throw new ExpressionError(`ERR too many regular expressions with AND, maximum is ${EXPRESSIONS_KEPT}`)
    return sources.map(source => this.compileOne(source))
  }

  private compileOne(source: string): Expression {
    const expression = this.cache.get(source)
    if (expression !== null) return expression
    // The source is valid, so it is past a limit of RE2.
    throw new ExpressionError('ERR invalid regular expression: its repetitions are nested too deeply')
  }
}
