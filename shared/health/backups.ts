/** What is wrong with continuous backups, from the fields of INFO about them. */

import type { Finding } from './checkup.ts'
import type { Fields } from './fields.ts'
import { roughly } from './words.ts'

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

/** The store of a `backup_location`. A history on the servers' own disks needs no agreement, and is none. */
export function storeIn(location: string | undefined): string | undefined {
  return location === 'local' ? undefined : location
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

export function* backupFindings(primary: Fields, wallMs: number): Generator<Finding, void> {
  const seconds = Math.round(Number(primary.backup_age_seconds))
  if (primary.backup_problem !== undefined) yield { code: 'backup-failing', detail: primary.backup_problem }
  else if (seconds > AGE_MAX_S) yield { code: 'backup-behind', detail: `they lack the last ${seconds} s` }
  const sinceGap = Math.floor(wallMs / 1000) - Number(primary.backup_last_gap_time)
  if (sinceGap < GAP_NEWS_S) yield { code: 'backup-gap', detail: `it was ${roughly(sinceGap)} ago` }
  if (primary.backup_window_short === '1') {
    const [kept, asked] = [primary.backup_window_seconds, primary.backup_retention_seconds]
      .map(Number)
      .map(roughly)
    const detail = `they go back ${kept} instead of ${asked}, apart from undo points`
    yield { code: 'backup-window-short', detail }
  }
}
