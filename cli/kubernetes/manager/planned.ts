/**
 * Which alarms of the journal only tell that Kubernetes is replacing a pod. The processes cannot know that,
 * and an update would otherwise raise a warning for each pod.
 */
import { DOWN, RECOVERY } from '../../../shared/health/causes.ts'
import type { JournalEntry } from '../../../shared/journal/entry.ts'
import { hostOf } from '../../core/pod/release.ts'
import type { Life } from './workloads.ts'

/** A pod may take this long to end, and its successor as long to become ready. */
export const REPLACEMENT_MS = 180_000
/** The sentinels may see a pod this long after Kubernetes. */
const NOTICED_MS = 20_000

/** Between pods that have new values and those that are yet to be replaced. */
const OF_AN_UPDATE: readonly string[] = ['backup-differs', 'quorums-differ']

const OF_A_RESTART: readonly string[] = [
  ...OF_AN_UPDATE,
  ...DOWN,
  ...RECOVERY,
  ...['host-down', 'shutting-down', 'link-down', 'lag', 'replica-suspected', 'sentinel-cut-off'],
  ...['proxy-unready', 'fragile', 'single-point', 'single-zone', 'failover', 'tilt', 'node-suspected'],
]

export function mayBePlanned({ severity, condition }: JournalEntry): boolean {
  return severity === 'warning' && OF_A_RESTART.includes(condition?.code ?? '')
}

/** Each process that the alarm names must be that of a replaced pod. A former address tells no pod. */
export function isPlanned({ at: time, condition }: JournalEntry, lives: readonly Life[]): boolean {
  const at = Date.parse(time)
  const isReplaced = ({ createdAt, readyAt, endsBy, hasCrashed }: Life): boolean => {
    if (endsBy !== null) return at < endsBy
    const until = readyAt === null ? Number.POSITIVE_INFINITY : readyAt + NOTICED_MS
    return !hasCrashed && Math.abs(at - createdAt) < REPLACEMENT_MS && at < until
  }
  if (OF_AN_UPDATE.includes(condition!.code)) return lives.some(isReplaced)
  return (condition!.processes ?? [condition!.address]).map(hostOf).every(host => {
    const named = lives.filter(({ name, ip }) => host === ip || host.split('.')[0] === name)
    return (named.length > 0 ? named : lives).some(isReplaced)
  })
}
