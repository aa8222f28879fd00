/** The fields of INFO persistence about continuous backups, and their metrics. Without `backup-to`, none. */
import { fromUtf8 } from '../../shared/config/split-args.ts'
import { counter, field, gauge, hundredths, type InfoField, status } from '../../shared/info/field.ts'
import type { NodeContext } from '../subsystems.ts'

/** The server's conditions are read from these fields, so they need no more of it. */
interface Subject {
  readonly context: NodeContext
}

type Status = ReturnType<NonNullable<Subject['context']['node']['backups']>['status']>

function ofServer<Value>(read: (status: Status) => Value | null): (subject: Subject) => Value | null {
  return ({ context: { node } }) => node.backups && read(node.backups.status())
}

function ofShard<Value>(
  read: (shard: NonNullable<Status['shard']>) => Value | null,
): (subject: Subject) => Value | null {
  return ofServer(({ shard }) => shard && read(shard))
}

export const BACKUP: readonly InfoField<Subject>[] = [
  field(
    'backup_location',
    ofServer(({ location }) => fromUtf8(location)),
  ),
  field(
    'backup_archiving',
    ofServer(({ isArchiving }) => isArchiving),
    gauge('holdfast_backup_archiving', '1 on the server that writes the backups of its shard.'),
  ),
  status(
    'backup_status',
    ofServer(({ problem }) => problem === ''),
    gauge('holdfast_backup_status', '0 while archiving fails, on the archiver and on its primary.'),
  ),
  field(
    'backup_problem',
    ofServer(({ problem }) => problem || null),
  ),
  field(
    'backup_buffer_bytes',
    ofServer(({ heldBytes }) => heldBytes),
    gauge('holdfast_backup_buffer_bytes', 'Memory for the log that may not be in the store yet.'),
  ),
  field(
    'backup_spool_bytes',
    ofServer(({ spooledBytes }) => spooledBytes),
    gauge(
      'holdfast_backup_spool_bytes',
      'Room on the local disk for the log that may not be in the store yet.',
    ),
  ),
  field(
    'backup_gaps',
    ofServer(({ gaps }) => gaps),
    counter('holdfast_backup_gaps_total', 'Times that the history broke off, and needed a new snapshot.'),
  ),
  field(
    'backup_last_gap_time',
    ofServer(({ lastGapMs }) => Math.floor(lastGapMs / 1000)),
    gauge('holdfast_backup_last_gap_timestamp_seconds', 'When the history last broke off; 0 if it has not.'),
  ),
  field(
    'backup_history',
    ofServer(({ folder }) => folder),
  ),
  field(
    'backup_window_seconds',
    ofShard(({ windowMs }) => windowMs && Math.floor(windowMs / 1000)),
    gauge('holdfast_backup_window_seconds', 'How far back retention has deleted nothing.'),
  ),
  field(
    'backup_retention_seconds',
    ofShard(({ retentionMs }) => retentionMs / 1000),
    gauge('holdfast_backup_retention_seconds', 'How far back backup-retention asks to restore.'),
  ),
  field(
    'backup_window_short',
    ofShard(({ isShort }) => isShort),
    gauge('holdfast_backup_window_short', '1 while history is cut below a chosen retention, or an hour.'),
  ),
  field(
    'backup_archiver',
    ofShard(({ archiver }) => archiver ?? 'self'),
  ),
  field(
    'backup_restorable_time_ms',
    ofShard(({ restorableMs }) => restorableMs),
  ),
  field(
    'backup_timeline',
    ofShard(({ timeline }) => timeline),
  ),
  hundredths(
    'backup_age_seconds',
    ofShard(({ ageMs }) => ageMs / 1000),
    gauge('holdfast_backup_age_seconds', 'The age of the last moment that can be restored.'),
  ),
  field(
    'backup_last_snapshot_time',
    ofShard(({ snapshotMs }) => Math.floor(snapshotMs / 1000)),
    gauge(
      'holdfast_backup_last_snapshot_timestamp_seconds',
      'When the last snapshot in the store was taken.',
    ),
  ),
]
