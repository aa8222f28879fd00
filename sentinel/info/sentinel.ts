/** INFO sentinel, and the metrics of every monitored master. */
import { counter, field, gauge, type InfoField, metricOnly, rows } from '../../shared/info/field.ts'
import { type Monitored, okNodes } from './monitored.ts'
import type { Subject } from './subject.ts'

type Fields = readonly InfoField<Subject>[]

const address = ({ name, address }: Monitored) => ({ master_name: name, master_address: address })

const SELF: Fields = [
  field(
    'sentinel_masters',
    s => s.sentinel.state.masters.size,
    gauge('redis_sentinel_masters', 'Masters this sentinel watches.'),
  ),
  field('sentinel_tilt', s => s.sentinel.state.tilt, gauge('redis_sentinel_tilt', '1 when in TILT mode.')),
  field(
    'sentinel_tilt_since_seconds',
    ({ sentinel }) => {
      const { tilt, tiltSince } = sentinel.state
      return tilt ? Math.floor((sentinel.now() - tiltSince) / 1000) : -1
    },
    gauge('holdfast_sentinel_tilt_since_seconds', 'Seconds in TILT; -1 when not in it.'),
  ),
  field(
    'sentinel_total_tilt',
    s => s.sentinel.state.tiltTotal,
    counter('holdfast_sentinel_tilt_total', 'Times TILT was entered.'),
  ),
  field(
    'sentinel_running_scripts',
    s => s.sentinel.state.scripts.filter(job => job.running).length,
    gauge('redis_sentinel_running_scripts', 'Scripts running now.'),
  ),
  field(
    'sentinel_scripts_queue_length',
    s => s.sentinel.state.scripts.length,
    gauge('redis_sentinel_scripts_queue_length', 'Scripts waiting to run.'),
  ),
  field(
    'sentinel_simulate_failure_flags',
    ({ sentinel }) => {
      const { crashAfterElection, crashAfterPromotion } = sentinel.state
      return (crashAfterElection ? 1 : 0) + (crashAfterPromotion ? 2 : 0)
    },
    gauge('redis_sentinel_simulate_failure_flags', 'Failures being simulated.'),
  ),
  metricOnly(
    s => s.sentinel.state.currentEpoch,
    gauge('holdfast_sentinel_current_epoch', 'Current epoch of this sentinel.'),
  ),
]

const STATUS: Fields = [
  rows<Subject, Monitored>({
    read: s => s.masters,
    labels: master => ({ ...address(master), master_status: master.status }),
    metrics: [
      gauge('redis_sentinel_master_status', '1 when the master is ok, 0 when it is down.', m => {
        return Number(m.status === 'ok')
      }),
    ],
  }),
  rows<Subject, Monitored>({
    read: s => s.masters,
    labels: ({ name, ckquorum }) => ({ master_name: name, message: ckquorum.message }),
    metrics: [
      gauge(
        'redis_sentinel_master_ckquorum_status',
        '1 when quorum and failover authorization can be reached.',
        m => Number(m.ckquorum.ok),
      ),
    ],
  }),
  rows<Subject, Monitored>({
    read: s => s.masters,
    labels: ({ name }) => ({ master_name: name }),
    metrics: [
      gauge(
        'holdfast_sentinel_failover_in_progress',
        '1 while this sentinel runs a failover of the master.',
        m => Number(m.failoverState !== 'none'),
      ),
    ],
  }),
]

const MASTERS = rows<Subject, Monitored>({
  read: s => s.masters,
  line: ({ name, status, announced, replicas, peers }, index) => {
    const counts = `slaves=${replicas.length},sentinels=${peers.length + 1}`
    return `master${index}:name=${name},status=${status},address=${announced},${counts}`
  },
  labels: address,
  metrics: [
    gauge('redis_sentinel_master_slaves', 'Replicas of the master.', m => m.replicas.length),
    gauge('redis_sentinel_master_ok_slaves', 'Replicas of the master not down.', m => okNodes(m.replicas)),
    gauge('redis_sentinel_master_sentinels', 'Sentinels of the master, this one too.', m => {
      return m.peers.length + 1
    }),
    gauge('redis_sentinel_master_ok_sentinels', 'Sentinels of the master not down, this one too.', m => {
      return okNodes(m.peers) + 1
    }),
    gauge('redis_sentinel_master_setting_ckquorum', 'The quorum set.', m => m.quorum),
    gauge('redis_sentinel_master_setting_failover_timeout', 'The failover-timeout set, ms.', m => {
      return m.failoverTimeoutMs
    }),
    gauge('redis_sentinel_master_setting_parallel_syncs', 'The parallel-syncs set.', m => m.parallelSyncs),
    gauge('redis_sentinel_master_setting_down_after_milliseconds', 'The down-after set, ms.', m => {
      return m.downAfterMs
    }),
    gauge('redis_sentinel_master_config_epoch', 'Configuration epoch of the master.', m => m.configEpoch),
    gauge(
      'redis_sentinel_master_last_ok_ping_reply_seconds',
      'Since its last good PING reply, seconds.',
      m => m.lastOkPingReplyMs / 1000,
    ),
  ],
})

export const SENTINEL: Fields = [...SELF, MASTERS, ...STATUS]
