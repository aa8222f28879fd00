/* Alerts about persistence and memory. */
import { type Alert, type Group, target } from './rule.ts'

export const persistence: Group<Alert> = {
  name: 'holdfast-persistence',
  rules: [
    {
      name: 'HoldfastDamageFound',
      // What a start finds is counted before the first scrape, so `increase` alone would miss it.
      of:
        '(holdfast_damage_unrepaired > 0 or increase(holdfast_damage_found_total[1h]) > 0 or ' +
        '(holdfast_damage_found_total and redis_uptime_in_seconds < 3600))',
      when: '> 0',
      for: '0m',
      severity: 'warning',
      component: 'persistence',
      summary: '{{ $labels.instance }} of {{ $labels.job }} has found a damaged file',
      description: 'Its disk is suspect, even if the file has been repaired.',
    },
    {
      name: 'HoldfastSaveOverdue',
      of: 'time() - redis_rdb_last_save_timestamp_seconds',
      shared: true,
      when: '> 86400',
      and: [
        `on (${target}) redis_rdb_changes_since_last_save > 0`,
        `on (${target}) redis_aof_enabled == 0`,
        `on (${target}) holdfast_cache_mode == 0`,
      ],
      for: '10m',
      severity: 'warning',
      component: 'persistence',
      summary:
        '{{ $labels.instance }} of {{ $labels.job }} has not been saved for {{ $value | humanizeDuration }}',
      description: 'It keeps no append only file either: a restart loses all that was written since.',
    },
    {
      name: 'HoldfastBackupBehind',
      of: 'holdfast_backup_age_seconds',
      when: '> 900',
      for: '1m',
      severity: 'critical',
      component: 'persistence',
      summary: 'The backups of {{ $labels.job }} lack the last {{ $value | humanizeDuration }}',
      description: 'The writes of that time cannot be restored.',
    },
    {
      name: 'HoldfastFsyncSlow',
      of: 'instance:holdfast_fsync_seconds:p99_5m',
      when: '> 0.25',
      for: '10m',
      severity: 'warning',
      component: 'persistence',
      summary: 'Fsyncs of {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)',
      description:
        'A crash of the machine loses more than a second; with appendfsync always every write waits so long.',
    },
    {
      name: 'HoldfastFsyncDelayed',
      of: 'increase(redis_aof_delayed_fsync[10m])',
      shared: true,
      when: '> 3',
      for: '0m',
      severity: 'warning',
      component: 'persistence',
      summary: 'Fsyncs of {{ $labels.instance }} of {{ $labels.job }} wait for earlier ones',
      description: 'The disk does not keep up with what is written.',
    },
    {
      name: 'HoldfastSnapshotPause',
      of: 'instance:holdfast_snapshot_start_seconds:p99_1h',
      when: '> 0.02',
      for: '0m',
      severity: 'warning',
      component: 'persistence',
      summary: 'Snapshots stop {{ $labels.instance }} for {{ $value | humanizeDuration }} (p99)',
      description: 'A snapshot starts without a fork and should take a millisecond or two.',
    },
  ],
}

export const memory: Group<Alert> = {
  name: 'holdfast-memory',
  rules: [
    {
      name: 'HoldfastEvicting',
      of: 'instance:holdfast_evicted_keys:rate5m',
      when: '> 100',
      for: '10m',
      severity: 'warning',
      component: 'memory',
      summary: '{{ $labels.instance }} of {{ $labels.job }} evicts {{ $value | humanize }} keys per second',
      description:
        'The data that is in use does not fit in maxmemory; what is evicted must be fetched again.',
    },
    {
      name: 'HoldfastHitRatioLow',
      of: 'instance:holdfast_hits:ratio_rate5m',
      when: '< 0.5',
      and: [`on (${target}) instance:holdfast_evicted_keys:rate5m > 0`],
      for: '30m',
      severity: 'info',
      component: 'memory',
      summary: 'Only {{ $value | humanizePercentage }} of look-ups at {{ $labels.instance }} find their key',
      description: 'It evicts as well: as a cache it is too small.',
    },
    {
      name: 'HoldfastMemoryFragmented',
      of: 'redis_mem_fragmentation_ratio',
      shared: true,
      when: '> 1.6',
      and: [`on (${target}) redis_memory_used_bytes > 268435456`],
      for: '30m',
      severity: 'warning',
      component: 'memory',
      summary: 'Memory of {{ $labels.instance }} is {{ $value | humanize }} times what its data needs',
      description: 'Pages are half empty after much was deleted or changed its size.',
    },
  ],
}
