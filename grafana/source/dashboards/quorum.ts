/* The row about quorum writes. With the mode off, only its first panel has data. */
import { series, stat } from '../panels.ts'
import { by, of, rate } from '../selectors.ts'

const ofJob = (metric: string) => `max ${by()} (${of(metric)})`

const panels = [
  stat({
    title: 'Mode and states',
    description: 'How many servers are in each state. A healthy sync set has one leader, and followers.',
    unit: 'none',
    queries: [[`count ${by('mode', 'state')} (${of('holdfast_quorum_info')})`, '{{mode}}: {{state}}']],
    width: 24,
    name: true,
  }),
  series({
    title: 'Sync set',
    description: 'Its members, those that confirm writes, and how many must. Writes stop below that.',
    unit: 'short',
    queries: [
      [ofJob('holdfast_quorum_members'), '{{job}} members'],
      [ofJob('holdfast_quorum_members_online'), '{{job}} online'],
      [ofJob('holdfast_quorum_members_needed'), '{{job}} needed'],
      [`sum ${by()} (${of('holdfast_quorum_intact')})`, '{{job}} intact'],
    ],
  }),
  series({
    title: 'Wait for a majority',
    description: 'Average time from the end of a request until enough members have confirmed it.',
    unit: 's',
    queries: [
      [
        `${rate('holdfast_quorum_wait_seconds_total')}\n/ ${rate('holdfast_quorum_waits_total')}`,
        '{{instance}}',
      ],
    ],
  }),
  series({
    title: 'Lease',
    description: 'What is left of the lease. Only the leader has one; dips are late answers of the members.',
    unit: 's',
    queries: [[of('holdfast_quorum_lease_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Commit offset',
    description:
      'The offset that a majority has, and the end of the log. Lines that part are waiting writes.',
    unit: 'short',
    queries: [
      [ofJob('holdfast_quorum_commit_offset_bytes'), '{{job}} committed'],
      [ofJob('redis_master_repl_offset'), '{{job}} log'],
    ],
  }),
  series({
    title: 'Requests without a quorum',
    description: 'Requests that got NOREPLICAS, and connections that were closed with unconfirmed requests.',
    unit: 'ops',
    queries: [
      [rate('holdfast_quorum_refused_requests_total'), '{{instance}} refused'],
      [rate('holdfast_quorum_closed_connections_total'), '{{instance}} closed'],
    ],
  }),
  series({
    title: 'Epoch and generation',
    description: 'The epoch rises with each election, the generation when a loss is accepted.',
    unit: 'short',
    queries: [
      [ofJob('holdfast_quorum_epoch'), '{{job}} epoch'],
      [ofJob('holdfast_quorum_generation'), '{{job}} generation'],
    ],
  }),
]

export const quorumWrites = { title: 'Quorum writes', panels }
