/* The flags of `holdfast up`. */
import type { DirectiveFlags } from './directives.ts'
import type { LoginFlags } from './logins.ts'
import type { StandbyFlags } from './standby.ts'

/** As they were typed. */
export interface Given extends LoginFlags, DirectiveFlags, StandbyFlags {
  readonly port?: string
  readonly sentinelPort?: string
  readonly proxyPort?: string
  readonly shards?: string
  readonly busPort?: string
  readonly data: string
  readonly acceptLoss?: boolean
  /** Seconds. */
  readonly watch?: number
}
