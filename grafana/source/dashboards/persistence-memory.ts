/*
 * Persistence and memory: what is saved and whether the disk is fast enough; what is in memory and what was
 * evicted.
 */
import type { DashboardSpec } from '../dashboard.ts'
import { series, stat, words } from '../panels.ts'
import { by, of, quantile, quantileOfRange, rate } from '../selectors.ts'
import { backups } from './backups.ts'
import { slo } from './slo.ts'

const ok = words({ 0: ['failed', 'red'], 1: ['ok', 'green'] })

const snapshots = [
  stat({
    title: 'Last save',
    description: 'Whether the last BGSAVE of each server succeeded.',
    unit: 'none',
    queries: [[`min ${by('instance')} (${of('redis_rdb_last_bgsave_status')})`, '{{instance}}']],
    words: ok,
    width: 12,
    name: true,
  }),
  stat({
    title: 'Last write to the append only file',
    description: 'Whether the last write to the append only file of each server succeeded.',
    unit: 'none',
    queries: [[`min ${by('instance')} (${of('redis_aof_last_write_status')})`, '{{instance}}']],
    words: ok,
    width: 12,
    name: true,
  }),
  series({
    title: 'Pause that starts a snapshot',
    description:
      'Over the range shown: saves, rewrites of the append only file and full syncs all start one. In Redis this is ' +
      'the time of a fork and grows with memory.',
    unit: 's',
    queries: [
      [quantileOfRange(0.5, 'holdfast_snapshot_start_seconds'), '{{instance}} p50'],
      [quantileOfRange(0.99, 'holdfast_snapshot_start_seconds'), '{{instance}} p99'],
    ],
  }),
  series({
    title: 'Latest pause',
    description: 'The pause of the latest snapshot (latest_fork_usec in INFO).',
    unit: 's',
    queries: [[of('redis_latest_fork_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Snapshots started',
    description: 'Snapshots that each server started within the range shown.',
    unit: 'short',
    queries: [[`increase(${of('holdfast_snapshot_start_seconds_count')}[$__range])`, '{{instance}}']],
  }),
  series({
    title: 'Age of the last save',
    description:
      'Time since the data was last saved as RDB. Without an append only file this is what a crash loses.',
    unit: 's',
    queries: [[`time() - ${of('redis_rdb_last_save_timestamp_seconds')}`, '{{instance}}']],
  }),
  series({
    title: 'Changes since the last save',
    description: 'Writes that no RDB file has yet.',
    unit: 'short',
    queries: [[of('redis_rdb_changes_since_last_save'), '{{instance}}']],
  }),
  series({
    title: 'Duration of saves',
    description: 'How long the last save took, and whether one is under way.',
    unit: 's',
    queries: [
      [`${of('redis_rdb_last_bgsave_duration_sec')} >= 0`, '{{instance}} last'],
      [of('redis_rdb_bgsave_in_progress'), '{{instance}} under way'],
    ],
  }),
]

const appendOnly = [
  series({
    title: 'Fsync',
    description: 'How long an fsync of the append only file took.',
    unit: 's',
    queries: [
      [quantile(0.5, 'holdfast_fsync_seconds'), '{{instance}} p50'],
      [quantile(0.99, 'holdfast_fsync_seconds'), '{{instance}} p99'],
    ],
  }),
  series({
    title: 'Write',
    description:
      'How long a write to the append only file took. It grows when the system has no memory for it.',
    unit: 's',
    queries: [
      [quantile(0.5, 'holdfast_aof_write_seconds'), '{{instance}} p50'],
      [quantile(0.99, 'holdfast_aof_write_seconds'), '{{instance}} p99'],
    ],
  }),
  series({
    title: 'Fsyncs and writes',
    description: 'Fsyncs of and writes to the append only file, per second.',
    unit: 'ops',
    queries: [
      [rate('holdfast_fsync_seconds_count'), '{{instance}} fsyncs'],
      [rate('holdfast_aof_write_seconds_count'), '{{instance}} writes'],
    ],
  }),
  series({
    title: 'Fsyncs that wait',
    description: 'Fsyncs per second that had to wait for an earlier one, and those that are waiting.',
    unit: 'short',
    queries: [
      [rate('redis_aof_delayed_fsync'), '{{instance}} delayed per second'],
      [of('redis_aof_pending_bio_fsync'), '{{instance}} waiting'],
    ],
  }),
  series({
    title: 'Not written yet',
    description: 'Bytes of the log that are still to be written to the append only file.',
    unit: 'bytes',
    queries: [[of('redis_mem_aof_buffer_bytes'), '{{instance}}']],
  }),
  series({
    title: 'Append only file in use',
    description: 'Whether each server keeps an append only file.',
    unit: 'bool_yes_no',
    queries: [[of('redis_aof_enabled'), '{{instance}}']],
    max: 1,
  }),
]

const memory = [
  series({
    title: 'Memory used',
    description:
      'Bytes handed out for data and buffers, the most there has been, and the limit where there is one.',
    unit: 'bytes',
    queries: [
      [of('redis_memory_used_bytes'), '{{instance}} used'],
      [of('redis_memory_used_peak_bytes'), '{{instance}} peak'],
      [`${of('redis_memory_max_bytes')} > 0`, '{{instance}} maxmemory'],
    ],
  }),
  series({
    title: 'Share of maxmemory',
    description:
      'Used memory over maxmemory, for servers that have one. At 100% keys are evicted or writes refused.',
    unit: 'percentunit',
    queries: [[`${of('redis_memory_used_bytes')} / (${of('redis_memory_max_bytes')} > 0)`, '{{instance}}']],
  }),
  series({
    title: 'Resident memory',
    description:
      'What the system has given each process: the data, its free pages, and the runtime beside it.',
    unit: 'bytes',
    queries: [[of('redis_memory_used_rss_bytes'), '{{instance}}']],
  }),
  series({
    title: 'What memory is used for',
    description:
      'Keys and values, what is needed to find and serve them, and what was used before the first key.',
    unit: 'bytes',
    queries: [
      [`sum ${by()} (${of('redis_memory_used_dataset_bytes')})`, '{{job}} keys and values'],
      [`sum ${by()} (${of('redis_memory_used_overhead_bytes')})`, '{{job}} overhead'],
      [`sum ${by()} (${of('redis_memory_used_startup_bytes')})`, '{{job}} at start (in overhead)'],
    ],
  }),
  series({
    title: 'Pages',
    description: 'Bytes allocated, bytes of pages that hold anything, and those with what is kept at hand.',
    unit: 'bytes',
    queries: [
      [of('redis_allocator_allocated_bytes'), '{{instance}} allocated'],
      [of('redis_allocator_active_bytes'), '{{instance}} active'],
      [of('redis_allocator_resident_bytes'), '{{instance}} kept'],
    ],
  }),
  series({
    title: 'Fragmentation',
    description: 'Bytes of pages in use over bytes used. Far above 1 with much data, pages are half empty.',
    unit: 'none',
    decimals: 2,
    queries: [[of('redis_mem_fragmentation_ratio'), '{{instance}}']],
  }),
  series({
    title: 'Buffers',
    description:
      'Memory of connections, of replicas, of the append only file, and what eviction does not count.',
    unit: 'bytes',
    queries: [
      [of('redis_mem_clients_normal'), '{{instance}} clients'],
      [of('redis_mem_clients_slaves'), '{{instance}} replicas'],
      [of('redis_mem_not_counted_for_eviction_bytes'), '{{instance}} not counted'],
    ],
  }),
  series({
    title: 'JavaScript heap',
    description: 'Heap of the runtime. Keys and values are not in it, so it should not grow with them.',
    unit: 'bytes',
    queries: [[of('holdfast_heap_used_bytes'), '{{instance}}']],
  }),
  series({
    title: 'Share of the memory limit',
    description: 'Resident memory over the limit of the container, or over the memory of the machine.',
    unit: 'percentunit',
    queries: [
      [`${of('redis_memory_used_rss_bytes')} / ${of('holdfast_memory_limit_bytes')}`, '{{instance}}'],
    ],
    max: 1,
  }),
]

const eviction = [
  series({
    title: 'Evictions by policy',
    description: 'Keys per second that were evicted, by the policy in force.',
    unit: 'ops',
    queries: [
      [`sum ${by('instance', 'policy')} (${rate('holdfast_evictions_total')})`, '{{instance}} {{policy}}'],
    ],
  }),
  series({
    title: 'Expiries',
    description: 'Keys, and fields of hashes, per second that were deleted because their time was over.',
    unit: 'ops',
    queries: [
      [rate('redis_expired_keys_total'), '{{instance}} keys'],
      [rate('redis_expired_subkeys_total'), '{{instance}} fields'],
    ],
  }),
  series({
    title: 'Time to live',
    description: 'Average time to live of the keys that have one, by database.',
    unit: 's',
    queries: [[`${of('redis_db_avg_ttl_seconds')} > 0`, '{{instance}} {{db}}']],
  }),
]

export const persistenceMemory: DashboardSpec = {
  name: 'persistence-memory',
  title: 'Holdfast / Persistence and memory',
  description: 'What is on disk and how the disk keeps up; what is in memory and what had to go.',
  rows: [
    slo,
    { title: 'Snapshots', panels: snapshots },
    { title: 'Append only file', panels: appendOnly },
    { title: 'Memory', panels: memory },
    { title: 'Eviction and expiry', panels: eviction },
    backups,
  ],
}
