/** Continuous backups in `status`. */
import type { BackupRow } from '../../../shared/health/backups.ts'
import { roughly } from '../../../shared/health/words.ts'

export function describeBackup(row: BackupRow | undefined): string[] {
  if (row === undefined) return []
  const { location, archiver, ageSeconds, windowSeconds } = row
  const back = windowSeconds === null ? '' : `; undo reaches ${roughly(windowSeconds)} back`
  const state =
    ageSeconds === null ? 'waiting for a snapshot' : `restorable up to ${ageSeconds.toFixed(1)} s ago${back}`
  return [`backups in ${location}, by ${archiver === 'self' ? 'the primary' : archiver}: ${state}`]
}
