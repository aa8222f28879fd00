/** INFO persistence, in Redis 7.2's order. */
import {
  counter,
  field,
  gauge,
  hundredths,
  type InfoField,
  metricOnly,
  status,
} from '../../shared/info/field.ts'
import type { LoadProgress, Persistence } from '../persistence/persistence.ts'
import type { Subject } from './subject.ts'

type Fields = readonly InfoField<Subject>[]

/** Reads a field from the subject's persistence. */
function ofPersistence<Value>(read: (persistence: Persistence, subject: Subject) => Value) {
  return (subject: Subject): Value => read(subject.persistence, subject)
}

const SNAPSHOT: Fields = [
  field('async_loading', () => 0),
  // There is no copy on write, but memory that a snapshot still needs is held: a similar amount, for the same
  // reason.
  field(
    'current_cow_peak',
    ofPersistence(({ held }) => held.peak),
  ),
  field(
    'current_cow_size',
    ofPersistence(({ held }) => held.current),
  ),
  field(
    'current_cow_size_age',
    ofPersistence(({ held }, { wallMs }) => {
      return held.lookedAt === 0 ? 0 : Math.max(0, Math.floor((wallMs - held.lookedAt) / 1000))
    }),
  ),
  hundredths(
    'current_fork_perc',
    ofPersistence(({ saver: { progress } }) => {
      return progress.total === 0 ? 0 : (progress.processed * 100) / progress.total
    }),
  ),
  field(
    'current_save_keys_processed',
    ofPersistence(({ saver }) => saver.progress.processed),
  ),
  field(
    'current_save_keys_total',
    ofPersistence(({ saver }) => saver.progress.total),
  ),
]

const RDB: Fields = [
  field(
    'rdb_changes_since_last_save',
    s => s.server.dirty,
    gauge('redis_rdb_changes_since_last_save', 'Writes not saved yet.'),
  ),
  field(
    'rdb_bgsave_in_progress',
    // As in Redis, the payload of a full sync counts.
    ofPersistence(({ saver, aof }, { server }) => {
      return saver.running || (server.keyspace.snapshotRunning && !aof.inRewrite)
    }),
    gauge('redis_rdb_bgsave_in_progress', '1 while a snapshot is saved, or sent to replicas.'),
  ),
  field(
    'rdb_last_save_time',
    s => Math.floor(s.server.lastSave / 1000),
    gauge('redis_rdb_last_save_timestamp_seconds', 'Unix time of the last save, seconds.'),
  ),
  status(
    'rdb_last_bgsave_status',
    ofPersistence(({ saver }) => saver.lastOk),
    gauge('redis_rdb_last_bgsave_status', '1 when the last save succeeded.'),
  ),
  field(
    'rdb_last_bgsave_time_sec',
    ofPersistence(({ saver }) => saver.lastSeconds),
    gauge('redis_rdb_last_bgsave_duration_sec', 'Duration of the last save, seconds; -1: none.'),
  ),
  field(
    'rdb_current_bgsave_time_sec',
    ofPersistence(({ saver }) => saver.currentSeconds),
    gauge('redis_rdb_current_bgsave_duration_sec', 'Duration of the running save so far, seconds; -1: none.'),
  ),
  field(
    'rdb_saves',
    ofPersistence(({ saver }) => saver.saves),
  ),
  field(
    'rdb_last_cow_size',
    ofPersistence(({ held }) => held.bySave),
    gauge('redis_rdb_last_cow_size_bytes', 'Extra memory the last save held at most, bytes.'),
  ),
  field(
    'rdb_last_load_keys_expired',
    ofPersistence(({ expiredKeys }) => expiredKeys),
  ),
  field('rdb_last_load_keys_loaded', ({ persistence }) => persistence.loadedKeys),
  field(
    'rdb_last_load_keys_skipped',
    s => s.server.skippedKeys,
    gauge(
      'holdfast_last_load_keys_skipped',
      'Keys of unsupported types that the last load or full sync left out.',
    ),
  ),
]

const AOF: Fields = [
  field(
    'aof_enabled',
    ({ persistence }) => persistence.aof.state !== 'off',
    gauge('redis_aof_enabled', '1 when appendonly is on.'),
  ),
  field(
    'aof_rewrite_in_progress',
    ofPersistence(({ aof }) => aof.inRewrite),
    gauge('redis_aof_rewrite_in_progress', '1 while the append only file is rewritten.'),
  ),
  field(
    'aof_rewrite_scheduled',
    ofPersistence(({ aof }) => aof.rewriter.scheduled),
    gauge('redis_aof_rewrite_scheduled', '1 while a rewrite waits for a snapshot to end.'),
  ),
  field(
    'aof_last_rewrite_time_sec',
    ofPersistence(({ aof }) => aof.rewriter.history.lastSeconds),
    gauge('redis_aof_last_rewrite_duration_sec', 'Duration of the last rewrite, seconds; -1: none.'),
  ),
  field(
    'aof_current_rewrite_time_sec',
    ofPersistence(({ aof }, { server }) => {
      const { running } = aof.rewriter
      if (running === null) return -1
      return Math.max(0, Math.floor((server.keyspace.state.now - running.startedAt) / 1000))
    }),
    gauge('redis_aof_current_rewrite_duration_sec', 'Duration of the running rewrite so far; -1: none.'),
  ),
  status(
    'aof_last_bgrewrite_status',
    ofPersistence(({ aof }) => aof.rewriter.history.lastOk),
    gauge('redis_aof_last_bgrewrite_status', '1 when the last rewrite succeeded.'),
  ),
  field(
    'aof_rewrites',
    ofPersistence(({ aof }) => aof.rewriter.history.begun),
  ),
  field(
    'aof_rewrites_consecutive_failures',
    ofPersistence(({ aof }) => aof.rewriter.history.consecutiveFailures),
  ),
  status(
    'aof_last_write_status',
    ofPersistence(({ aof }) => aof.writeError === null),
    gauge('redis_aof_last_write_status', '1 when the last write to the append only file succeeded.'),
  ),
  field(
    'aof_last_cow_size',
    ofPersistence(({ held }) => held.byRewrite),
    gauge('redis_aof_last_cow_size_bytes', 'Extra memory the last rewrite held at most, bytes.'),
  ),
]

/** A field that is missing without an append only file. */
const written = (read: (aof: Persistence['aof']) => number | boolean) =>
  ofPersistence(({ aof }) => (aof.state === 'off' ? null : read(aof)))

const AOF_SIZES: Fields = [
  field(
    'aof_current_size',
    written(aof => aof.size),
    gauge('redis_aof_current_size_bytes', 'Size of the append only file, bytes.'),
  ),
  field(
    'aof_base_size',
    written(aof => aof.baseSize),
    gauge('redis_aof_base_size_bytes', 'Size of the append only file after the last rewrite, bytes.'),
  ),
  field(
    'aof_pending_rewrite',
    written(aof => aof.rewriter.scheduled && aof.rewriter.running === null),
    gauge('redis_aof_pending_rewrite', '1 while a rewrite is to begin.'),
  ),
  field(
    'aof_buffer_length',
    written(aof => aof.waiting),
    gauge('redis_aof_buffer_length', 'Bytes that wait to be written.'),
  ),
  field(
    'aof_pending_bio_fsync',
    written(aof => aof.syncsPending),
  ),
  field(
    'aof_delayed_fsync',
    written(aof => aof.delayedFsync),
  ),
  // Dashboards expect these two metrics even without an append only file.
  metricOnly(
    ofPersistence(({ aof }) => aof.syncsPending),
    gauge('redis_aof_pending_bio_fsync', 'Fsyncs waiting for the disk.'),
  ),
  metricOnly(
    ofPersistence(({ aof }) => aof.delayedFsync),
    gauge('redis_aof_delayed_fsync', 'Fsyncs that had to wait for an earlier one.'),
  ),
]

/** A field that is missing unless a data set is being loaded. */
const loaded = (read: (load: LoadProgress, seconds: number) => number) =>
  ofPersistence(({ load }, { server }) => {
    return load && read(load, (server.keyspace.state.now - load.startedAt) / 1000)
  })

const share = ({ loadedBytes, totalBytes }: LoadProgress): number => {
  return totalBytes === 0 ? 0 : loadedBytes / totalBytes
}

const LOADING: Fields = [
  field(
    'loading_start_time',
    loaded(load => Math.floor(load.startedAt / 1000)),
  ),
  field(
    'loading_total_bytes',
    loaded(load => load.totalBytes),
  ),
  field(
    'loading_rdb_used_mem',
    loaded(() => 0),
  ),
  field(
    'loading_loaded_bytes',
    loaded(load => load.loadedBytes),
  ),
  hundredths(
    'loading_loaded_perc',
    loaded(load => share(load) * 100),
  ),
  field(
    'loading_eta_seconds',
    loaded((load, seconds) => {
      const done = share(load)
      return done === 0 ? 1 : Math.round((seconds * (1 - done)) / done)
    }),
  ),
]

const DAMAGE: Fields = [
  field(
    'damage_found',
    s => s.server.damage.count,
    counter('holdfast_damage_found_total', 'Damaged files that the server has found.'),
  ),
  field(
    'damage_unrepaired',
    s => s.server.damage.unrepaired.size > 0,
    gauge('holdfast_damage_unrepaired', '1 while a damaged file is not repaired.'),
  ),
  field('damage_withholds_data', s => s.server.damage.withholdsData),
  field(
    'scrub_passes',
    ofPersistence(({ scrub }) => scrub.passes),
    counter('holdfast_scrub_passes_total', 'Complete passes of the scrub over the files.'),
  ),
]

export const PERSISTENCE: Fields = [
  field(
    'loading',
    s => s.server.loading,
    gauge('redis_loading_dump_file', '1 while the data set is being loaded.'),
  ),
  ...SNAPSHOT,
  ...RDB,
  ...AOF,
  ...DAMAGE,
  field(
    'module_fork_in_progress',
    () => 0,
    gauge('redis_module_fork_in_progress', '1 while a module has a child process.'),
  ),
  field(
    'module_fork_last_cow_size',
    () => 0,
    gauge('redis_module_fork_last_cow_size', 'Extra memory of the last one, bytes.'),
  ),
  ...AOF_SIZES,
  ...LOADING,
]
