/** Compiles the regular expressions of ARGREP, within limits, and keeps the last few. */
import type { Expression, LoadRe2 } from '../load-re2.ts'
import { ExpressionError, translate } from './posix-expression.ts'

/** Of all expressions of a request, with repetitions written out. */
const SIZE_MAX = 20_000
/** Each compiled expression may take 8 MB for its states. */
const COMPILED_MAX = 16

export class Expressions {
  private readonly load: LoadRe2
  private readonly compiled = new Map<string, Expression>()

  constructor(load: LoadRe2) {
    this.load = load
  }

  /**
   * The patterns are Latin-1. Unless all must match, they become one expression.
   * @throws ExpressionError
   */
  compile(patterns: readonly string[], ignoresCase: boolean, needsAll: boolean): Expression[] {
    let total = 0
    const sources = patterns.map(pattern => {
      const { source, size } = translate(pattern, ignoresCase)
      total += size
      if (total > SIZE_MAX)
        throw new ExpressionError(`ERR regular expressions are too large, maximum is ${SIZE_MAX} steps`)
      return source
    })
    if (!needsAll && sources.length > 1) return [this.compileOne(sources.join('|'))]
    if (sources.length > COMPILED_MAX)
      throw new ExpressionError(`ERR too many regular expressions with AND, maximum is ${COMPILED_MAX}`)
    return sources.map(source => this.compileOne(source))
  }

  private compileOne(source: string): Expression {
    let expression = this.compiled.get(source)
    if (expression !== undefined) return expression
    const re2 = this.load()
    try {
      expression = re2.compile(`(?s)${source}`)
    } catch {
      // The source is valid, so it is past a limit of RE2.
      throw new ExpressionError('ERR invalid regular expression: its repetitions are nested too deeply')
    }
    if (this.compiled.size === COMPILED_MAX) this.compiled.clear()
    this.compiled.set(source, expression)
    return expression
  }
}
