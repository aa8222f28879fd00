/** INFO quorum, and its metrics. With quorum writes off it has only the mode. */
import { counter, field, gauge, type InfoField, information, rows } from '../../shared/info/field.ts'
import type { Quorum } from '../quorum/quorum.ts'
import { confirmsWrites, publishedName, type QuorumStatus } from '../quorum/status.ts'
import { governs, majority, needsSync, type SyncSet, spansZones } from '../quorum/sync-set.ts'
import { troubleOf } from '../quorum/trouble.ts'
import type { Subject } from './subject.ts'

type MemberInfo = QuorumStatus['members'][number]

function modeOf({ server, set }: Quorum): string {
  return governs(set) ? set.mode : server.settings.quorumWrites
}

/** Where a write is when the leader confirms it: on a majority's `disks`, in two `zones`, or in `memory`. */
function whereConfirmed({ leader }: Quorum): string | null {
  if (leader === null) return null
  const { set } = leader
  if (needsSync(set) && !set.members.some(({ id }) => leader.isExcused(id))) return 'disks'
  return spansZones(set) ? 'zones' : 'memory'
}

/** A field that exists unless quorum writes are off. */
function ofQuorum<Value>(read: (quorum: Quorum, subject: Subject) => Value | null) {
  return (subject: Subject): Value | null => {
    const { quorum } = subject.context.node
    return quorum.state === 'off' ? null : read(quorum, subject)
  }
}

/** A number that is 0 without a sync set. */
function ofSet(read: (set: SyncSet, quorum: Quorum) => number): (subject: Subject) => number | null {
  return ofQuorum(quorum => (governs(quorum.set) ? read(quorum.set, quorum) : 0))
}

export const QUORUM: readonly InfoField<Subject>[] = [
  field('quorum_mode', s => modeOf(s.context.node.quorum)),
  field(
    'quorum_state',
    ofQuorum(({ state }) => publishedName(state)),
  ),
  information('holdfast_quorum_info', 'The mode of quorum writes, and the state of this server.', s => {
    const { quorum } = s.context.node
    return { mode: modeOf(quorum), state: publishedName(quorum.state) }
  }),
  field('quorum_confirmed_in', ofQuorum(whereConfirmed)),
  field(
    'quorum_trouble',
    ofQuorum((quorum, s) => troubleOf(s.quorumStatus) ?? quorum.founding.refusedReplica),
  ),
  field(
    'quorum_obstacle',
    ofQuorum((_, { quorumStatus }) => quorumStatus.foundingObstacle?.kind ?? null),
  ),
  field(
    'quorum_replaced_backup',
    ofQuorum(({ displaced }) => displaced.backup),
  ),
  field(
    'quorum_down_after_ms',
    ofQuorum(({ nomination, shard }) => (shard === null ? nomination.downAfterMs : null)),
  ),
  field(
    'quorum_member_id',
    ofQuorum(({ core }) => core.ctx.state.id),
  ),
  field(
    'quorum_generation',
    ofSet(({ generation }) => generation),
    gauge('holdfast_quorum_generation', 'Rises when a loss is accepted, or the mode is switched on again.'),
  ),
  field(
    'quorum_loss_accepted_time',
    ofQuorum(({ lossAcceptedAt }) => Math.floor(lossAcceptedAt / 1000)),
    gauge(
      'holdfast_quorum_loss_accepted_timestamp_seconds',
      'The last accepted loss or recovery here; 0: none.',
    ),
  ),
  field(
    'quorum_epoch',
    ofSet((_, { core }) => core.ctx.state.epoch),
    gauge('holdfast_quorum_epoch', 'The latest epoch that this server has promised.'),
  ),
  field(
    'quorum_data_epoch',
    ofSet((_, { core }) => core.durability.dataEpoch),
  ),
  field(
    'quorum_intact',
    ofQuorum(({ core }) => core.durability.intact),
    gauge(
      'holdfast_quorum_intact',
      '1 while this server has all that it confirmed, and counts in elections.',
    ),
  ),
  field(
    'quorum_recoverable',
    ofQuorum(({ core }) => core.durability.isRecoverable),
  ),
  field(
    'quorum_writes_lost_since',
    ofQuorum(({ set }) => (governs(set) ? (set.lostSince ?? null) : null)),
  ),
  field(
    'quorum_set_version',
    ofSet(({ version }) => version),
  ),
  field(
    'quorum_members',
    ofSet(({ members }) => members.length),
    gauge('holdfast_quorum_members', 'Servers in the sync set.'),
  ),
  field(
    'quorum_members_needed',
    ofSet(majority),
    gauge('holdfast_quorum_members_needed', 'Members that must have a write.'),
  ),
  field(
    'quorum_members_online',
    ofQuorum((quorum, s) =>
      quorum.leader === null ? null : s.quorumStatus.members.filter(confirmsWrites).length,
    ),
    gauge('holdfast_quorum_members_online', 'On the leader: members that answer and confirm its writes.'),
  ),
  rows<Subject, MemberInfo>({
    read: s => (s.context.node.quorum.governs ? s.quorumStatus.members : []),
    line: ({ id, host, port, state, offset }, index) =>
      `quorum_member${index}:id=${id},ip=${host},port=${port},state=${state},offset=${offset}`,
    labels: ({ id }) => ({ id }),
    metrics: [],
  }),
  field(
    'quorum_commit_offset',
    ofQuorum((_, { server }) => server.confirmation.commit.offset),
    gauge('holdfast_quorum_commit_offset_bytes', 'The replication offset that a majority has; -1: unknown.'),
  ),
  field(
    'quorum_lease_ms',
    ofQuorum((_, s) => s.quorumStatus.leading?.leaseMs ?? 0),
    gauge(
      'holdfast_quorum_lease_seconds',
      'What is left of the lease; 0 unless it leads.',
      (ms: number) => ms / 1000,
    ),
  ),
  field(
    'quorum_waiting_replies',
    ofQuorum((_, { server }) => server.confirmation.commit.waiting),
    gauge('holdfast_quorum_waiting_replies', 'Batches of replies that wait for a majority.'),
  ),
  field(
    'quorum_waits',
    ofQuorum((_, { server }) => server.confirmation.commit.waits),
    counter('holdfast_quorum_waits_total', 'Batches of replies that have waited for a majority.'),
  ),
  field(
    'quorum_wait_usec',
    ofQuorum((_, { server }) => Math.round(server.confirmation.commit.waitedMs * 1000)),
    counter(
      'holdfast_quorum_wait_seconds_total',
      'Time that they have waited.',
      (usec: number) => usec / 1e6,
    ),
  ),
  field(
    'quorum_refused_requests',
    ofQuorum(({ admission }) => admission.refused),
    counter('holdfast_quorum_refused_requests_total', 'Requests that got NOREPLICAS for lack of a quorum.'),
  ),
  field(
    'quorum_closed_connections',
    ofQuorum((_, { server }) => server.confirmation.commit.givenUp),
    counter('holdfast_quorum_closed_connections_total', 'Connections closed with unconfirmed requests.'),
  ),
]
