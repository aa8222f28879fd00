/** Compiles the regular expressions of clients with RE2, and keeps the last few. */
import type { Expression, LoadRe2 } from './load-re2.ts'

/** Each compiled expression may take 8 MB for its states. */
export const EXPRESSIONS_KEPT = 16
/** For each step of an expression's program. */
const COMPILE_WORK = 1024

/** Is charged with work, and throws when that is too much. */
export interface Payer {
  spend(work: number): void
}

export class ExpressionCache {
  private readonly load: LoadRe2
  private readonly sourceOf: (pattern: string) => string
  private readonly compiled = new Map<string, Expression | null>()

  /** `sourceOf` makes the text for RE2. */
  constructor(load: LoadRe2, sourceOf: (pattern: string) => string) {
    this.load = load
    this.sourceOf = sourceOf
  }

  /** Null if RE2 refuses the pattern. */
  get(pattern: string, payer?: Payer): Expression | null {
    let expression = this.compiled.get(pattern)
    if (expression !== undefined) return expression
    const re2 = this.load()
    try {
      expression = re2.compile(this.sourceOf(pattern))
    } catch {
      expression = null
    }
    payer?.spend(COMPILE_WORK * (expression?.programSize() ?? pattern.length))
    if (this.compiled.size === EXPRESSIONS_KEPT) this.compiled.clear()
    this.compiled.set(pattern, expression)
    return expression
  }
}
