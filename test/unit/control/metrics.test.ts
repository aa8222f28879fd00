/** The metrics that /metrics exports: valid text, the names that dashboards use, totals that never fall. */
import { afterAll, expect, test } from 'vitest'
import { LATENCIES } from '../../../server/info/calls.ts'
import { Subject } from '../../../server/info/subject.ts'
import type { Control } from '../../../shared/control/control.ts'
import { type Exposition, parseExposition } from './exposition.ts'
import { ask, replicatedPair, sentinelControl, serverControl, watchingCore } from './scenes.ts'

const { world, primary, replica } = replicatedPair()
const onPrimary = serverControl(primary)
const onReplica = serverControl(replica)
const core = watchingCore()
const onSentinel = sentinelControl(core)

afterAll(async () => {
  for (const control of [onPrimary, onReplica, onSentinel]) await control.close()
})

async function scrape(control: Control): Promise<Exposition> {
  return parseExposition((await ask(control, { url: '/metrics' })).body)
}

/** Counters and histograms only, which must never fall. */
function totals({ types, samples }: Exposition): [string, number][] {
  return [...samples].filter(([key]) => {
    const name = key.split('{', 1)[0]!
    const type = types.get(name) ?? types.get(name.replace(/_(bucket|sum|count)$/, ''))
    return type === 'counter' || type === 'histogram'
  })
}

/** Other people's dashboards and alerts use these names. */
const GAUGES = `up instance_info uptime_in_seconds connected_clients blocked_clients memory_used_bytes
  memory_used_rss_bytes memory_max_bytes mem_fragmentation_ratio db_keys db_keys_expiring connected_slaves
  master_repl_offset replica_resyncs_full replica_partial_resync_accepted replica_partial_resync_denied
  slowlog_length slowlog_last_id last_slow_execution_duration_seconds rdb_last_bgsave_status
  rdb_last_save_timestamp_seconds rdb_last_cow_size_bytes latest_fork_usec aof_delayed_fsync
  aof_pending_bio_fsync aof_last_write_status`
const COUNTERS = `rejected_connections_total commands_total commands_duration_seconds_total
  commands_processed_total keyspace_hits_total keyspace_misses_total expired_keys_total evicted_keys_total
  net_input_bytes_total net_output_bytes_total`

test('names and types are those of the common Redis exporter', async () => {
  const { types } = await scrape(onPrimary)
  for (const name of GAUGES.split(/\s+/)) expect([name, types.get(`redis_${name}`)]).toEqual([name, 'gauge'])
  for (const name of COUNTERS.split(/\s+/)) {
    expect([name, types.get(`redis_${name}`)]).toEqual([name, 'counter'])
  }
})

test('how long commands took is a summary and a histogram, spikes are gauges', async () => {
  primary.server.latency.threshold = 1
  primary.server.latency.add('fast-command', 250, 1_700_000_000_000)
  const { samples, types } = await scrape(onPrimary)
  expect(types.get('redis_latency_percentiles_usec')).toBe('summary')
  expect(types.get('redis_commands_latencies_usec')).toBe('histogram')
  const of = (name: string, labels = '') => samples.get(`redis_${name}{cmd="set"${labels}}`)
  expect(of('latency_percentiles_usec', ',quantile="0.999"')).toBeGreaterThan(0)
  expect(of('commands_latencies_usec_bucket', ',le="1048576"')).toBe(2)
  expect(of('commands_latencies_usec_bucket', ',le="+Inf"')).toBe(2)
  expect(of('commands_latencies_usec_count')).toBe(2)
  expect(samples.get('redis_latency_spike_duration_seconds{event_name="fast-command"}')).toBe(0.25)
})

test('a primary exports what happened to it', async () => {
  const { samples } = await scrape(onPrimary)
  const peer = 'slave_ip="node1",slave_port="6379"'
  const expected: Record<string, number> = {
    redis_up: 1,
    redis_connected_clients: 1,
    redis_config_maxclients: 10000,
    'redis_commands_total{cmd="set"}': 2,
    'redis_commands_failed_calls_total{cmd="lpush"}': 1,
    'redis_errors_total{err="WRONGTYPE"}': 1,
    redis_keyspace_hits_total: 1,
    redis_keyspace_misses_total: 1,
    'redis_db_keys{db="db0"}': 2,
    'redis_db_keys{db="db1"}': 0,
    'redis_db_keys_expiring{db="db0"}': 1,
    redis_connected_slaves: 1,
    redis_master_repl_offset: primary.server.replicationLog.end,
    [`redis_connected_slave_offset_bytes{${peer},slave_state="online"}`]: primary.server.replicationLog.end,
    [`holdfast_replication_lag_bytes{${peer}}`]: 0,
    redis_replica_resyncs_full: 1,
    holdfast_ready: 1,
    holdfast_writes_refused: 0,
    holdfast_writes_paused: 0,
    'holdfast_evictions_total{policy="noeviction"}': 0,
    'holdfast_output_buffer_drops_total{class="replica"}': 0,
  }
  for (const [key, value] of Object.entries(expected)) expect([key, samples.get(key)]).toEqual([key, value])
  const keys = [...samples.keys()]
  expect(keys.find(key => key.startsWith('redis_instance_info{'))).toContain('role="master"')
  // Something that does not exist now has no sample.
  expect(keys.filter(key => /^(redis_master_link_up|redis_slave_info|holdfast_last_full)/.test(key))).toEqual(
    [],
  )
})

test('a replica exports its view of the primary', async () => {
  const { samples } = await scrape(onReplica)
  const of = '{master_host="node0",master_port="6379"}'
  expect(samples.get(`redis_master_link_up${of}`)).toBe(1)
  expect(samples.get(`redis_master_last_io_seconds_ago${of}`)).toBeLessThan(10)
  expect(samples.get(`redis_master_sync_in_progress${of}`)).toBe(0)
  expect(samples.get(`redis_slave_repl_offset${of}`)).toBe(replica.server.replicationLog.end)
  expect(samples.get('redis_slave_info{master_host="node0",master_port="6379",read_only="1"}')).toBe(1)
})

test('what is observed lands in histograms and counters', async () => {
  const { observe } = onPrimary.metrics
  observe.snapshotStart(0.0004)
  observe.snapshotStart(0.002)
  observe.fsync(0.003)
  observe.aofWrite(0.0002)
  observe.evicted('allkeys-lru', 5)
  observe.outputBufferDrop('pubsub')
  observe.fullSync(1.5, 4096)
  const { samples, types } = await scrape(onPrimary)
  expect(types.get('holdfast_snapshot_start_seconds')).toBe('histogram')
  expect(samples.get('holdfast_snapshot_start_seconds_bucket{le="0.001"}')).toBe(1)
  expect(samples.get('holdfast_snapshot_start_seconds_count')).toBe(2)
  expect(samples.get('holdfast_fsync_seconds_sum')).toBe(0.003)
  expect(samples.get('holdfast_aof_write_seconds_count')).toBe(1)
  expect(samples.get('holdfast_evictions_total{policy="allkeys-lru"}')).toBe(5)
  expect(samples.get('holdfast_output_buffer_drops_total{class="pubsub"}')).toBe(1)
  expect(samples.get('holdfast_last_full_sync_seconds')).toBe(1.5)
  expect(samples.get('holdfast_last_full_sync_bytes')).toBe(4096)
})

test('the lag of a replica is a histogram, until the replica leaves', async () => {
  const pair = replicatedPair()
  const control = serverControl(pair.primary)
  const sample = () => control.metrics.sampleLag(new Subject(pair.primary.engine.ctx))
  const { replicationLog } = pair.primary.server
  const acknowledged = replicationLog.end
  sample()
  pair.primary.ask('SET late 1')
  sample()
  const name = 'holdfast_replication_lag_sampled'
  const peer = 'slave_ip="node1",slave_port="6379"'
  const { samples } = await scrape(control)
  expect(samples.get(`${name}_bytes_bucket{le="0",${peer}}`)).toBe(1)
  expect(samples.get(`${name}_bytes_sum{${peer}}`)).toBe(replicationLog.end - acknowledged)
  expect(samples.get(`${name}_seconds_count{${peer}}`)).toBe(2)
  pair.replica.ask('REPLICAOF NO ONE')
  pair.world.run(1000)
  sample()
  expect([...(await scrape(control)).samples.keys()].filter(key => key.startsWith(name))).toEqual([])
  await control.close()
})

test('whether a client could write is measured, not assumed', async () => {
  const seen = async () => {
    const { samples } = await scrape(onPrimary)
    return ['ready', 'writes_refused', 'writes_paused'].map(name => samples.get(`holdfast_${name}`))
  }
  primary.ask('CONFIG SET min-replicas-to-write 5')
  expect(await seen()).toEqual([0, 1, 0])
  primary.ask('CONFIG SET min-replicas-to-write 0', 'CLIENT PAUSE 1000 WRITE')
  expect(await seen()).toEqual([0, 0, 1])
  primary.ask('CLIENT UNPAUSE')
  expect(await seen()).toEqual([1, 0, 0])
})

test('event-loop lag and garbage collection are seen', async () => {
  const lag = async () => (await scrape(onPrimary)).samples.get('holdfast_event_loop_lag_seconds_count')
  await expect.poll(lag).toBeGreaterThan(0)
  const junk: unknown[] = []
  const collections = async () => {
    for (let i = 0; i < 100_000; i++) junk[i % 1000] = { i }
    const { samples } = await scrape(onPrimary)
    return samples.get('holdfast_gc_pause_seconds_count{kind="minor"}')
  }
  await expect.poll(collections).toBeGreaterThan(0)
})

test('totals never fall between scrapes, and grow with what happens', async () => {
  const before = await scrape(onPrimary)
  primary.ask('SET c 1', 'SET c 2')
  world.run(100)
  const after = await scrape(onPrimary)
  expect(totals(before).length).toBeGreaterThan(50)
  for (const [key, value] of totals(before)) expect(after.samples.get(key), key).toBeGreaterThanOrEqual(value)
  expect(after.samples.get('redis_commands_total{cmd="set"}')).toBe(4)
})

test('statistics may be reset in the middle of a scrape, which then omits the other commands', () => {
  for (const { samples } of LATENCIES[0]!.families) {
    const { primary } = replicatedPair()
    primary.ask('SET c 1', 'GET c')
    const commands = new Set<string>()
    for (const { labels } of samples(new Subject(primary.engine.ctx))) {
      commands.add(labels.cmd!)
      primary.ask('CONFIG RESETSTAT')
    }
    commands.delete('config|resetstat')
    expect(commands.size).toBe(1)
  }
})

test('a sentinel exports the values under the names and labels of the Redis exporter', async () => {
  const { observe } = onSentinel.metrics
  observe.failoverPhase('wait_promotion', 0.04)
  observe.failoverEnded('m', 'done')
  expect((await scrape(onSentinel)).types.get('holdfast_sentinel_last_switch_timestamp_seconds')).toBe(
    'gauge',
  )
  observe.switched('m', 1.5)
  core.peer('b'.repeat(40)).sdown = true
  const { samples } = await scrape(onSentinel)
  const of = '{master_name="m",master_address="10.0.0.1:6379"}'
  const message = 'OK 2 usable Sentinels. Quorum and failover authorization can be reached'
  const expected: Record<string, number> = {
    redis_up: 1,
    redis_sentinel_masters: 1,
    redis_sentinel_tilt: 0,
    redis_sentinel_running_scripts: 0,
    redis_sentinel_scripts_queue_length: 0,
    redis_sentinel_simulate_failure_flags: 0,
    [`redis_sentinel_master_status${of.slice(0, -1)},master_status="ok"}`]: 1,
    [`redis_sentinel_master_ckquorum_status{master_name="m",message="${message}"}`]: 1,
    [`redis_sentinel_master_slaves${of}`]: 1,
    [`redis_sentinel_master_ok_slaves${of}`]: 1,
    [`redis_sentinel_master_sentinels${of}`]: 3,
    [`redis_sentinel_master_ok_sentinels${of}`]: 2,
    [`redis_sentinel_master_setting_ckquorum${of}`]: 2,
    [`redis_sentinel_master_setting_failover_timeout${of}`]: 180000,
    [`redis_sentinel_master_setting_parallel_syncs${of}`]: 1,
    [`redis_sentinel_master_setting_down_after_milliseconds${of}`]: 1000,
    [`redis_sentinel_master_config_epoch${of}`]: 0,
    [`redis_sentinel_master_last_ok_ping_reply_seconds${of}`]: 1,
    holdfast_sentinel_tilt_total: 0,
    'holdfast_sentinel_failover_in_progress{master_name="m"}': 0,
    'holdfast_failover_phase_seconds_bucket{le="0.05",phase="wait_promotion"}': 1,
    'holdfast_failovers_total{master_name="m",outcome="done"}': 1,
    'holdfast_failovers_total{master_name="m",outcome="aborted"}': 0,
    'holdfast_sentinel_switches_total{master_name="m"}': 1,
    'holdfast_sentinel_last_switch_silence_seconds{master_name="m"}': 1.5,
    holdfast_ready: 1,
  }
  for (const [key, value] of Object.entries(expected)) expect([key, samples.get(key)]).toEqual([key, value])
})

test('a master that is monitored later has its failovers counted from 0', async () => {
  core.command('monitor', 'other', '10.0.0.7', '6379', '2')
  const { samples } = await scrape(onSentinel)
  expect(samples.get('holdfast_failovers_total{master_name="other",outcome="done"}')).toBe(0)
  expect(samples.get('holdfast_sentinel_switches_total{master_name="other"}')).toBe(0)
  expect(samples.has('holdfast_sentinel_last_switch_silence_seconds{master_name="other"}')).toBe(false)
})
