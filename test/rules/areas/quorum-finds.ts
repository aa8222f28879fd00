/* The mends of the finds in test/simulation/quorum and cluster-quorum. */
import { rowsIn } from '../rows.ts'
import type { Edit, Rule } from '../rules.ts'

const CORE = 'server/quorum/core'
const RELIEF = 'server/node/disk-relief.ts'
const SUMMARY = 'shared/replication/sync-set-summary.ts'
const FOUNDERS = 'simulation/quorum/founders.test.ts'
const LOST_DISKS = 'simulation/quorum/lost-disks.test.ts'

const QUESTIONS_WAIT: Edit = [`${CORE}/step.ts`, '(isQuestion || isUnsavedVote)', 'isUnsavedVote']

const ofSet = rowsIn('simulation/quorum/mends.test.ts')
const ofShard = rowsIn('simulation/cluster-quorum/mends.test.ts')

export const rules: Rule[] = [
  ofShard('slots do not stay paused for a target that has lost power and is back', /'Lost the target'/, [
    'server/cluster/migration/target-link.ts',
    'if (this.waitedMs >= NUDGE_MS)',
    'if (false)',
  ]),
  ofSet(
    'a member with appendfsync always confirms nothing that a failed sync cuts off again',
    /only one file keeps: expected '\+OK'/,
    ['server/quorum/observer.ts', 'progress?.offset', 'progress?.written'],
  ),
  ofSet('a failed sync is repeated with appendfsync always, although there is nothing to write', /MISCONF/, [
    'server/persistence/aof/aof-writer.ts',
    'this.syncer.isBehind || this.failures.sync !== null',
    'this.syncer.isBehind',
  ]),
  ofSet('a primary that syncs each write stays during a rewrite on slow disks', /suspicions/, [
    RELIEF,
    'sparesSentinels =',
    'sparesSentinels = [...replication.primary.peers].some(peer => peer.aofOffset > 0) &&',
  ]),
  ofSet('a primary that rewrites its file does not hand over to disks that are as slow', /handovers/, [
    'server/health/progress.ts',
    'ms >= SYNC_MIN_MS',
    'false',
  ]),
  ofSet(
    'a leader hands over while its slow disk saves a new version of the set',
    /the successors/,
    QUESTIONS_WAIT,
  ),
  ofSet(
    'a leader hands over while its hung disk saves a new version of the set',
    /the successors/,
    QUESTIONS_WAIT,
  ),
  ofSet('a leader whose lease has just ended accepts no change of the mode', /the refusal/, [
    'server/quorum/directives.ts',
    '!quorum.core.leadership.leader?.hasLease',
    "quorum.state !== 'leader'",
  ]),
  ofSet('two candidates do not split the votes again and again', /within a lease time/, [
    `${CORE}/election.ts`,
    '&& !(isTie && id < report.id)',
    '',
  ]),

  ofSet('a loss is accepted on a candidate that has copied later data', /expected 'donor'/, [
    SUMMARY,
    '|| hasAllOf(server, other)',
    '',
  ]),
  ofSet('a loss is accepted on a leader that never got its lease', /the sync set has a leader/, [
    SUMMARY,
    "Number(b.info!.role === 'master') - Number(a.info!.role === 'master')",
    '0',
  ]),
  {
    name: 'a loss is accepted on the new replica that has the last copy',
    off: [[`${CORE}/follower.ts`, '!durability.hasUnnoted(lostTerm)', 'true']],
    scenario: [
      'simulation/quorum/latest-data.test.ts',
      'counts (losePower of the last member, restart: false)',
    ],
    fails: /to be '10.0.1.3'/,
  },
  {
    name: 'a new member whose file has lost its end may have the latest data',
    off: [
      [`${CORE}/follower.ts`, 'offset: beat.mark', 'offset: beat.end'],
      [`${CORE}/epoch-history.ts`, 'a.offset - b.offset', 'b.offset - a.offset'],
    ],
    scenario: [LOST_DISKS, 'in which a server has joined keeps that epoch through many crashes'],
    fails: /expected '1' to be '2'/,
  },

  rowsIn('simulation/quorum/restarts.test.ts')(
    'members whose state files are all damaged found no set, and keep their data',
    /its state file was dam/,
    ['server/deployment/deployment.ts', '&& !lacksSet', ''],
  ),
  rowsIn(FOUNDERS)('a set that its leader cannot save serves nobody until it can', /the write/, [
    `${CORE}/leader.ts`,
    'this.ctx.saved.set?.id !== this.set.id',
    'false',
  ]),
  {
    name: 'sentinels do not wait for a new set whose founder is gone',
    off: [['sentinel/core/monitoring/info.ts', 'forgetAbandonedSets(master)', '']],
    scenario: [FOUNDERS, 'a founder that is gone with a set which only they have heard of'],
    fails: /the successor/,
  },

  ofShard(
    'keys that an accepted loss brings back to the source of a migration are not left there',
    /the slot is open for fix/,
    ['server/node/cluster/shard-quorum.ts', "this.cluster.request('accountForKeys', false)", '{}'],
  ),
  ofShard(
    'fix finds the latest data at a former primary that has not become a replica',
    /refused QUORUM ACCEPT-LOSS.* has later data/,
    ['cli/core/deployment/cluster.ts', '|| shareSyncSet(info, infoOf(each))', ''],
  ),
  ofShard('a newcomer meets nodes again that have forgotten it', /has not met/, [
    'cli/jobs/cluster/grow.ts',
    '&& knows(other, node.id)',
    '',
  ]),
  ofShard('a primary does not stay paused for a replica that has died', /the replies within a second/, [
    'server/cluster/core/manual-failover.ts',
    'manual.replica.inbound !== manual.link',
    'false',
  ]),
  ofShard(
    'a primary hands over for its disk again, soon after a handover that succeeded',
    /after the second hang/,
    [RELIEF, 'hasSucceeded ? 0 :', ''],
  ),
  ofShard(
    'a leader hands over although its disk hangs before the bus has heard of it',
    /expected '-.* to be '\+OK'/,
    ['server/node/cluster/shutdown.ts', 'state.saving.claimed > state.saving.settled', 'false'],
  ),
  ofShard(
    'a slot whose move fails after a failover of its source is still served',
    /the key that has moved: expected '-MOVED/,
    ['cli/jobs/cluster/legacy-move.ts', 'shardOf(cluster, source.id)?.primary ?? source', 'source'],
  ),
  ofShard('a replica whose own request was lost takes over when its primary asks', /a replica serves/, [
    'server/cluster/core/manual-failover.ts',
    '|| (manual.replica === null && !manual.mayStart)',
    '',
  ]),
]
