/** A problem is critical if writes fail or may be lost now, or if a failover would not work. */

export interface Problem {
  readonly severity: 'critical' | 'warning'
  /** For scripts; docs/cli.md lists them. */
  readonly code: string
  readonly address: string | null
  readonly message: string
}

export type Problems = Generator<Problem, void>

export function critical(code: string, address: string | null, message: string): Problem {
  return { severity: 'critical', code, address, message }
}

export function warning(code: string, address: string | null, message: string): Problem {
  return { severity: 'warning', code, address, message }
}

export function criticalFirst(problems: readonly Problem[]): Problem[] {
  return problems.toSorted((a, b) => Number(a.severity === 'warning') - Number(b.severity === 'warning'))
}

/** How far a replica may be behind without being a problem. */
export interface LagLimits {
  /** Seconds. */
  readonly maxLag: number
  readonly maxLagBytes: number
}

export const LAG_LIMITS: LagLimits = { maxLag: 10, maxLagBytes: 64 * 1024 * 1024 }
