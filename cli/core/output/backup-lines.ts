/** Continuous backups in `status`. */
import { type BackupRow, storeIn } from '../../../shared/health/backups.ts'
import { roughly } from '../../../shared/health/words.ts'

export function describeBackup(row: BackupRow | undefined): string[] {
  if (row === undefined) return []
  const { location, archiver, ageSeconds, windowSeconds } = row
  const back = windowSeconds === null ? '' : `; undo reaches ${roughly(windowSeconds)} back`
  const state =
    ageSeconds === null ? 'waiting for a snapshot' : `restorable up to ${ageSeconds.toFixed(1)} s ago${back}`
  if (storeIn(location) === undefined) return [`history on the servers' own disks: ${state}`]
  return [`backups in ${location}, by ${archiver === 'self' ? 'the primary' : archiver}: ${state}`]
}
