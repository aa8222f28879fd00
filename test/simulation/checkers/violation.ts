/* A rule that a simulated run has broken. */
export class Violation extends Error {
  /** Names the rule, so that shrinking can tell the same failure from another. */
  readonly rule: string

  constructor(rule: string, text: string) {
    super(text)
    this.rule = rule
  }
}

export function demand(condition: boolean, rule: string, otherwise: () => string): void {
  if (!condition) throw new Violation(rule, otherwise())
}

/** Any other exception breaks the rule `crash`. */
export function violationOf(error: unknown): Violation {
  return error instanceof Violation ? error : new Violation('crash', String((error as Error).stack))
}
