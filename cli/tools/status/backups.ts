/** Continuous backups in `status`. */
import type { Fields } from '../connect/fields.ts'
import { type Problems, warning } from './problem.ts'

/** Longer than it takes to replace an archiver. */
const AGE_MAX_S = 60

export interface BackupRow {
  readonly location: string
  /** A replica's address, or `self`. */
  readonly archiver: string
  /** Of the last moment that can be restored; null before the first snapshot. */
  readonly ageSeconds: number | null
}

export function backupRow(info: Fields): BackupRow {
  const ageSeconds = info.backup_restorable_time_ms === '0' ? null : Number(info.backup_age_seconds)
  return { location: info.backup_location ?? '', archiver: info.backup_archiver ?? '', ageSeconds }
}

export function describeBackup(row: BackupRow | undefined): string[] {
  if (row === undefined) return []
  const { location, archiver, ageSeconds } = row
  const state =
    ageSeconds === null ? 'waiting for a snapshot' : `restorable up to ${ageSeconds.toFixed(1)} s ago`
  return [`backups in ${location}, by ${archiver === 'self' ? 'the primary' : archiver}: ${state}`]
}

export function* backupProblems(where: string, primary: Fields): Problems {
  const seconds = Math.round(Number(primary.backup_age_seconds))
  if (primary.backup_problem !== undefined)
    yield warning('backup-failing', where, `The backups of ${where} fail. ${primary.backup_problem}.`)
  else if (seconds > AGE_MAX_S)
    yield warning('backup-behind', where, `The backups lack the last ${seconds} s of ${where}.`)
}

export function* unevenBackups(where: string, replica: Fields, primary: Fields): Problems {
  const [own, wanted] = [replica, primary].map(info => info.backup_location ?? 'none')
  if (own !== wanted)
    yield warning('backup-differs', where, `backup-to is ${own} on ${where}, and ${wanted} on its primary.`)
}
