/**
 * What planned work brings about, like the silences of Alertmanager. These conditions are recorded only if
 * they outlast it, or last too long. No job excuses a process that is down, a full disk or a missing leader.
 */
import { DOWN, isAmong, isWithin, type Occurrence, RECOVERY } from '../health/causes.ts'
import type { Code } from '../health/conditions.ts'

const WARNING_MS = 3_600_000
/** Writes wait meanwhile. */
const CRITICAL_MS = 30_000

const OF_A_JOB: readonly Code[] = [
  ...RECOVERY,
  'fragile',
  'single-point',
  'single-zone',
  'open-slots',
  'no-slots',
  'not-recorded',
  'sync-set-pending',
  'quorums-differ',
  'backup-differs',
  'site-switching',
  'standby-behind',
]
const PAUSES_OF_A_JOB: readonly Code[] = ['site-switching', 'sync-set-forming']
const OF_A_DRAIN: readonly Code[] = [
  ...DOWN,
  ...RECOVERY,
  'host-down',
  'shutting-down',
  'link-down',
  'proxy-unready',
]
/** This lies between two steps of the manual. */
const BETWEEN_JOBS: readonly Code[] = ['not-a-member']

export interface PlannedWork {
  /** The addresses of the drained members. */
  readonly drained: readonly string[]
  hasJob(): boolean
}

/** For how many ms that work excuses the condition; 0 if it does not. */
export function excusedFor(seen: Occurrence, { drained, hasJob }: PlannedWork): number {
  if (seen.severity === 'critical') return isAmong(PAUSES_OF_A_JOB, seen) && hasJob() ? CRITICAL_MS : 0
  const isOfDrain =
    seen.code === 'fragile' ? drained.length > 0 : isAmong(OF_A_DRAIN, seen) && isWithin(drained, seen)
  return isOfDrain || isAmong(BETWEEN_JOBS, seen) || (isAmong(OF_A_JOB, seen) && hasJob()) ? WARNING_MS : 0
}
