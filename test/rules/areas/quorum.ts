/* The rules of docs/internals/quorum.md in their order, each followed by its further clauses. */
import { rowsIn } from '../rows.ts'
import type { Edit, Rule } from '../rules.ts'

const ADMISSION = 'server/quorum/admission.ts'
const COMMIT = 'server/log/commit.ts'
const DURABILITY = 'server/quorum/core/durability.ts'
const ELECTION = 'server/quorum/core/election.ts'
const FOLLOWER = 'server/quorum/core/follower.ts'
const LEADER = 'server/quorum/core/leader.ts'
const RECONFIGURATION = 'server/quorum/core/reconfiguration.ts'
const NOMINATION = 'server/quorum/self-nomination.ts'

const LOST = /a confirmed write is lost/
const LEADERS = /the number of leaders/
const DIRTY = /a client has seen a write that is undone/
const STALE = /a read misses a confirmed write/

const rule = rowsIn('simulation/quorum/safety.test.ts')
const ofNomination = rowsIn('simulation/quorum/self-nomination.test.ts')
const ofRecovery = rowsIn('simulation/quorum/recovery.test.ts')

function waitsOnlyIf(condition: string): Edit {
  return [ADMISSION, 'if (awaited > client.awaited)', `if (awaited > client.awaited && ${condition})`]
}

export const rules: Rule[] = [
  rule('a write is confirmed when a majority has it', LOST, waitsOnlyIf('!(flags & flagBit.write)')),
  rule('two of five are no majority', LOST, [
    LEADER,
    'reachedByMajority(this.set, this.confirmedBy)',
    'this.set.members.map(({ id }) => this.confirmedBy(id)).sort((a, b) => b - a)[1] ?? -1',
  ]),
  rule('a read waits for what it shows', DIRTY, waitsOnlyIf('!(flags & flagBit.readonly)')),
  rule('a replica holds its replies too', DIRTY, waitsOnlyIf('!this.replication.isReplica()')),
  rule('a message waits for the end of the log', DIRTY, [
    COMMIT,
    'client.hasMessages && rule.applies(client)',
    'false',
  ]),
  rule(
    'a vote ends the old epoch',
    LOST,
    [
      FOLLOWER,
      "this.term = null this.promisedTo = candidate this.ctx.emit({ type: 'cutStream' })",
      `this.promisedTo = candidate
      if (candidate === this.ctx.state.id) { this.term = null; this.ctx.emit({ type: 'cutStream' }) }`,
    ],
    [DURABILITY, 'state.epoch === epoch &&', ''],
  ),
  rule('a vote outlasts a restart', LOST, [
    'server/quorum/core/step.ts',
    'ctx.state = event.state',
    'ctx.state = { ...event.state, epoch: event.state.set?.epoch ?? 0 }',
  ]),
  rule(
    'a voter follows no earlier leader',
    LOST,
    [FOLLOWER, '&& set.epoch >= epoch', ''],
    [FOLLOWER, 'if (!this.isIn(set, set.epoch)) return false', ''],
    [DURABILITY, 'state.epoch === epoch &&', ''],
  ),
  rule(
    'an epoch is promised to one candidate',
    /the leaders of epoch 2/,
    [FOLLOWER, '|| this.promisedTo !== from.id', ''],
    [FOLLOWER, '&& this.promisedTo === from.id', ''],
  ),
  rule('the candidate gets the most advanced data', LOST, [
    ELECTION,
    'this.hasDataOf(candidate, own.report.intact ? own : null, best) &&',
    '',
  ]),
  rule('a later epoch counts for more than a longer log', LOST, [
    ELECTION,
    'compareData(b.report, a.report) > 0',
    'b.report.offset > a.report.offset',
  ]),
  rule("data has an epoch only with that epoch's first entry", LOST, [
    FOLLOWER,
    'if (fresh) this.enter(beat)',
    'if (fresh) { this.enter(beat); if (ctx.state.intact) ctx.save({ dataEpoch: set.epoch }) }',
  ]),
  rule('a member that may have lost writes does not vote', LOST, [
    DURABILITY,
    '&& this.survived(ctx.state, started)',
    '',
  ]),
  rule(
    'a majority agrees to each change of the set',
    LOST,
    [RECONFIGURATION, '!leader.hasLease ||', ''],
    [RECONFIGURATION, 'this.mayChangeMembers() ?', 'true ?'],
    // These two only let it happen in the short partitions of random runs, without a change of the record.
    [
      RECONFIGURATION,
      '!votes && isSpare',
      'member.id !== ctx.state.id && ctx.now - this.leader.contact(member.id).heardAt > set.leaseMs / 2',
    ],
    [RECONFIGURATION, 'members.length > least', 'true'],
  ),
  rule('a new leader waits for the end of the old lease', STALE, [
    ELECTION,
    'best) && this.leaseIsOver(promised)',
    'best)',
  ]),
  rule('a member that has restarted assumes a whole lease', STALE, [
    FOLLOWER,
    'until: this.ctx.now + set.leaseMs, connection: -1',
    'until: 0, connection: -1',
  ]),
  rule('a refused connection alone ends no lease', STALE, [ELECTION, 'return holderGone &&', 'return']),
  rule('a grant ends with its connection', STALE, [LEADER, 'contact.grantedUntil = 0', '']),
  rule('a primary without a lease does not reply', STALE, [
    ADMISSION,
    'this.now() < this.facts.leaseUntil()',
    'true',
  ]),
  rule('the lease is checked again when a reply leaves', STALE, [COMMIT, '|| !rule.mayReply() ?', '?']),
  rule('a write that is not confirmed in time gets no reply', LOST, [
    COMMIT,
    'giveUp(): number {',
    'giveUp(): number { this.pass(this.waiting, 0)',
  ]),
  ofNomination('a replica stands by itself when the sentinels cannot act', /the number of primaries/, [
    NOMINATION,
    'return isReady &&',
    'return false &&',
  ]),
  ofNomination('a replica with priority 0 does not stand by itself', /the number of primaries/, [
    NOMINATION,
    'this.priority === 0 ||',
    '',
  ]),
  ofNomination('the last sentinel names the leader that the servers have elected', /the named primary/, [
    'sentinel/core/failover/follow-leader.ts',
    'leader === null ||',
    'true ||',
  ]),
  ofRecovery('the servers go on when all are back after a loss of power', LEADERS, [
    ELECTION,
    '|| mayRecover',
    '',
  ]),
  ofRecovery(
    'a recovery waits for every member',
    LEADERS,
    [
      'server/quorum/core/recovery.ts',
      'set.members.every(({ id }) => agrees(reportOf(id)))',
      'set.members.filter(({ id }) => agrees(reportOf(id))).length > 1',
    ],
    ['server/quorum/core/recovery.ts', 'reportOf(id)!.unsyncedSince', 'reportOf(id)?.unsyncedSince'],
  ),
  ofRecovery('a recovery takes the longest log', /the last write/, [
    ELECTION,
    'logs.reduce(moreAdvanced, own)',
    'own',
  ]),
  ofRecovery('a damaged member prevents a recovery', LEADERS, [
    DURABILITY,
    'if (!isWhole || syncedUntil === undefined || !this.hasLoadedFiles) return undefined',
    'if (syncedUntil === undefined) return 0',
  ]),
  ofRecovery('a member that is told to wait prevents a recovery', LEADERS, [
    DURABILITY,
    "afterPowerLoss === 'wait' ||",
    '',
  ]),
  ofRecovery('a sync set of an earlier release waits, unless it is told to continue', LEADERS, [
    DURABILITY,
    '!state.set.autoRecovery',
    'false',
  ]),
  ofRecovery('a recovery is repeated if its leader is killed before anybody has caught up', LEADERS, [
    FOLLOWER,
    'wasRecoverable ?',
    'false ?',
  ]),
  ofRecovery('an operator cannot accept the loss on a member that has voted for a recovery', /the reply/, [
    'server/commands/replication/quorum.ts',
    'quorum.core.follower.backsRecovery',
    'false',
  ]),
  ofRecovery(
    'if a member goes during a recovery, an operator can accept the loss on any other',
    /the reply/,
    [ELECTION, 'this.isRecoveryStuck(stale)', 'false'],
  ),
  ofRecovery(
    'members whose append only files are gone do not recover',
    LEADERS,
    [DURABILITY, '|| !this.hasLoadedFiles', ''],
    [DURABILITY, '&& isRanked', ''],
  ),
  ofRecovery(
    'a member that cannot save its vote starts no elections, and the recovery follows when it can',
    /it rests/,
    [DURABILITY, 'failure !== null || facts.isLoading', 'facts.isLoading'],
  ),
  ofRecovery(
    'no recovery replaces a leader that has kept its power',
    /the generation/,
    [FOLLOWER, 'durability.isRecoverable && this.leader === null', 'durability.isRecoverable'],
    ['server/quorum/core/step.ts', 'leading && { recoverable', 'false && { recoverable'],
  ),
  ofRecovery('a recovery takes the log of a replica outside the set, if that has more', /the last write/, [
    ELECTION,
    'report.recoverable).map',
    'isMember(set, report.id)).map',
  ]),
  ofRecovery('a second recovery does not choose a branch that the first has passed over', /the last write/, [
    FOLLOWER,
    'set.lostSince === undefined ||',
    'true ||',
  ]),
  ofRecovery('a loss that is accepted on a voter that was cut off replaces the recovery', LEADERS, [
    'server/quorum/core/leadership.ts',
    'hasVoted ? 2 : 1',
    '1',
  ]),
  ofRecovery('a second loss of power that takes the copy of the longest log stops the servers', LEADERS, [
    DURABILITY,
    '&& isRanked',
    '',
  ]),
  ofNomination('a proxy follows the last sentinel, although that has missed a failover', /the reply/, [
    'proxy/core/sentinels.ts',
    'best.briefing?.leads ?',
    'false ?',
  ]),
]
