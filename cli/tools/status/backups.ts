/** Continuous backups in `status`. */
import type { Fields } from '../connect/fields.ts'
import { type Problems, warning } from './problem.ts'

/** Longer than it takes to replace an archiver. */
const AGE_MAX_S = 60
/** A gap is told for this long. */
const GAP_NEWS_S = 3600

export interface BackupRow {
  readonly location: string
  /** A replica's address, or `self`. */
  readonly archiver: string
  /** Of the last moment that can be restored; null before the first snapshot. */
  readonly ageSeconds: number | null
  /** How far back retention has deleted nothing; null if that is not known. */
  readonly windowSeconds: number | null
}

function roughly(seconds: number): string {
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`
}

export function backupRow(info: Fields): BackupRow {
  const ageSeconds = info.backup_restorable_time_ms === '0' ? null : Number(info.backup_age_seconds)
  const windowSeconds = info.backup_window_seconds === undefined ? null : Number(info.backup_window_seconds)
  return {
    location: info.backup_location ?? '',
    archiver: info.backup_archiver ?? '',
    ageSeconds,
    windowSeconds,
  }
}

export function describeBackup(row: BackupRow | undefined): string[] {
  if (row === undefined) return []
  const { location, archiver, ageSeconds, windowSeconds } = row
  const back = windowSeconds ? `, and ${roughly(windowSeconds)} back` : ''
  const state =
    ageSeconds === null ? 'waiting for a snapshot' : `restorable up to ${ageSeconds.toFixed(1)} s ago${back}`
  return [`backups in ${location}, by ${archiver === 'self' ? 'the primary' : archiver}: ${state}`]
}

export function* backupProblems(where: string, primary: Fields): Problems {
  const seconds = Math.round(Number(primary.backup_age_seconds))
  if (primary.backup_problem !== undefined)
    yield warning('backup-failing', where, `The backups of ${where} fail. ${primary.backup_problem}.`)
  else if (seconds > AGE_MAX_S)
    yield warning('backup-behind', where, `The backups lack the last ${seconds} s of ${where}.`)
  const sinceGap = Math.floor(Number(primary.server_time_usec) / 1e6) - Number(primary.backup_last_gap_time)
  if (sinceGap < GAP_NEWS_S) {
    const gap = `The backups of ${where} got a gap ${roughly(sinceGap)} ago`
    yield warning('backup-gap', where, `${gap}; "holdfast backups" lists what can be restored.`)
  }
  if (primary.backup_window_short === '1') {
    const [kept, asked] = [primary.backup_window_seconds, primary.backup_retention_seconds]
      .map(Number)
      .map(roughly)
    const short = `The backups of ${where} go back ${kept} instead of ${asked}, apart from undo points`
    const remedy = 'raise backup-max-size and let them grow, or lower backup-retention'
    yield warning('backup-window-short', where, `${short}; ${remedy}.`)
  }
}

export function* unevenBackups(where: string, replica: Fields, primary: Fields): Problems {
  const [own, wanted] = [replica, primary].map(info => info.backup_location ?? 'none')
  if (own !== wanted)
    yield warning('backup-differs', where, `backup-to is ${own} on ${where}, and ${wanted} on its primary.`)
}
