/** The flags that every job takes. */
import type { Command } from 'commander'
import { seconds, type TargetFlags } from '../flags/flags.ts'
import { WAIT_SECONDS } from './patience.ts'

export interface JobFlags extends TargetFlags {
  readonly dryRun?: boolean
  /** Seconds. */
  readonly wait?: number
  readonly json?: boolean
  /** Only the result is printed, except in a dry run. */
  readonly quiet?: boolean
}

export function addJobFlags(command: Command): Command {
  return command
    .option('--dry-run', 'check everything, show the plan, and change nothing')
    .option('--wait <seconds>', 'how long to go on without progress', seconds, WAIT_SECONDS)
}
