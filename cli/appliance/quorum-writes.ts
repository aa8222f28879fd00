/* The mode of quorum writes that `holdfast up` chooses, and what it says about it. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { lossOfPower } from '../../shared/replication/remedies.ts'
import type { SyncSetSummary } from '../../shared/replication/sync-set-summary.ts'
import { keptMode } from '../core/local/directory.ts'
import { PRIVATE } from '../core/local/edit-config.ts'
import { commandFor, type Settings, setting, type Words } from '../core/local/wording.ts'
import { spelled } from '../core/output/hints.ts'

/** Release 0.7 wrote `receipt` unasked, or `no` for a cache. With this file, the user has chosen the mode. */
const CHOSEN = 'flags/mode-chosen'

export function hasFormerDefault(dataDirectory: string, isCache: boolean): boolean {
  return keptMode(dataDirectory) === (isCache ? 'no' : 'receipt') && !existsSync(join(dataDirectory, CHOSEN))
}

export function noteModeChosen(dataDirectory: string): void {
  const path = join(dataDirectory, CHOSEN)
  if (existsSync(path)) return
  mkdirSync(dirname(path), { recursive: true, mode: PRIVATE })
  writeFileSync(path, '', { mode: 0o600 })
}

export function explainHalt(settings: Settings, words: Words): string {
  return [
    'The servers may have lost acknowledged writes, so they take no new ones. That happens when files are',
    'removed, or in the mode receipt when the machine goes down (about the last second may be missing).',
    'They go on by themselves only if each has all its files, and quorum-after-power-loss allows it.',
    'If a server\'s log says "Damage found", it lacks all that follows the damage, which may be everything.',
    'Backups can be restored after the next step.',
    'Nothing was changed. To go on with the latest data that is left:',
    '',
    `  ${commandFor(words, 'up', settings)} ${setting(words, 'acceptLoss')}`,
    '',
    `With ${setting(words, 'quorumWrites', 'durable')} writes wait for the disk, and outlast a power cut.`,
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
  if (mode === 'no') return `A failover may lose the last writes; with ${flag('durable')} it loses none.`
  if (mode === 'optional') return 'A failover loses no write of a connection that has sent CLIENT QUORUM ON.'
  const event = mode === 'receipt' ? 'a failover' : 'a failover or power cut'
  return `Quorum writes (${mode}): ${event} loses no acknowledged write. ${flag('no')} turns them off.`
}
