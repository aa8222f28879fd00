/** The flags of `holdfast import`. */
import type { TargetFlags } from '../../core/flags/flags.ts'

/** The best first. */
export const METHODS = ['replication', 'dump', 'commands'] as const

export interface ImportFlags extends TargetFlags {
  readonly follow?: boolean
  readonly replace?: boolean
  readonly merge?: boolean
  /** The operator has stopped all writers of a target that cannot refuse them. */
  readonly unlocked?: boolean
  readonly dryRun?: boolean
  readonly method?: (typeof METHODS)[number]
  readonly rate?: number
  readonly bandwidth?: number
  /** False with `--no-users`. */
  readonly users?: boolean
  readonly quiet?: boolean
  readonly sourceCacert?: string
  readonly sourceCert?: string
  readonly sourceKey?: string
  readonly sourceSni?: string
  readonly sourceInsecure?: boolean
}
