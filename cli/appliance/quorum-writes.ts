/* What `holdfast up` says about quorum writes. */
import { lossOfPower } from '../../shared/replication/remedies.ts'
import type { SyncSetSummary } from '../../shared/replication/sync-set-summary.ts'
import { commandFor, type Settings, setting, type Words } from '../core/local/wording.ts'
import { spelled } from '../core/output/hints.ts'

export function explainHalt(settings: Settings, words: Words): string {
  return [
    'The servers may have lost acknowledged writes, so they take no new ones. That happens when files are',
    'removed, or when the machine goes down while the appliance runs (about the last second may be missing).',
    'They go on by themselves only if each has all its files, and quorum-after-power-loss allows it.',
    'If a server\'s log says "Damage found", it lacks all that follows the damage, which may be everything.',
    'Backups can be restored after the next step.',
    'Nothing was changed. To go on with the latest data that is left:',
    '',
    `  ${commandFor(words, 'up', settings)} ${setting(words, 'acceptLoss')}`,
    '',
    `With ${setting(words, 'quorumWrites', 'fsync')} writes wait for the disk, and outlast a power failure.`,
  ].join('\n')
}

export function describeLosses(syncSets: readonly (SyncSetSummary | null)[]): string[] {
  return syncSets.flatMap(set => {
    if (set?.lostSince === undefined) return []
    const remedy = `"holdfast cli ${set.leader} quorum acknowledge-loss" ends this warning.`
    return `${lossOfPower(set.lostSince)} ${spelled(remedy)}`
  })
}

export function describeMode(mode: string, words: Words): string {
  const flag = (other: string) => setting(words, 'quorumWrites', other)
  if (mode === 'no') return `A failover may lose the last writes; with ${flag('receipt')} it loses none.`
  if (mode === 'optional') return 'A failover loses no write of a connection that has sent CLIENT QUORUM ON.'
  return `Quorum writes (${mode}): a failover loses no acknowledged write. ${flag('no')} turns them off.`
}
