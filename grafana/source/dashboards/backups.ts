/* The row about continuous backups. Without `backup-to` it has no data. */
import { series } from '../panels.ts'
import { by, of } from '../selectors.ts'

const panels = [
  series({
    title: 'Age of the last restorable moment',
    description:
      'The writes that would be lost with all disks, by primary. About a second while there are writes.',
    unit: 's',
    queries: [[of('holdfast_backup_age_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Age of the last backup snapshot',
    description: 'A restore runs the log since then. It stays below backup-snapshot-interval and an upload.',
    unit: 's',
    queries: [[`time() - (${of('holdfast_backup_last_snapshot_timestamp_seconds')} > 0)`, '{{instance}}']],
  }),
  series({
    title: 'Archivers',
    description: 'One server of each shard archives. A failure is reported by that one and by its primary.',
    unit: 'short',
    queries: [
      [`sum ${by()} (${of('holdfast_backup_archiving')})`, '{{job}} archiving'],
      [`sum ${by()} (1 - ${of('holdfast_backup_status')})`, '{{job}} failing'],
    ],
  }),
  series({
    title: 'Log that waits for the store',
    description:
      'Half of backup-buffer-size goes on to the spool. When both are full it is given up, and the history has a gap until the next snapshot.',
    unit: 'bytes',
    queries: [[of('holdfast_backup_buffer_bytes'), '{{instance}}']],
  }),
  series({
    title: 'How far back a restore can go',
    description:
      'It grows to backup-retention, unless backup-max-size ends it earlier. Undo points may be older.',
    unit: 's',
    queries: [
      [of('holdfast_backup_window_seconds'), '{{instance}} kept'],
      [of('holdfast_backup_retention_seconds'), '{{instance}} asked for'],
    ],
  }),
  series({
    title: 'Gaps in the history',
    description:
      'Those that each server has seen since its start. holdfast backups lists what can be restored.',
    unit: 'short',
    queries: [[of('holdfast_backup_gaps_total'), '{{instance}}']],
  }),
]

export const backups = { title: 'Backups', panels }
